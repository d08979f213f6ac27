package worker

import (
	"context"
	"database/sql"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/cmd/internal/worker/hook"
	"hearsay/node"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A seedCounter is a Store that counts the keys of the local state, and serves empty responses.
type seedCounter struct {
	Store
	keys int
}

func (s *seedCounter) Seed(_ context.Context, _, _ string, writes []node.Write) error {
	s.keys += len(writes)
	return nil
}

func (*seedCounter) Serve(http.ResponseWriter, *http.Request, *Call) ([]Read, error) { return nil, nil }

func (*seedCounter) Apply(context.Context, Action, string) error { return nil }

func startGateway(t *testing.T, s Store, report func(Anomaly)) *Gateway {
	t.Helper()
	g, err := NewGateway(Options{Store: s, Report: report})
	must(t, err)
	t.Cleanup(g.Close)
	return g
}

func callGateway(g *Gateway, secret, method, path, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	w := httptest.NewRecorder()
	r.Header = http.Header{"Authorization": {"Bearer " + secret}, "X-Kv-Namespace": {"NS"}}
	g.server.Handler.ServeHTTP(w, r)
	return w
}

func TestGatewayRequiresTheSecretOfItsRun(t *testing.T) {
	g := startGateway(t, new(seedCounter), func(Anomaly) {})
	other := startGateway(t, nil, nil)
	for _, c := range []struct {
		name, secret string
		want         int
	}{
		{"its own secret", g.secret, http.StatusOK},
		{"no secret", "", http.StatusUnauthorized},
		{"the secret of another run", other.secret, http.StatusUnauthorized},
		{"a longer secret", g.secret + "x", http.StatusUnauthorized},
		{"the prefix of its tickets", g.tickets.reserved, http.StatusUnauthorized},
	} {
		for _, path := range []string{"/key", "/" + g.tickets.reserved} {
			w := callGateway(g, c.secret, "GET", path, "{}")
			if w.Code != c.want {
				t.Errorf("%s with %s gets %d, want %d", path, c.name, w.Code, c.want)
			}
			if w.Header().Get("X-Content-Type-Options") != "nosniff" {
				t.Errorf("%s with %s gets the header %v, want nosniff", path, c.name, w.Header())
			}
		}
	}
}

func TestOtherUsersCannotReadTheSecret(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	h, err := hook.Install(hook.Settings{Secret: "hunter2"})
	must(t, err)
	files, _ := filepath.Glob(dir + "/*/settings.json")
	if len(files) != 1 {
		t.Fatalf("got the settings files %v, want one", files)
	}
	if strings.Contains(h.Env(), "hunter2") {
		t.Errorf("the environment has the secret: %s", h.Env())
	}
	info, err := os.Stat(files[0])
	must(t, err)
	if info.Mode().Perm()&0o077 != 0 {
		t.Errorf("the settings have the mode %v, want no access for other users", info.Mode())
	}
}

func TestGatewayBoundsBodies(t *testing.T) {
	g := startGateway(t, new(seedCounter), func(Anomaly) {})
	const object = `{"keys":["k"]}`
	for path, bound := range map[string]int{"/" + g.tickets.reserved: maxMessage, "/bulk/get": maxBulkRequest} {
		body := strings.Repeat(" ", bound-len(object)) + object
		if w := callGateway(g, g.secret, "POST", path, body); w.Code != http.StatusOK {
			t.Errorf("%s at the bound gets %d %s, want 200", path, w.Code, w.Body)
		}
		if w := callGateway(g, g.secret, "POST", path, " "+body); !strings.Contains(w.Body.String(), "longer than") {
			t.Errorf("%s beyond the bound gets %d %s, want an error about its length", path, w.Code, w.Body)
		}
	}
}

const (
	stateIndex = "/miniflare-KVNamespaceObject"
	// stateDatabase is that of the namespace "NS".
	stateDatabase = stateIndex + "/c530790b34fa7fb6d570e724375cd4ffe7aac833d83fd7c99c6a71f173eebd03.sqlite"
)

// writeState creates a KV directory of Miniflare with one key.
func writeState(t *testing.T, dir string) {
	t.Helper()
	must(t, os.MkdirAll(dir+stateIndex, 0o700))
	must(t, os.MkdirAll(dir+"/NS/blobs", 0o700))
	must(t, os.WriteFile(dir+"/NS/blobs/ab", []byte("value"), 0o600))
	db, err := sql.Open("sqlite", dir+stateDatabase)
	must(t, err)
	defer db.Close()
	_, err = db.Exec(`pragma synchronous = off;
		create table _mf_entries(key text primary key, blob_id text not null, expiration integer, metadata text);
		insert into _mf_entries values('key', 'ab', null, null)`)
	must(t, err)
}

func TestGatewayReadsOnlyItsProject(t *testing.T) {
	top := t.TempDir()
	own := top + "/project"
	other := top + "/project-2"
	writeState(t, own+"/kv")
	writeState(t, other)
	writeState(t, top+"/temporary")
	must(t, os.RemoveAll(top+"/temporary/NS")) // a test runner's directory has a database, but no values
	must(t, os.Symlink(own, top+"/alias"))
	// In each of these directories, one part of the state is a link to the other project.
	links := map[string]string{"/all": "", "/index": stateIndex, "/database": stateDatabase, "/value": "/NS/blobs/ab"}
	for dir, part := range links {
		writeState(t, own+dir)
		must(t, os.RemoveAll(own+dir+part))
		must(t, os.Symlink(other+part, own+dir+part))
	}
	t.Chdir(top + "/alias")
	t.Setenv("HOME", top)

	// The gateway reports a Gap for each directory that it refuses to read.
	type result struct{ keys, gaps int }
	for dir, want := range map[string]result{
		own + "/kv":               {keys: 1},
		top + "/alias/kv":         {keys: 1},
		top + "/temporary":        {},
		t.TempDir():               {},
		own + "/all/../project-2": {},
		other:                     {gaps: 1},
		"../project-2":            {gaps: 1},
		own + "/../project-2":     {gaps: 1},
		own + "/all":              {gaps: 1},
		own + "/index":            {gaps: 1},
		own + "/database":         {gaps: 1},
		own + "/value":            {gaps: 1},
	} {
		seeds := new(seedCounter)
		gaps := 0
		must(t, startGateway(t, seeds, func(Anomaly) { gaps++ }).open(t.Context(), dir+"#1"))
		if got := (result{keys: seeds.keys, gaps: gaps}); got != want {
			t.Errorf("%s gives %+v, want %+v", dir, got, want)
		}
	}
}

func TestProjectIsTheRepository(t *testing.T) {
	home, err := realPath(t.TempDir())
	must(t, err)
	t.Setenv("HOME", home)
	must(t, os.MkdirAll(home+"/.git", 0o700))
	must(t, os.MkdirAll(home+"/shop/.git", 0o700))
	for dir, want := range map[string]string{"/shop/apps/cart": "/shop", "/loose/app": "/loose/app"} {
		must(t, os.MkdirAll(home+dir, 0o700))
		t.Chdir(home + dir)
		if got, err := findProject(); string(got) != home+want {
			t.Errorf("the project of %s is %s, %v; want %s", dir, got, err, want)
		}
	}
}

func TestFrontGuardsWithoutBreakingTheApplication(t *testing.T) {
	application := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusCreated)
	}))
	defer application.Close()
	upstream := func(context.Context) (*url.URL, error) { return url.Parse(application.URL) }
	fronts, err := OpenFronts([]string{""}, 0, []string{"app.example"}, upstream, startGateway(t, nil, nil))
	must(t, err)
	defer fronts.Close()
	base := fronts.Endpoints[0].URL
	port := strings.TrimPrefix(base, "http://127.0.0.1")
	for _, c := range []struct {
		host, path, site string
		want             int
	}{
		{site: "cross-site", want: 201},
		{host: "shop.example", want: 201},
		{host: "shop.example:443", want: 201},
		{host: "app.example" + port, want: 201},
		{host: "evil.example" + port, want: 403},
		{path: SettlePath, host: "shop.example", want: 200},
		{path: SettlePath, host: "app.example" + port, want: 200},
		{path: SettlePath, site: "cross-site", want: 403},
	} {
		r, err := http.NewRequest("POST", base+c.path, nil)
		must(t, err)
		r.Host = c.host
		r.Header = http.Header{"Origin": {"https://other.example"}, "Sec-Fetch-Site": {c.site}}
		resp, err := http.DefaultClient.Do(r)
		must(t, err)
		body, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if resp.StatusCode != c.want {
			t.Errorf("%+v gets %d %s", c, resp.StatusCode, body)
		}
		// The guard's headers would break an application, so only the responses of hearsay itself
		// have them.
		guarded := resp.Header.Get("X-Content-Type-Options") != "" || resp.Header.Get("Cross-Origin-Resource-Policy") != ""
		if wantGuarded := c.want != http.StatusCreated; guarded != wantGuarded {
			t.Errorf("%+v gets the header %v, want the guard's headers: %t", c, resp.Header, wantGuarded)
		}
	}
}
