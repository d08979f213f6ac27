package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// in returns the project in one of its directories.
func (p *project) in(t testing.TB, dir string) *project {
	t.Helper()
	sub := &project{dir: filepath.Join(p.dir, dir), env: p.env}
	if modules, err := os.Readlink(filepath.Join(p.dir, "node_modules")); err == nil {
		if err := os.Symlink(modules, filepath.Join(sub.dir, "node_modules")); err != nil {
			t.Fatal(err)
		}
	}
	return sub
}

// app returns a copy of testdata/app.
func (v versions) app(t testing.TB) *project {
	t.Helper()
	return newProject(t, v.install(t), "").in(t, "app")
}

// A devServer is a running 'hearsay worker dev'.
type devServer struct {
	Regions []struct{ URL string }
	log     string // the path of its standard error
}

// The indexes of the regions.
const (
	virginia = iota
	dublin
	tokyo
)

// freePorts are the arguments with which several instances of wrangler can run at once.
var freePorts = []string{"--ip", "127.0.0.1", "--port", "0", "--inspector-port", "0"}

// dev runs 'hearsay worker dev' with three regions until the test ends.
func (p *project) dev(t *testing.T, profile string, command ...string) devServer {
	t.Helper()
	s := devServer{log: filepath.Join(t.TempDir(), "log")}
	// The shell redirects the log, because start takes over the standard error of its command.
	logToFile := []string{"sh", "-c", `exec "$@" 2>"$0"`, s.log}
	dev := []string{"hearsay", "worker", "dev", "-o=json", "--regions=3", "--port=0", "--listen=127.0.0.1:0", "--profile=" + profile, "--"}
	cmd := p.command(context.Background(), slices.Concat(logToFile, dev, command)...)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the log of worker dev:\n%s", readFile(t, s.log))
		}
	})
	lines, stdout := newPipe(t)
	cmd.Stdout = stdout
	start(t, cmd, stdout)
	if line := nextLine(t, cmd, lines); json.Unmarshal(line, &s) != nil {
		t.Fatalf("worker dev printed %q, want the URLs of its regions", line)
	}
	return s
}

func (s devServer) get(region int, path string) string {
	response, err := unpooled.Get(s.Regions[region].URL + path)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err.Error()
	}
	return string(body)
}

func (s devServer) want(t *testing.T, region int, path, want string) {
	t.Helper()
	if got := s.get(region, path); got != want {
		t.Errorf("%s in region %d gives %q, want %q", path, region, got, want)
	}
}

func (s devServer) wantLog(t *testing.T, want string) {
	t.Helper()
	if !strings.Contains(readFile(t, s.log), want) {
		t.Errorf("the log lacks %q", want)
	}
}

// testRegions needs the profile adversarial. It checks that the given routes read in the region of
// their request.
func (s devServer) testRegions(t *testing.T, routes ...string) {
	t.Helper()
	s.want(t, tokyo, "/put/key/new", "new")
	for _, route := range routes {
		s.want(t, tokyo, "/"+route+"/key", "new")
		s.want(t, virginia, "/"+route+"/key", "null")
	}
	s.wantLog(t, `in us-east: KV.get("key") returned null, although GET /put/key/new in ap-northeast had written "new".`)
	s.want(t, dublin, "/cdn-cgi/hearsay/settle", "settled\n")
	s.want(t, virginia, "/get/key", "new")
}

func TestWorkerDev(t *testing.T) {
	t.Parallel()
	for _, v := range []versions{oldest, current} {
		t.Run(v.dir, func(t *testing.T) {
			t.Parallel()
			p := v.app(t)
			if v == oldest {
				p.run(t, "wrangler", "kv:key", "put", "--binding=KV", "--local", "local", "state")
			} else {
				p.run(t, "wrangler", "kv", "key", "put", "--binding=KV", "--local", "local", "state")
			}
			s := p.dev(t, "adversarial", append([]string{"wrangler", "dev"}, freePorts...)...)
			s.want(t, dublin, "/get/local", "state")
			s.want(t, dublin, "/where", "DUB,,")
			if v == oldest {
				s.testRegions(t, "get", "timer", "stream") // its service bindings need a registry that all tests would share
			} else {
				s.testRegions(t, "get", "timer", "stream", "service", "socket", "socket-property")
			}
			s.want(t, tokyo, "/put-overlapping/ordered", "20")
			s.testOverlappingRequests(t)
			s.testExplanations(t)
			s.testReload(t, p)
		})
	}
}

// testReload edits the Worker, and checks that its data and its regions survive the reload.
func (s devServer) testReload(t *testing.T, p *project) {
	p.file(t, "routes.js", strings.Replace(readFile(t, p.dir, "routes.js"), "version 1", "version 2", 1))
	tick := time.Tick(20 * time.Millisecond)
	for end := time.Now().Add(startTime); s.get(virginia, "/version") != "version 2"; <-tick {
		if time.Now().After(end) {
			t.Fatal("the Worker was not reloaded")
		}
	}
	s.want(t, tokyo, "/get/key", "new")
	s.want(t, tokyo, "/where", "NRT,,")
}

