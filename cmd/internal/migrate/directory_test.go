package migrate

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestAnExportResumesBeforeAFileThatItHadOnlyCreated(t *testing.T) {
	from := slices.Concat(source(t, "a", numbered(1)), source(t, "b", numbered(2)))
	for finished, at := range []Position{{}, {title: "a", key: "k/ 0000"}} {
		dir := newDirectory(t)
		run(t, Directory(dir.partial()), from[:finished])
		check(t, os.WriteFile(dir.file(from[finished].Title), nil, 0o600))
		check(t, (&Copy{At: at}).Run(t.Context(), dir, from))
		wantFiles(t, dir, numbered(1)+numbered(2))
	}
}

func TestAnExportOffersNoPositionThatCannotWork(t *testing.T) {
	a, b, c := source(t, "a", numbered(1)), source(t, "b", numbered(1)), source(t, "c", numbered(1))
	dir := newDirectory(t)
	interrupted := run(t, Directory(dir.partial()), slices.Concat(a, c))
	if err := interrupted.Run(t.Context(), dir, slices.Concat(a, b, c)); !errors.Is(err, ErrNoResume) {
		t.Errorf("with a new namespace before the position: got %v, want ErrNoResume", err)
	}

	check(t, interrupted.Run(t.Context(), dir, slices.Concat(a, c)))
	if err := interrupted.Run(t.Context(), dir, slices.Concat(a, c)); err == nil || interrupted.At != (Position{}) {
		t.Errorf("after the end: got %v and the position %s, want an error without a position", err, &interrupted.At)
	}
}

func TestAShellLeavesAPositionAlone(t *testing.T) {
	want := Position{title: "~", key: "~ $a:*'/é"}
	text := want.String()
	var got Position
	if err := got.Set(text); err != nil || got != want || strings.ContainsAny(text, "~ $:*'") {
		t.Errorf("%s is read as %+v, %v", text, got, err)
	}
}

func TestTitlesThatLookLikeAttributesOfMacOS(t *testing.T) {
	dir := newDirectory(t)
	run(t, dir, slices.Concat(source(t, "._t", numbered(1)), source(t, "t", numbered(1))))
	path := func(name string) string { return filepath.Join(string(dir), name) }
	wantTitles := func() {
		t.Helper()
		if got := run(t, newDirectory(t), must(open(string(dir), ""))).Namespaces; !slices.Equal(got, []string{"._t", "t"}) {
			t.Errorf("the import has the namespaces %q, want ._t and t", got)
		}
	}
	check(t, os.WriteFile(path("._t.json"), []byte("\x00\x05\x16\x07\x00\x02"), 0o600))
	wantTitles()
	check(t, os.Rename(path("%2E_t.json"), path("._t.json"))) // as release 0.2.0 names it
	wantTitles()
}

func TestTwoFilesWithOneTitleAreRefused(t *testing.T) {
	dir := filepath.Dir(file(t, "a.json", "[]"))
	check(t, os.WriteFile(filepath.Join(dir, "%61.json"), []byte("[]"), 0o600))
	_, err := open(dir, "")
	wantError(t, err, `both have the title "a"`)
}

func TestAnExportWithADamagedFileMustStartAgain(t *testing.T) {
	from := slices.Concat(source(t, "a", numbered(9)), source(t, "b", numbered(1)))
	dir := newDirectory(t)
	c := run(t, Directory(dir.partial()), from)
	check(t, os.Truncate(dir.file("a"), 50))
	c.Wrangler = new(WranglerCheck)
	err := c.Run(t.Context(), dir, from)
	wantError(t, err, ErrNoResume.Error())
	wantError(t, err, "remove "+dir.partial())
}

func TestAnImportNamesWhatItPassesOver(t *testing.T) {
	dir := filepath.Dir(file(t, "ok.json", "[]"))
	check(t, os.Mkdir(filepath.Join(dir, "sub"), 0o700))
	for _, name := range []string{"z.json.gz", "y.json.txt", "sub/x.json", ".DS_Store", "._ok.json"} {
		check(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}
	var log strings.Builder
	from := must((&Path{Name: dir, Log: &log}).Open())
	if got := run(t, newDirectory(t), from).Namespaces; !slices.Equal(got, []string{"ok"}) {
		t.Errorf("the import has the namespaces %q, want only ok", got)
	}
	for name, want := range map[string]bool{"z.json.gz": true, "y.json.txt": true, "sub": true, ".DS_Store": false, "._ok.json": false} {
		if strings.Contains(log.String(), filepath.Join(dir, name)) != want {
			t.Errorf("want %s named: %t, in:\n%s", name, want, &log)
		}
	}
}
