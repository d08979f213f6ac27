package migrate

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

// The tests in cmd/internal/e2e import the state of real wranglers.

func TestBlobs(t *testing.T) {
	dir := t.TempDir()
	check(t, os.CopyFS(dir, fstest.MapFS{"n/blobs/aa": {Data: []byte("v")}, "n/blobs/bb": {Data: []byte{0xff}}}))
	entries := []entry{{pair{Key: "a"}, "aa"}, {pair{Key: "b"}, "bb"}, {pair{Key: "lost"}, "cc"}}
	a := newAccount(t)
	run(t, a, source(t, "n", `{"a":"old"}`))

	// The file of the last key is missing.
	wantError(t, new(Copy).Run(t.Context(), a, []Source{blobSource(dir, "n", entries)}), "nothing was written")

	// Without that key, a copy that resumes after a writes only b.
	check(t, (&Copy{At: Position{title: "n", key: "a"}}).Run(t.Context(), a, []Source{blobSource(dir, "n", entries[:2])}))
	wantFiles(t, export(t, a), array(`{"key":"a","value":"old"}`, `{"key":"b","value":"/w==","base64":true}`))
}

// The state may come from an untrusted repository, so a symbolic link must not expose other files.
func TestBlobStaysInItsDirectory(t *testing.T) {
	dir := t.TempDir()
	check(t, os.MkdirAll(dir+"/n/blobs", 0o700))
	check(t, os.Symlink(file(t, "secret", "v"), dir+"/n/blobs/aa"))
	from := blobSource(dir, "n", []entry{{pair{Key: "a"}, "aa"}})
	wantError(t, new(Copy).Run(t.Context(), newDirectory(t), []Source{from}), "escapes")
}

// wrangler 4.86 has created this database for the id of Cloudflare's tutorial.
func TestHashOfAnID(t *testing.T) {
	if got, want := hashOf("<BINDING_ID>"), "cca1daf555218ea55f281d9f3f35691e845ae74056bd5ff9b727423f05a5b910"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestIDsComeFromTheConfiguration(t *testing.T) {
	project := t.TempDir()
	dir := project + "/.wrangler/state/v3/kv"
	check(t, os.CopyFS(project, fstest.MapFS{
		"wrangler.toml":  {Data: []byte("# it's here\n[[kv_namespaces]]\nid = 'app:cache'\n")},
		"wrangler.jsonc": {Data: []byte(`{"kv_namespaces": [{"id": "\u003cID>"}]} // a comment`)},

		"cloudflare.config.ts": {Data: []byte(`KV: bindings.kv({ id: "vite:kv" }),`)},
	}))
	check(t, os.MkdirAll(dir+"/"+indexDir, 0o700))
	ids := map[string]string{"plain": "plain", "app_cache": "app_cache", "app:cache": "app_cache", "<ID>": "_ID_", "a/b": "a_b", "old?": "old_", "vite:kv": "vite_kv"}
	for id, values := range ids {
		blob := hashOf(id)
		check(t, os.MkdirAll(dir+"/"+values+"/blobs", 0o700))
		check(t, os.WriteFile(dir+"/"+values+"/blobs/"+blob, []byte(id), 0o600))
		index := database(t, createEntries+"; insert into _mf_entries values('k', '"+blob+"', null, null); pragma wal_checkpoint(truncate)")
		check(t, os.Rename(index, dir+"/"+indexDir+"/"+hashOf(id)+".sqlite"))
	}

	var log strings.Builder
	unknown := "old_-" + hashOf("old?")[:8]
	for _, s := range must((&Path{Name: project, ID: "a/b", Log: &log}).Open()) {
		check(t, s.read(t.Context(), "", func(p pair) error {
			if id := string(p.Value); s.Title != id && (id != "old?" || s.Title != unknown) {
				t.Errorf("the namespace %q has the title %q", id, s.Title)
			}
			return nil
		}))
	}
	if strings.Count(log.String(), "warning") != 1 || !strings.Contains(log.String(), unknown) {
		t.Errorf("got %q, want one warning about %s", &log, unknown)
	}

	state := must(ReadMiniflare(t.Context(), dir))
	for id := range ids {
		if ws := state.Take(id); len(ws) != 1 || string(ws[0].Value) != id || state.Take(id) != nil {
			t.Errorf("the namespace %q starts with %v, want its own key, once", id, ws)
		}
	}
}

func TestStateIsFoundWhereEachToolKeepsIt(t *testing.T) {
	create := func(dir string) {
		check(t, os.CopyFS(dir, fstest.MapFS{"notes/blobs/aa": {Data: []byte("v")}, indexDir: {Mode: os.ModeDir}}))
		index := database(t, createEntries+"; insert into _mf_entries values('k', 'aa', null, null); pragma wal_checkpoint(truncate)")
		check(t, os.Rename(index, dir+"/"+indexDir+"/"+hashOf("notes")+".sqlite"))
	}
	wantNotes := func(path string) {
		if sources, err := (&Path{Name: path}).Open(); err != nil || len(sources) != 1 || sources[0].Title != "notes" {
			t.Errorf("%s has the namespaces %v and the error %v, want only notes", path, sources, err)
		}
	}
	// The last two are the layouts of --persist-to and of the option persist of getPlatformProxy.
	for _, below := range []string{".wrangler/state/v3/kv", ".cloudflare/state/v3/kv", "v3/kv", "kv"} {
		project := t.TempDir()
		check(t, os.WriteFile(project+"/package.json", []byte("{}"), 0o600))
		create(project + "/" + below)
		wantNotes(project)
	}

	both := t.TempDir()
	create(both + "/.wrangler/state/v3/kv")
	create(both + "/.cloudflare/state/v3/kv")
	_, err := (&Path{Name: both}).Open()
	wantError(t, err, "several local states")
	wantNotes(both + "/.cloudflare/state")
}
