package atomicfile_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"hearsay/node/io/atomicfile"
)

func TestWrite(t *testing.T) {
	for name, tt := range map[string]struct {
		err  error
		want string
		mode fs.FileMode
	}{
		"a complete file replaces the old one": {want: "new", mode: 0o600},
		"a failure keeps the old file":         {err: errors.New("the disk is full"), want: "old", mode: 0o400},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, "file")
			if err := os.WriteFile(path, []byte("old"), 0o400); err != nil {
				t.Fatal(err)
			}

			err := atomicfile.Write(path, func(f *os.File) error {
				_, err := f.WriteString("new")
				wantContent(t, path, "old")
				return errors.Join(err, tt.err)
			})
			if !errors.Is(err, tt.err) {
				t.Errorf("Write = %v, want %v", err, tt.err)
			}
			wantContent(t, path, tt.want)
			if info, err := os.Stat(path); err != nil || info.Mode() != tt.mode {
				t.Errorf("Stat = %v, %v, want the mode %v", info, err, tt.mode)
			}
			if files, err := os.ReadDir(dir); err != nil || len(files) != 1 {
				t.Errorf("the directory has %v, %v, want no temporary file", files, err)
			}
		})
	}
}

func TestWritePublicKeepsAPrivateFilePrivate(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o022))
	path := filepath.Join(t.TempDir(), "file")
	for _, want := range []fs.FileMode{0o644, 0o600} {
		if err := atomicfile.WritePublic(path, atomicfile.Bytes([]byte("new"))); err != nil {
			t.Fatal(err)
		}
		wantContent(t, path, "new")
		if info, err := os.Stat(path); err != nil || info.Mode() != want {
			t.Errorf("Stat = %v, %v, want the mode %v", info, err, want)
		}
		if err := os.Chmod(path, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func wantContent(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("the file has %q, %v, want %q", got, err, want)
	}
}
