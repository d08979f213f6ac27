package wire_test

import (
	"os"
	"reflect"
	"strings"
	"testing"

	"hearsay/gossip/wire"
)

// FuzzDecode decodes any bytes without a panic. A decoded message must survive another encoding.
func FuzzDecode(f *testing.F) {
	files, err := os.ReadDir(goldenDir())
	if err != nil {
		f.Fatal(err)
	}
	for _, file := range files {
		if name, ok := strings.CutSuffix(file.Name(), ".hex"); ok {
			f.Add(withoutChecksum(readGolden(f, name)[prefixLen:]))
		}
	}
	for _, frame := range valid() {
		f.Add(withoutChecksum(frame))
	}
	f.Fuzz(func(t *testing.T, frame []byte) {
		frame = withChecksum(frame) // otherwise few frames would get past the checksum
		if h, err := wire.DecodeHello(frame); err == nil {
			if back, err := wire.DecodeHello(encodeHello(t, h)); err != nil || back != h {
				t.Errorf("DecodeHello(AppendHello(%+v)) = %+v, %v", h, back, err)
			}
		}
		m, err := wire.Decode(frame)
		if err != nil {
			return
		}
		back, err := wire.Decode(encode(t, m))
		if err != nil {
			t.Fatalf("Decode(Append(%+v)): %v", m, err)
		}
		if !reflect.DeepEqual(back, m) {
			t.Errorf("Decode(Append(%+v)) = %+v", m, back)
		}
	})
}
