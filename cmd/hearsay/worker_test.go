package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"hearsay/cmd/hearsay/worker"
	"hearsay/cmd/hearsay/worker/suite"
)

// A devWorker is a running 'hearsay worker dev'.
type devWorker struct {
	workerEndpoints
	log string // a file
}

func startWorkerDev(t *testing.T, dir string, flags ...string) devWorker {
	t.Helper()
	w := devWorker{log: filepath.Join(t.TempDir(), "log")}
	log, err := os.Create(w.log)
	if err != nil {
		t.Fatal(err)
	}
	result, stdout := io.Pipe()
	code := make(chan int, 1)
	go func() {
		defer stdout.Close()
		defer log.Close()
		code <- run(t.Context(), append([]string{"worker", "dev", "-c", dir, "--port=0", "--listen=127.0.0.1:0", "-o=json"}, flags...), nil, stdout, log)
	}()
	t.Cleanup(func() {
		if code := <-code; code != exitOK || t.Failed() {
			t.Errorf("worker dev ended with %d, after:\n%s", code, textOf(t, w.log))
		}
	})
	line, _ := bufio.NewReader(result).ReadBytes('\n')
	if err := json.Unmarshal(line, &w.workerEndpoints); err != nil {
		t.Fatal(err)
	}
	return w
}

// expect checks the start of an answer.
func (w devWorker) expect(t *testing.T, region int, path, want string) {
	t.Helper()
	resp, err := http.Get(w.Regions[region].URL + path)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if body, err := io.ReadAll(resp.Body); err != nil || !strings.HasPrefix(string(body), want) {
		t.Errorf("%s in region %d: %q, %v; want %q", path, region, body, err, want)
	}
}

