package record

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/bounded"
	"hearsay/store"
	"hearsay/store/pebblestore"
)

// Save copies the recording that Replay would find in dir to the new directory
// to, and returns the number of segments. The node may still be running. If
// redact is set, values and metadata are replaced with zeros. On error the copy
// is removed.
func Save(dir, to string, redact bool) (segments int, err error) {
	all, err := findSegments(dir)
	if err != nil {
		return 0, err
	}
	if err := checkDestination(to); err != nil {
		return 0, err
	}
	if err := os.Mkdir(to, 0o700); err != nil {
		return 0, err
	}
	save := copyFolder
	if redact {
		save = redactSegment
	}
	if _, err := eachSegment(all, func(from string) error { return save(from, filepath.Join(to, filepath.Base(from))) }); err != nil {
		return 0, errors.Join(err, os.RemoveAll(to))
	}
	return len(all), nil
}

// copyFolder copies a directory that has only regular files. A link in a stranger's recording could make
// the store read a device, or write outside the copy.
func copyFolder(from, to string) error {
	err := fs.WalkDir(os.DirFS(from), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && !d.Type().IsRegular() {
			return fmt.Errorf("%s: %w", filepath.Join(from, name), bounded.ErrNotRegular)
		}
		return err
	})
	if err != nil {
		return err
	}
	return os.CopyFS(to, os.DirFS(from))
}

// valueFields returns the names of the fields of t that contain clients'
// values, or hashes that could confirm a guess at a value.
func valueFields(t reflect.Type) []string {
	switch t {
	case reflect.TypeFor[store.Entry](), reflect.TypeFor[node.Write]():
		return []string{"Value", "Metadata"}
	case reflect.TypeFor[node.Excerpt]():
		return []string{"Prefix"}
	case reflect.TypeFor[gossip.Chunk]():
		return []string{"Data"}
	case reflect.TypeFor[gossip.Comparison]():
		return []string{"Step", "Sums"} // blanking Step makes the replayed node ignore the whole message
	}
	return nil
}

// blank returns a redacted replacement for v. Byte slices keep their length,
// because it affects how writes are batched.
func blank(v reflect.Value) reflect.Value {
	if v.Type() == reflect.TypeFor[[]byte]() && !v.IsNil() {
		return reflect.ValueOf(make([]byte, v.Len()))
	}
	return reflect.Zero(v.Type())
}

func redactSegment(from, to string) (err error) {
	work, err := os.MkdirTemp("", "hearsay-redact-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	return readSegment(from, filepath.Join(work, storeName), func(st *pebblestore.Store, state []byte, steps io.Reader) error {
		s, err := decodeStart(state, st, func(node.Event) {})
		if err != nil {
			return err
		}
		s.Redacted = true
		if s.Store, err = redactStore(st, filepath.Join(to, storeName)); err != nil {
			return err
		}
		f, err := os.Create(filepath.Join(to, stepsName))
		if err != nil {
			return err
		}
		return errors.Join(redactSteps(bufio.NewWriter(f), &s, steps), f.Close())
	})
}

// redactStore writes a redacted copy of st to the directory to, and returns the
// copy's digest.
func redactStore(st *pebblestore.Store, to string) (uint32, error) {
	err := st.Rewrite(to, func(e *store.Entry) {
		clear(e.Value)
		clear(e.Metadata)
	})
	if err != nil {
		return 0, err
	}
	redacted, err := pebblestore.Open(to, pebblestore.CopyOptions())
	if err != nil {
		return 0, err
	}
	sum, err := storeDigest(redacted)
	return sum, errors.Join(err, redacted.Close())
}

func redactSteps(out *bufio.Writer, first *start, steps io.Reader) error {
	e := newRedactor()
	if err := writeRecord(out, e, first); err != nil {
		return err
	}
	return eachStep(steps, func(s *step) error {
		s.Output.Values = 0
		return writeRecord(out, e, s)
	})
}
