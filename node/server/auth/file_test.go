package auth_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"go.uber.org/zap"

	"hearsay/node/server/auth"
)

// The output of sha256sum for "abc" and for an empty input.
const (
	hashOfABC     = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
	hashOfNothing = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
)

func token(name, hash, rest string) string {
	return fmt.Sprintf(`{"name": %q, "sha256": %q, %s}`, name, hash, rest)
}

func file(tokens ...string) string { return `{"tokens": [` + strings.Join(tokens, ",") + `]}` }

func TestInvalidFiles(t *testing.T) {
	const read = `"scopes": ["read"]`
	for _, tt := range []struct{ text, want string }{
		{"", "not a token file"},
		{"{}", "not a token file"},
		{file() + file(), "not a token file"},
		{file(token("a", hashOfABC, read+`, "namespace": ["n"]`)), `line 1: unknown field "namespace"`},
		{file(token("a", hashOfABC, read+`, "namespaces": ["n"], "namespaces": null`)), `line 1: duplicate object member name`},
		{file(token("a", hashOfABC, read+`, "Namespaces": ["n"]`)), `unknown field "Namespaces"`},
		{file(token("a", hashOfABC, read+`, "namespaces": []`)), "list of namespaces is empty"},
		{file(token("a", hashOfABC, read+`, "namespaces": [""]`)), "empty element"},
		{file(token("a", hashOfABC, `"scopes": ["admin"], "namespaces": ["n"]`)), "admin cannot be limited"},
		{file(token("a", hashOfABC, `"scopes": ["metrics"], "namespaces": ["n"]`)), "has neither"},
		{file(token("a", hashOfABC, `"scopes": ["root"]`)), `unknown scope "root"`},
		{file(token("a", hashOfABC, `"scopes": []`)), "no scope"},
		{file(token("a", hashOfABC[2:], read)), "64 hexadecimal digits"},
		{file(token("a\nb", hashOfABC, read)), "the name must"},
		{file(token(strings.Repeat("a", 65), hashOfABC, read)), "the name must"},
		{file(token("a", hashOfABC, read), token("a", hashOfNothing, read)), "already a token named"},
		{file(token("a", hashOfABC, read), token("b", hashOfABC, read)), "the same secret"},
	} {
		if _, err := auth.Parse([]byte(tt.text)); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("Parse(%s) = %v, want an error with %q", tt.text, err, tt.want)
		}
	}
}

// A file that another program wrote works, but the hash of an empty secret admits nobody.
func TestHandwrittenFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "tokens.json")
	text := file(token("a", hashOfABC, `"scopes": ["admin"]`), token("unset", hashOfNothing, `"scopes": ["admin"]`))
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	g, err := auth.Open(path, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	var mux auth.Mux
	mux.HandleFunc("/", auth.NeedAdmin, func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/no-rule", 0, func(http.ResponseWriter, *http.Request) {})
	for _, tt := range []struct {
		path, header string
		want         int
	}{
		{"/", "Bearer abc", 200},
		{"/", "bearer  abc", 200},
		{"/", "Bearer " + hashOfABC, 401},
		{"/", "Bearer ", 401},
		{"/", "", 401},
		{"/no-rule", "Bearer abc", 403},
	} {
		w := httptest.NewRecorder()
		r := httptest.NewRequest("GET", tt.path, nil)
		r.Header.Set("Authorization", tt.header)
		g.Protect(auth.Port{}, &mux).ServeHTTP(w, r)
		if w.Code != tt.want {
			t.Errorf("%s with %q gets %d, want %d", tt.path, tt.header, w.Code, tt.want)
		}
	}
}

func create(path, name string) error {
	return auth.UpdateFile(path, func(f *auth.File) error {
		_, err := f.Create(auth.Token{Name: name, Scopes: []auth.Scope{auth.Read}})
		return err
	})
}

func TestConcurrentUpdatesLoseNothing(t *testing.T) {
	path := filepath.Join(t.TempDir(), "tokens.json")
	errs := make([]error, 16)
	var updates sync.WaitGroup
	for i := range errs {
		updates.Go(func() { errs[i] = create(path, fmt.Sprint(i)) })
	}
	updates.Wait()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	f, err := auth.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if len(f.Tokens) != len(errs) {
		t.Errorf("the file has %d tokens, want %d", len(f.Tokens), len(errs))
	}
}

// The node must still be able to read the file, and to find it through a link.
func TestUpdateKeepsModeAndLink(t *testing.T) {
	path := filepath.Join(t.TempDir(), "tokens.json")
	link := filepath.Join(t.TempDir(), "link")
	revoke := func(f *auth.File) error { return f.Revoke("a") }
	if err := errors.Join(create(path, "a"), os.Chmod(path, 0o640), os.Symlink(path, link), auth.UpdateFile(link, revoke)); err != nil {
		t.Fatal(err)
	}
	f, err := auth.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if len(f.Tokens) != 0 {
		t.Errorf("the file has the tokens %v after a revocation through the link, want none", f.Tokens)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	if info.Mode() != 0o640 {
		t.Errorf("the file has the mode %v, want 0640", info.Mode())
	}
}
