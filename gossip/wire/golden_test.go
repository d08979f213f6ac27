package wire_test

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"hearsay/gossip"
	"hearsay/gossip/wire"
)

var update = flag.Bool("update", false, "write the golden frames that wire.Version has none of yet")

// changed is the advice for a frame that differs from its golden file.
const changed = "The previous release must understand version %d, so add a field only at the end, " +
	"and omit it if it is zero; see CONTRIBUTING.md."

// writeGolden writes a frame as hexadecimal text with 16 bytes in each line. It keeps an existing
// file, because running nodes may use that version.
func writeGolden(t *testing.T, name string, frame []byte) {
	t.Helper()
	if _, err := os.Stat(goldenPath(name)); err == nil {
		return
	}
	if err := os.MkdirAll(goldenDir(), 0o755); err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for line := range slices.Chunk(frame, 16) {
		text.WriteString(hex.EncodeToString(line) + "\n")
	}
	if err := os.WriteFile(goldenPath(name), []byte(text.String()), 0o644); err != nil {
		t.Fatal(err)
	}
}

func readGolden(t testing.TB, name string) []byte {
	t.Helper()
	text, err := os.ReadFile(goldenPath(name))
	if err != nil {
		t.Fatal(err)
	}
	frame, err := hex.DecodeString(strings.Join(strings.Fields(string(text)), ""))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return frame
}

func goldenDir() string { return filepath.Join("testdata", fmt.Sprintf("v%d", wire.Version)) }

func goldenPath(name string) string { return filepath.Join(goldenDir(), name+".hex") }

// TestGolden compares every kind of frame, length prefix included.
func TestGolden(t *testing.T) {
	samples := samples()
	for _, name := range slices.Sorted(maps.Keys(samples)) {
		t.Run(name, func(t *testing.T) {
			m := samples[name]
			got, err := wire.NewEncoder().Append(nil, m)
			if err != nil {
				t.Fatalf("Append: %v", err)
			}
			if *update {
				writeGolden(t, name, got)
			}
			want := readGolden(t, name)
			if !bytes.Equal(got, want) {
				t.Errorf("Append:\n%s, want\n%s\n"+changed, hex.Dump(got), hex.Dump(want), wire.Version)
			}
			if n := binary.BigEndian.Uint32(want); int(n) != len(want)-prefixLen {
				t.Errorf("length prefix = %d, want %d", n, len(want)-prefixLen)
			}
			back, err := wire.Decode(want[prefixLen:])
			if err != nil {
				t.Fatalf("Decode: %v", err)
			}
			if !reflect.DeepEqual(back, m) {
				t.Errorf("Decode = %+v, want %+v", back, m)
			}
		})
	}
}

// A node of release 0.2.0 says in its status whether it is fenced. Receivers ignore that field.
func TestGoldenStatusOfAFencedNode(t *testing.T) {
	got, err := wire.Decode(readGolden(t, "status-fenced")[prefixLen:])
	if err != nil {
		t.Fatalf("Decode: %v", err)
	}
	if want := (&gossip.Status{Hash: 1, Facts: gossip.Facts{Resolved: at(3, 0)}}); !reflect.DeepEqual(got, want) {
		t.Errorf("Decode = %+v, want %+v", got, want)
	}
}

func TestGoldenHello(t *testing.T) {
	got, err := wire.NewEncoder().AppendHello(nil, hello)
	if err != nil {
		t.Fatalf("AppendHello: %v", err)
	}
	if *update {
		writeGolden(t, "hello", got)
	}
	want := readGolden(t, "hello")
	if !bytes.Equal(got, want) {
		t.Errorf("AppendHello:\n%s, want\n%s\n"+changed, hex.Dump(got), hex.Dump(want), wire.Version)
	}
	back, err := wire.DecodeHello(want[prefixLen:])
	if err != nil {
		t.Fatalf("DecodeHello: %v", err)
	}
	if back != hello {
		t.Errorf("DecodeHello = %+v, want %+v", back, hello)
	}
}
