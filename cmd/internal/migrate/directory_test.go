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
	for finished, at := range []Position{{}, {"a", "k/ 0000"}} {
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
	want := Position{"~", "~ $a:*'/é"}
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
