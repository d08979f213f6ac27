package consistency_test

import (
	"bytes"
	"compress/flate"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"hearsay/sim/consistency"
)

// A history from a file gets the same verdict.
func TestFile(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no histories in testdata: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		r := parse(t, string(text))
		want := consistency.Check(&r.h, r.options)
		h, o, err := consistency.Read(bytes.NewReader(written(t, &r.h, r.options)))
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		if got := consistency.Check(h, o); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: verdict after writing and reading:\n%+v, want\n%+v", file, got, want)
		}
	}
}

func written(t testing.TB, h *consistency.History, o consistency.Options) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := h.Write(&b, o); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// Any file is either rejected or checked, and never causes a panic.
func FuzzRead(f *testing.F) {
	r := parse(&testing.T{}, "0-5 s1 a put x 10@a\n6-8 s1 b get x 10@a\napplied a x 10@a at=7\nfinal-node a\nfinal-version a x 10@a")
	form, packed, _ := bytes.Cut(written(f, &r.h, r.options), []byte("\n"))
	text, err := io.ReadAll(flate.NewReader(bytes.NewReader(packed)))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(text)
	f.Fuzz(func(t *testing.T, text []byte) {
		file := bytes.NewBuffer(append(bytes.Clone(form), '\n'))
		w, err := flate.NewWriter(file, flate.BestSpeed)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(text); err != nil {
			t.Fatal(err)
		}
		if err := w.Close(); err != nil {
			t.Fatal(err)
		}
		if h, o, err := consistency.Read(file); err == nil {
			consistency.Check(h, o)
		}
	})
}

func TestPartOfAFile(t *testing.T) {
	r := parse(t, "0-5 s1 a put x 10@a\n6-8 s1 b get x 10@a")
	whole := written(t, &r.h, r.options)
	for n := range len(whole) - 5 { // the last bytes only mark the end
		if _, _, err := consistency.Read(bytes.NewReader(whole[:n])); err == nil {
			t.Errorf("read accepted %d of %d bytes", n, len(whole))
		}
	}
}

// The error for another version differs from that for another kind of file.
func TestHistoryOfAnotherVersion(t *testing.T) {
	r := parse(t, "0-5 s1 a put x 10@a")
	file := bytes.Replace(written(t, &r.h, r.options), []byte("history v5"), []byte("history v1"), 1)
	if _, _, err := consistency.Read(bytes.NewReader(file)); err == nil || !strings.Contains(err.Error(), "unsupported version") {
		t.Errorf("error for a history v1 = %v, want one that mentions the version", err)
	}
}