func (w devWorker) awaitLog(t *testing.T, pattern string) {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), patience)
	defer stop()
	if err := await(ctx, func() error {
		if !regexp.MustCompile(pattern).MatchString(textOf(t, w.log)) {
			return fmt.Errorf("the log lacks %s", pattern)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

func textOf(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func bashIn(t *testing.T, dir, script string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", script)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

func TestWorkerDev(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/worker")); err != nil {
		t.Fatal(err)
	}
	w := startWorkerDev(t, dir, "--regions=2")
	for _, step := range []struct {
		region     int
		path, want string
	}{
		{0, "/var", "\"grüß\" \\ <dich>\n"},
		{0, "/node", "a/b"},
		{0, "/page", "a page"},
		{0, "/asset", "a page"},
		{1, "/city", "Dublin"},
		{1, "/url?a;b", w.Regions[1].URL + "/url?a;b"},
		{0, "/count", "1"}, {0, "/count", "2"}, {1, "/count", "1"},
		{0, "/cache", "false"}, {0, "/cache", "true"}, {1, "/cache", "false"},
		{0, "/refused", "KV PUT failed: 400 Invalid expiration_ttl"},
		{1, "/get", "null"},
		{0, "/cdn-cgi/handler/scheduled?cron=daily", "ok"},
		{1, "/get", "null"},
		{1, worker.SettlePath, ""},
		{1, "/get", "daily"},
		{1, "/log", "undefined"},
		{1, "/throw", ""},
	} {
		w.expect(t, step.region, step.path, step.want)
	}
	for range 10 {
		resp, err := http.Post(w.Regions[0].URL+"/version", "", strings.NewReader(strings.Repeat("x", 5<<20)))
		if err != nil || resp.StatusCode != http.StatusOK {
			t.Fatalf("a body that the Worker ignores: %v, %v", resp, err)
		}
		resp.Body.Close()
	}
	w.awaitLog(t, `env.DB is undefined`)
	w.awaitLog(t, `\[eu-west\] +lines`)
	w.awaitLog(t, `\[eu-west\] +Uncaught Error: on purpose`)
	w.awaitLog(t, `\[eu-west\] +at .*worker.ts:6:`)

	save := func(file, text string) { bashIn(t, dir, fmt.Sprintf("echo %q >new; mv new %s", text, file)) }
	save("version.txt", "second")
	w.awaitLog(t, `Reloaded`)
	save("worker.ts", "export }")
	w.awaitLog(t, `Not reloaded: the Worker does not build`)
	save("worker.ts", "throw new Error('at the start'); export default {}")
	w.awaitLog(t, `(?s)at the start.*Not reloaded: workerd could not start`)
	w.expect(t, 1, "/version", "second")
	save("worker.ts", "addEventListener('fetch', (e) => e.respondWith(KV.get('/a b+%').then((v) => new Response(v))))")
	w.awaitLog(t, `(?s)Reloaded.*Reloaded`)
	w.expect(t, 1, "/any", "daily")
}

func TestWorkerSettlesANamespaceWithItsOwnProfile(t *testing.T) {
	w := startWorkerDev(t, "testdata/worker", "--regions=2", "--profile=fast")
	w.expect(t, 0, "/cdn-cgi/handler/scheduled?cron=old", "ok")
	must(t, "kv", "namespace", "profile", w.Namespaces["KV"], "--set", "workers-kv", "--api", w.Page)
	w.expect(t, 0, worker.SettlePath, "")
	w.expect(t, 1, "/get", "old")
	w.expect(t, 0, "/cdn-cgi/handler/scheduled?cron=new", "ok")
	w.expect(t, 0, worker.SettlePath, "")
	w.expect(t, 1, "/get", "new")
}

func TestSettleNamesTheNodeThatLacksWrites(t *testing.T) {
	c := startDev(t, 2, 1)
	c.isolate("eu-west")
	must(t, "kv", "namespace", "create", "notes", "--api", c.nodesOf("us-east")[0].APIAddr())
	ctx, stop := context.WithCancel(t.Context())
	stop()
	if err := c.settle(ctx); err == nil || !strings.Contains(err.Error(), "eu-west-1 lacks writes of us-east-1") {
		t.Errorf("settle during a cut: %v", err)
	}
}

func TestReloadLetsRequestsFinish(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/worker")); err != nil {
		t.Fatal(err)
	}
	w := startWorkerDev(t, dir, "--regions=1")
	body, upload := io.Pipe()
	defer upload.Close()
	status := make(chan string, 1)
	go func() {
		resp, err := http.Post(w.Regions[0].URL+"/upload", "", body)
		if err != nil {
			status <- err.Error()
			return
		}
		resp.Body.Close()
		status <- resp.Status
	}()
	fmt.Fprint(upload, "begun")
	w.awaitLog(t, `uploading`)
	bashIn(t, dir, "echo second >new; mv new version.txt")
	w.awaitLog(t, `Reloaded`)
	upload.Close()
	if got := <-status; got != "200 OK" {
		t.Errorf("the request in flight got %s", got)
	}
}

func TestEnvCompletes(t *testing.T) {
	dir := t.TempDir()
	bashIn(t, dir, `echo '{"env": {"staging": {}, "live": {}}}' >wrangler.json`)
	if out := must(t, "__complete", "worker", "dev", "-c", dir, "--env", ""); !strings.HasPrefix(out, "live\nstaging\n:4") {
		t.Errorf("--env completes with %q", out)
	}
}

func TestWorkerTestNeedsRequests(t *testing.T) {
	r := hearsay(t, "worker", "test", "-c", "testdata/worker", "--regions=1", "true")
	if r.code != exitFailed || !strings.Contains(r.stderr, "WORKER_URL") {
		t.Errorf("tests that ignore the Worker: %+v", r)
	}
}

// TestWorkerTestIsInconclusive runs a test command that succeeds under every profile, but proves nothing
// under workers-kv.
func TestWorkerTestIsInconclusive(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"wrangler.jsonc": `{"name":"w","main":"worker.js","compatibility_date":"2025-01-01","kv_namespaces":[{"binding":"KV","id":"kv"}]}`,
		"worker.js": `export default { async fetch(request, env) {
			for (let i = 0; i < Number(new URL(request.url).pathname.slice(1)); i++) {
				await env.KV.put("k" + i, "x".repeat(65536));
				await env.KV.get("k" + i, { cacheTtl: 86400 });
			}
			return new Response("done");
		} }`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for want, command := range map[string]string{"sent no request": "true", "32 MiB of old values": "curl -fsS $WORKER_URL/512"} {
		script := `if [ $WORKER_PROFILE = fast ]; then curl -fsS $WORKER_URL/0; else ` + command + `; fi`
		r := hearsay(t, "worker", "test", "-c", dir, "--regions=1", "--profile=workers-kv", "sh", "-c", script)
		if r.code != exitFailed || strings.Contains(r.stdout, "pass") || !strings.Contains(r.stderr, "workers-kv is inconclusive") || !strings.Contains(r.stderr, want) {
			t.Errorf("worker test with %q = %+v, want it to be inconclusive and to say %q", command, r, want)
		}
	}
}

// The tests have their own process group, so a closed terminal does not reach them.
func TestWorkerTestEndsAtHangup(t *testing.T) {
	ctx, stop := signal.NotifyContext(t.Context(), syscall.SIGHUP) // or the child would inherit a nohup
	defer stop()
	out, err := process(ctx, t, "worker", "test", "-c", "testdata/worker", "--regions=1", "sh", "-c", "kill -HUP $PPID; exec sleep 120").CombinedOutput()
	if !strings.Contains(string(out), "the tests were interrupted") {
		t.Errorf("worker test: %v\n%swant it to end the tests", err, out)
	}
}

// TestWorkerExamples checks the table of deploy/examples, and the README's section with the same packages.
func TestWorkerExamples(t *testing.T) {
	dir := t.TempDir()
	bashIn(t, ".", fmt.Sprintf("cp -R ../../deploy/examples/. %q", dir))
	bashIn(t, dir, "npm ci --ignore-scripts --prefer-offline")
	t.Run("README", func(t *testing.T) { testWorkerReadme(t, dir) })

	rows := regexp.MustCompile(`(?m)^\| \[(.+)\]\S+ \| (.+) \| (.+) \|$`).FindAllStringSubmatch(textOf(t, dir+"/README.md"), -1)
	if configs, _ := filepath.Glob("../../deploy/examples/*/wrangler.jsonc"); len(rows) != len(configs) || rows == nil {
		t.Fatalf("the table has %d rows for %d examples", len(rows), len(configs))
	}
	for _, row := range rows {
		example, breaks, under := filepath.Join(dir, row[1]), row[2], row[3]
		t.Run(row[1], func(t *testing.T) {
			t.Parallel()
			r := hearsay(t, "worker", "test", "-c", example, "-v", "-o=json", "--", "node", example+"/worker.test.js")
			var report suite.Report
			if err := json.Unmarshal([]byte(r.stdout), &report); err != nil || len(report.Runs) != 3 || (r.code == exitOK) != (under == "none") {
				t.Fatalf("%+v", r)
			}
			for _, run := range report.Runs {
				ok := run.Passed
				if strings.Contains(under, run.Profile) {
					ok = slices.Equal(run.Failures, []string{breaks}) &&
						slices.ContainsFunc(run.Anomalies, func(a worker.Anomaly) bool { return slices.Contains(a.Tests, breaks) })
				}
				if !ok {
					t.Errorf("the run under %s differs from the table:\n%v\n%s", run.Profile, report, r.stderr)
				}
			}
		})
	}
}

// testWorkerReadme runs the section's commands in a new folder below installed.
func testWorkerReadme(t *testing.T, installed string) {
	_, section, _ := strings.Cut(textOf(t, "../../README.md"), "\n## Test your Worker\n")
	blocks := regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(section, 4)
	if len(blocks) < 4 {
		t.Fatal("the README's section lacks its four blocks")
	}
	create, curls, test, shown := blocks[0][1], blocks[1][1], blocks[2][1], blocks[3][1]
	bashIn(t, installed, "mkdir empty")
	t.Chdir(filepath.Join(installed, "empty"))
	const printArgs = `npm() { :; }; hearsay() { echo "$@"; }; `
	if args := bashIn(t, ".", printArgs+create); args != "worker dev\n" {
		t.Fatalf("the README runs hearsay %s", args)
	}
	w := startWorkerDev(t, ".")
	got := bashIn(t, ".", strings.NewReplacer("curl ", "curl -sS ", "127.0.0.1:8787", w.Regions[0].URL, "127.0.0.1:8789", w.Regions[2].URL,
		"sleep 1", "curl -sS "+w.Regions[0].URL+worker.SettlePath, // a busy machine may need longer
		"sleep 5", "sleep 1").Replace(curls))
	if want := regexp.MustCompile(`curl.*# |sleep.*\n`).ReplaceAllString(curls, ""); got != want {
		t.Errorf("the requests print\n%swant\n%s", got, want)
	}
	r := hearsay(t, strings.Fields(bashIn(t, ".", printArgs+test))...)
	if !strings.Contains(number.ReplaceAllString(r.stdout, "0"), number.ReplaceAllString(shown, "0")) {
		t.Errorf("worker test prints\n%s%swant\n%s", r.stdout, r.stderr, shown)
	}
}
