package e2e

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"hearsay/cmd/internal/command"
	hworker "hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
)

// A hookTrace records what a gateway hears from testdata/traced. It is also the gateway's store.
type hookTrace struct {
	hworker.Store // the Worker never writes
	ended         atomic.Bool
	done          chan struct{}

	mu    sync.Mutex
	steps []string
	calls []*hworker.Call
}

func (h *hookTrace) add(r *hworker.Request, step string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case r == nil:
		step = "no request: " + step
	case r.Label != "GET /pay":
		step = r.Label + ": " + step
	}
	h.steps = append(h.steps, step)
}

func (h *hookTrace) Apply(context.Context, hworker.Action, string) error { return nil }

// Serve records a KV call. Two keys are signals instead: a get of "ended" returns a value once the
// Worker has responded, and a get of "done" blocks until the Worker has made its last call.
func (h *hookTrace) Serve(w http.ResponseWriter, r *http.Request, c *hworker.Call) ([]hworker.Read, error) {
	switch c.Keys[0] {
	case "ended":
		if !h.ended.Load() {
			return nil, nil
		}
		_, err := io.WriteString(w, "yes")
		return nil, err
	case "done":
		select {
		case <-h.done:
		case <-r.Context().Done():
		}
		return nil, nil
	}
	h.add(c.Request, c.String())
	h.mu.Lock()
	defer h.mu.Unlock()
	h.calls = append(h.calls, c)
	if c.Keys[0] == "last" {
		close(h.done)
	}
	return nil, nil
}

func newHookTrace(t *testing.T) (*hookTrace, *hworker.Gateway) {
	h := &hookTrace{done: make(chan struct{})}
	g, err := hworker.NewGateway(hworker.Options{
		Store:  h,
		Report: func(hworker.Anomaly) {},
		Effect: func(e hworker.Effect) {
			if e.Writes {
				h.add(e.Request, "write "+e.Shape)
			} else {
				h.add(e.Request, "read "+e.Shape)
			}
		},
		Ended: func(r *hworker.Request, o hworker.Outcome) {
			h.add(r, o.String())
			if o.Status == http.StatusCreated {
				h.ended.Store(true)
			}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(g.Close)
	return h, g
}

// runTests runs a test command under the hook.
func (h *hookTrace) runTests(t *testing.T, p *project, settings hook.Settings, args []string) (hook.Log, error) {
	settings.Tests = true
	installed, err := hook.Install(settings)
	if err != nil {
		return hook.Log{}, err
	}
	defer installed.Remove()
	p.run(t, append([]string{installed.Env()}, args...)...)
	return installed.Log()
}

// runServer sends one request to a development server under the hook.
func (h *hookTrace) runServer(t *testing.T, p *project, settings hook.Settings, args []string) (hook.Log, error) {
	line := command.Line{Args: append([]string{"sh", "-c", `cd "$0" && exec "$@"`, p.dir}, args...), Env: p.env}
	s, err := hworker.StartServer(line, settings, nil, t.Output(), func(string) {})
	if err != nil {
		return hook.Log{}, err
	}
	defer s.Close()
	ctx, cancel := context.WithTimeout(t.Context(), buildTime)
	defer cancel()
	if log, err := s.AwaitReady(ctx); err != nil {
		return log, err
	}
	u, err := s.URL(ctx)
	if err != nil {
		return hook.Log{}, err
	}
	server := devServer{Regions: []struct{ URL string }{{URL: u.String()}}}
	if got := server.get(0, "/pay"); got != "paid" {
		return hook.Log{}, fmt.Errorf("the Worker responds with %.500s", got)
	}
	select {
	case <-h.done:
	case <-ctx.Done():
	}
	return s.Log()
}

// TestWorkerHookTraces checks the order, the requests and the source lines of a Worker's calls
// under each tool.
func TestWorkerHookTraces(t *testing.T) {
	t.Parallel()
	var (
		// The steps of the request are before, then recent if the tool has those bindings, and then
		// after.
		before = []string{
			`KV.get("first")`, "read D1 CREATE TABLE payouts", "write D1 DELETE FROM payouts", "write D1 INSERT INTO payouts",
			"read D1 SELECT FROM payouts", "write D1 UPDATE payouts SET note", "read R2 FILES.head()", "write R2 FILES.put()",
			`KV.get("second")`, "write queue JOBS.send()", "write POST 127.0.0.1",
		}
		recent = []string{
			"write email MAIL.send()", "write Workflow FLOW.create()",
			`KV.get("entrypoint")`, `KV.get("entrypoint")`, `KV.get("entrypoint")`,
			`Room.read(): KV.get("object")`, "Room.read(): returned", "read Durable Object ROOM.read()",
		}
		after    = []string{"responded with 201", "write R2 FILES.delete()", `KV.get("last")`}
		fromTest = []string{`Api.read(): KV.get("entrypoint")`, "Api.read(): returned"}
		vitest   = []string{"vitest", "--config=vitest.config.js"}
		wrangler = slices.Concat([]string{"wrangler", "dev"}, freePorts)
	)
	for name, c := range map[string]struct {
		versions         versions
		tests, server    []string
		recent, fromTest []string
	}{
		"oldest Vitest":     {versions: oldest, tests: vitest},
		"Vitest":            {versions: current, tests: vitest, recent: recent, fromTest: fromTest},
		"Vitest in Node.js": {versions: current, tests: []string{"vitest", "--config=node.config.js"}},
		"node":              {versions: current, tests: []string{"node", "node.test.js"}},
		"oldest wrangler":   {versions: oldest, server: wrangler},
		"wrangler":          {versions: current, server: wrangler, recent: recent},
		"service worker":    {versions: oldest, server: slices.Concat(wrangler, []string{"service-worker.js"})},
		"Vite":              {versions: current, server: []string{"vite", "dev", "--configLoader=native"}, recent: recent},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t, c.versions.install(t), "").in(t, "traced")
			if c.recent != nil {
				p.file(t, "wrangler.toml", readFile(t, p.dir, "recent.toml"))
			}
			want := slices.Concat(before, c.recent, after, c.fromTest)
			if slices.Contains(c.server, "service-worker.js") { // that syntax cannot use D1
				p.file(t, "wrangler.toml", strings.Replace(readFile(t, p.dir, "wrangler.toml"), "d1_databases", "#", 1))
				want = slices.DeleteFunc(want, func(step string) bool { return strings.Contains(step, " D1 ") })
			}

			h, g := newHookTrace(t)
			run := h.runTests
			args := c.tests
			if c.server != nil {
				run = h.runServer
				args = c.server
			}
			log, err := run(t, p, g.HookSettings(), args)
			if err != nil {
				t.Fatal(err)
			}
			log.Merge(g.Log())
			h.check(t, log, want)
		})
	}
}

