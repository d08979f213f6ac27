package record

import (
	"encoding/hex"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"hearsay/gossip/wire"
	"hearsay/node"
)

// A message of a type that dynamicTypes lacks would pause the recording. The golden frames have every type.
func TestEveryMessageCanBeRecorded(t *testing.T) {
	paths, err := filepath.Glob("../../../gossip/wire/testdata/v*/*.hex")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no golden frames: %v", err)
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		frame, err := hex.DecodeString(strings.ReplaceAll(string(text), "\n", ""))
		if err != nil {
			t.Fatal(err)
		}
		if wire.IsHello(frame[4:]) {
			continue
		}
		var got, want node.Received
		if want.Message, err = wire.Decode(frame[4:]); err != nil {
			t.Fatal(err)
		}
		encoded, err := new(encoder).encode(&want)
		if err == nil {
			err = new(decoder).decode(encoded, &got)
		}
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s is replayed as %+v, %v; want %+v", filepath.Base(path), got.Message, err, want.Message)
		}
	}
}
