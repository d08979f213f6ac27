package migrate

import (
	"os"
	"testing"
	"testing/fstest"
)

// The tests in cmd/internal/e2e import the state of real wranglers.

func TestBlobs(t *testing.T) {
	dir := t.TempDir()
	check(t, os.CopyFS(dir, fstest.MapFS{"n/blobs/aa": {Data: []byte("v")}, "n/blobs/bb": {Data: []byte{0xff}}}))
	entries := []entry{{pair{Key: "a"}, "aa"}, {pair{Key: "b"}, "bb"}, {pair{Key: "lost"}, "cc"}}
	a := newAccount(t)
	run(t, a, source(t, "n", "[]"))

	// The file of the last key is missing.
	wantError(t, new(Copy).Run(t.Context(), a, []Source{blobSource(dir, "n", entries)}), "nothing was written")

	// Without that key, a copy that resumes after a writes only b.
	check(t, (&Copy{At: Position{"n", "a"}}).Run(t.Context(), a, []Source{blobSource(dir, "n", entries[:2])}))
	wantFiles(t, export(t, a), array(`{"key":"b","value":"/w==","base64":true}`))
}

// The state may come from an untrusted repository, so a symbolic link must not expose other files.
func TestBlobStaysInItsDirectory(t *testing.T) {
	dir := t.TempDir()
	check(t, os.MkdirAll(dir+"/n/blobs", 0o700))
	check(t, os.Symlink(file(t, "secret", "v"), dir+"/n/blobs/aa"))
	from := blobSource(dir, "n", []entry{{pair{Key: "a"}, "aa"}})
	wantError(t, new(Copy).Run(t.Context(), newDirectory(t), []Source{from}), "escapes")
}