func (h *hookTrace) check(t *testing.T, log hook.Log, want []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !slices.Equal(h.steps, want) {
		t.Errorf("the gateway has heard\n%s\n\nwant\n%s", strings.Join(h.steps, "\n"), strings.Join(want, "\n"))
	}
	for _, c := range h.calls {
		at := log.Locate(c.Stack).Project
		if at.File == "" || !strings.Contains(strings.Split(readFile(t, at.File), "\n")[at.Line-1], c.String()) {
			t.Errorf("%v is not at %v; its stack is %v", c, at, c.Stack)
		}
	}
}

// TestWorkerShowsErrorsOfTools checks that the user sees why Vitest or wrangler cannot start the
// Worker.
func TestWorkerShowsErrorsOfTools(t *testing.T) {
	t.Parallel()
	const neverEnds = `fetch(process.env.WORKER_URL).catch(() => {}); setInterval(() => {}, 1000)`
	for _, c := range []struct {
		versions versions
		args     []string
	}{
		{versions: current, args: []string{"vitest", "--config=vitest.config.js", "--reporter", "github-actions"}},
		{versions: current, args: []string{"node", "-e", neverEnds}},
		{versions: oldest, args: []string{"node", "-e", neverEnds}},
	} {
		p := c.versions.app(t)
		p.file(t, "index.js", `export { default } from "./misspelled.js";`)
		_, err := p.try(t, append([]string{"GITHUB_ACTIONS=true", "hearsay", "worker", "test"}, c.args...)...)
		output := fmt.Sprint(err)
		wantText(t, "the output", output, "misspelled.js")
		if strings.Contains(output, "::error file") {
			t.Errorf("the tool's own annotation has reached the output:\n%s", output)
		}
	}
}

func TestWorkerTestWithPlaywright(t *testing.T) {
	t.Parallel()
	const file = "playwright.spec.js"
	r := current.app(t).test(t, "playwright", "test", "--timeout=0", file)
	wantStale(t, r, file, "group > stale")
	wantPassed(t, r, 2)
}