// testOverlappingRequests checks that concurrent requests keep their own regions.
func (s devServer) testOverlappingRequests(t *testing.T) {
	var requests sync.WaitGroup
	for region := range s.Regions {
		s.want(t, region, fmt.Sprintf("/put/only-%d/here", region), "here")
	}
	const repeats = 5
	for range repeats {
		for owner := range s.Regions {
			for reader := range s.Regions {
				want := "null"
				if reader == owner {
					want = "here"
				}
				requests.Go(func() { s.want(t, reader, fmt.Sprintf("/timer/only-%d", owner), want) })
			}
		}
	}
	requests.Wait()
}

func (s devServer) testExplanations(t *testing.T) {
	s.want(t, virginia, "/ensure/signing", "5")
	s.wantLog(t, `KV.list({prefix: "signing"}) missed "signing0", which the same request had written.`)
	s.wantLog(t, `KV.put("signing1") probably created a duplicate`)
	s.want(t, virginia, "/append/letters/a", "appended")
	s.want(t, dublin, "/append/letters/b", "appended")
	s.wantLog(t, `KV.put("letters") lost an update: the request had read null, `+
		`and replaced "a", which GET /append/letters/a in us-east had written, with "b".`)
	s.want(t, tokyo, "/rpc/absent", "null")
	s.want(t, tokyo, "/getter", "state")
	s.wantLog(t, `KV.get("local") was called outside any request that hearsay can follow`)
}

// TestWorkerDevServers runs the other kinds of development servers.
func TestWorkerDevServers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		dir     string
		command []string
	}{
		"vite":             {"app", []string{"vite", "dev", "--configLoader=native"}},
		"pages":            {"pages", append([]string{"wrangler", "pages", "dev"}, freePorts...)},
		"getPlatformProxy": {"app", []string{"node", "platform-proxy.mjs"}},
		"service-worker":   {"", append([]string{"wrangler", "dev", "app/service-worker.js"}, freePorts...)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t, current.install(t), "")
			if c.dir == "" {
				p.file(t, "wrangler.json", plainConfig)
			} else {
				p = p.in(t, c.dir)
			}
			p.dev(t, "adversarial", c.command...).testRegions(t, "get", "timer")
		})
	}
}

const plainConfig = `{
	"name": "test", "main": "worker.mjs", "compatibility_date": "2026-04-20",
	"kv_namespaces": [{"binding": "KV", "id": "notes"}]
}`

// TestWorkerDevMakesEveryCall checks that the hook changes no result and no error of a KV binding.
func TestWorkerDevMakesEveryCall(t *testing.T) {
	t.Parallel()
	p := newProject(t, pinned.install(t), "")
	p.file(t, "wrangler.json", plainConfig)
	s := p.dev(t, "fast", append([]string{"wrangler", "dev"}, freePorts...)...)
	here := worker(s.Regions[virginia].URL)
	there := worker(s.Regions[tokyo].URL)
	testWorkers(t, here, there)

	longest := strings.Repeat("é", 256)
	for _, value := range []string{"1", "2"} { // neither a 429 nor a lag
		here.want(t, nil, "put", longest, value)
		there.want(t, value, "get", longest)
	}
	here.wantError(t, "Error: KV GET failed: 414 UTF-8 encoded length of 513 exceeds key length limit of 512.", "get", longest+"x")
	here.wantError(t, "TypeError: Key name cannot be empty.", "get", "")
}

// Miniflare keeps the first two namespaces in one directory, whose name is the id of the third.
func TestWorkerStartsWithItsStateWhateverItsIDs(t *testing.T) {
	t.Parallel()
	p := current.app(t)
	ids := []string{"<ID>", "*ID?", "_ID_", "app:cache/é"}
	var bindings []object
	for i, id := range ids {
		bindings = append(bindings, object{"binding": fmt.Sprint("KV", i), "id": id})
	}
	config := object{"name": "ids", "main": "ids.js", "compatibility_date": "2025-01-01", "kv_namespaces": bindings}
	p.file(t, "wrangler.json", toJSON(t, config)) // it takes precedence over the app's own
	p.file(t, "ids.js", `export default { fetch: async (_, env) =>
		new Response((await Promise.all([0, 1, 2, 3].map((i) => env["KV" + i].get("id")))).join(" ")) };`)
	for i, id := range ids {
		p.run(t, "wrangler", "kv", "key", "put", fmt.Sprint("--binding=KV", i), "--local", "id", id)
	}
	want := strings.Join(ids, " ")
	p.dev(t, "fast", append([]string{"wrangler", "dev"}, freePorts...)...).want(t, dublin, "/", want)

	p.file(t, "ids.test.mjs", `import assert from "node:assert"; import test from "node:test"; import { getPlatformProxy } from "wrangler";
		test("reads", async (t) => {
			const { env, dispose } = await getPlatformProxy();
			t.after(dispose);
			assert.equal((await Promise.all([0, 1, 2, 3].map((i) => env["KV" + i].get("id")))).join(" "), `+toJSON(t, want)+`);
		});`)
	wantPassed(t, p.test(t, "node", "--test", "ids.test.mjs"), 1)

	api := startNode(t)
	p.run(t, "hearsay", "kv", "import", ".wrangler/state", "--api", api)
	for _, id := range ids {
		if got := p.run(t, "hearsay", "kv", "key", "get", "id", "--namespace", id, "--api", api); got != id {
			t.Errorf("the imported namespace %q has the value %q", id, got)
		}
	}
}
