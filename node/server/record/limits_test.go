package record

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/node/bounded"
)

func TestDecoderLimits(t *testing.T) {
	type nested []nested
	nest := func(depth int) []byte { return append(bytes.Repeat([]byte{1, 1}, depth-1), 0) }
	var d decoder
	if err := d.decode(nest(maxDepth), new(nested)); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	if err := d.decode(nest(maxDepth+1), new(nested)); !strings.Contains(fmt.Sprint(err), "nested values") {
		t.Errorf("above the limit: %v", err)
	}
	three := []byte{1, 3, 0, 0, 0}
	if err := d.decode(three, new([][maxRecord / 2]bool)); !strings.Contains(fmt.Sprint(err), "256 MiB") {
		t.Errorf("a short record with large elements: %v", err)
	}
}

func TestRecordingHasNoLinks(t *testing.T) {
	from := t.TempDir()
	if err := os.Symlink("/dev/zero", filepath.Join(from, "LOCK")); err != nil {
		t.Fatal(err)
	}
	if err := copyFolder(from, t.TempDir()); !errors.Is(err, bounded.ErrNotRegular) {
		t.Errorf("copyFolder = %v, want %v", err, bounded.ErrNotRegular)
	}
}

func TestRecordSizeLimit(t *testing.T) {
	for _, text := range []string{"\x03\x00\x00\x00abc", strings.Repeat("\x00", 4+3)} {
		for _, limit := range []int64{3, 2} {
			if _, err := next(strings.NewReader(text), limit); errors.Is(err, bounded.ErrTooLarge) != (limit < 3) {
				t.Errorf("%q with a limit of %d: %v", text, limit, err)
			}
		}
	}
}
