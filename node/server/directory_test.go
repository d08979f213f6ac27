package server

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

func TestDirectoryKeepsItsID(t *testing.T) {
	path := filepath.Join(t.TempDir(), "new", "data")
	d, err := openDirectory(path)
	if err != nil {
		t.Fatal(err)
	}
	if len(d.id) != 2*idBytes {
		t.Errorf("the ID is %q, want %d hexadecimal digits", d.id, 2*idBytes)
	}
	if !d.isNew {
		t.Error("a directory without a store does not count as new")
	}
	if _, err := openDirectory(path); err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("opened twice: %v, want an error that says it is in use", err)
	}
	if err := d.close(); err != nil {
		t.Fatal(err)
	}
	again, err := openDirectory(path)
	if err != nil {
		t.Fatal(err)
	}
	defer again.close()
	if again.id != d.id {
		t.Errorf("opened again the id is %q, want %q as before", again.id, d.id)
	}
	other, err := openDirectory(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer other.close()
	if other.id == d.id {
		t.Errorf("two directories have one id, %q", d.id)
	}
	files, err := filepath.Glob(filepath.Join(path, "*"))
	if err != nil || len(files) != 3 {
		t.Errorf("the directory holds %v (%v), want the lock, the id and the format alone", files, err)
	}
}

func TestDirectoryRejectsUnreadableFiles(t *testing.T) {
	withContent := func(content string) func(dir string) error {
		return func(dir string) error { return os.WriteFile(filepath.Join(dir, idFile), []byte(content), 0o600) }
	}
	onlyAStore := func(dir string) error {
		return errors.Join(os.Mkdir(filepath.Join(dir, storePath), 0o700),
			os.WriteFile(filepath.Join(dir, formatFile), []byte(strconv.Itoa(dataFormat)), 0o600))
	}
	tests := []struct {
		name    string
		prepare func(dir string) error
		want    string
	}{
		{"empty", withContent(""), "node-id is damaged"},
		{"short", withContent("0123"), "node-id is damaged"},
		{"long", withContent(strings.Repeat("0", 2*idBytes+2)), "node-id is damaged"},
		{"no checksum", withContent(strings.Repeat("0", 2*idBytes) + "\n"), "node-id is damaged"},
		{"no file but a store", onlyAStore, "node-id is damaged or missing"},
		{"a directory", func(dir string) error { return os.Mkdir(filepath.Join(dir, idFile), 0o700) }, "is a directory"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			path := t.TempDir()
			if err := tt.prepare(path); err != nil {
				t.Fatal(err)
			}
			file := filepath.Join(path, idFile)
			before, _ := os.ReadFile(file)
			for range 2 { // the lock is released, too
				d, err := openDirectory(path)
				if err == nil {
					t.Fatalf("opened as %q, want an error with %q", d.id, tt.want)
				}
				if !strings.Contains(err.Error(), tt.want) {
					t.Errorf("error is %q, want one with %q", err, tt.want)
				}
			}
			if after, _ := os.ReadFile(file); string(after) != string(before) {
				t.Errorf("the id became %q, want %q as it was", after, before)
			}
		})
	}
}

func TestDirectoryRefusesAnotherFormat(t *testing.T) {
	path := t.TempDir()
	d, err := openDirectory(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Mkdir(d.store(), 0o700), d.close()); err != nil {
		t.Fatal(err)
	}
	if d, err = openDirectory(path); err != nil {
		t.Fatalf("a directory of this release: %v", err)
	}
	if err := d.close(); err != nil {
		t.Fatal(err)
	}
	for format, advice := range map[string]string{
		strconv.Itoa(dataFormat + 1): "run that release again",
		strconv.Itoa(dataFormat - 1): "upgrade one release at a time",
		"four":                       "is damaged",
	} {
		if err := d.write(formatFile, format); err != nil {
			t.Fatal(err)
		}
		_, err := openDirectory(path)
		for _, want := range []string{advice, "To replace the node"} {
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("a directory of format %s: %v, want the advice %q", format, err, want)
			}
		}
		if kept, _, err := d.read(formatFile); err != nil || kept != format {
			t.Errorf("after the refusal the format is %q, %v, want %q", kept, err, format)
		}
	}
}

// After ArchiveData a node has a new id and no store. Only the last archive is kept.
func TestArchiveData(t *testing.T) {
	path := t.TempDir()
	begin := func() string {
		d, err := openDirectory(path)
		if err != nil {
			t.Fatal(err)
		}
		defer d.close()
		if !d.isNew {
			t.Errorf("the new node %s has a store", d.id)
		}
		if err := os.Mkdir(d.store(), 0o700); err != nil {
			t.Fatal(err)
		}
		return string(d.id)
	}
	if err := os.WriteFile(filepath.Join(path, addressFile), []byte("x 10.0.0.1:1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	former := begin()
	for range 2 {
		archive, err := ArchiveData(path)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(filepath.Join(archive.Folder, storePath)); err != nil {
			t.Errorf("the store is not kept: %v", err)
		}
		if id, err := os.ReadFile(filepath.Join(archive.Folder, idFile)); !strings.HasPrefix(string(id), former+"\n") {
			t.Errorf("%q is kept as the id, want %q: %v", id, former, err)
		}
		id := begin()
		if id == former {
			t.Errorf("the new node has the id of the former one, %s", id)
		}
		former = id
	}
	if _, err := os.Stat(filepath.Join(path, addressFile)); err != nil {
		t.Errorf("the new node does not know the addresses of the others: %v", err)
	}
}

// The path of a data directory must not be interpreted as a glob pattern.
func TestRemovedBackupsUnderAnyPath(t *testing.T) {
	for _, name := range []string{"data", "data[1]", "data["} {
		d, err := openDirectory(filepath.Join(t.TempDir(), name))
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(d.write("removed-1.backup", ""), d.close()); err != nil {
			t.Fatal(err)
		}
		if got, want := d.removedBackups(), filepath.Join(d.path, "removed-1.backup"); len(got) != 1 || got[0] != want {
			t.Errorf("removedBackups() = %q, want %q", got, want)
		}
	}
}
