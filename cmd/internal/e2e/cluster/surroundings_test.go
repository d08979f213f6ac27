package cluster

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
)

// These tests run the program in surroundings that its user does not think about.

// startDevProcess starts 'hearsay dev' with us-east and eu-west, and returns the URL of its page.
func startDevProcess(t *testing.T) string {
	t.Helper()
	cmd := process(t.Context(), t, "dev", "--listen=127.0.0.1:0", "--regions=2", "--nodes-per-region=1", "--output=json")
	out := sim.Must(cmd.StdoutPipe())
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test has killed it
	var started struct{ Page string }
	if err := json.NewDecoder(out).Decode(&started); err != nil {
		t.Fatal(err)
	}
	return started.Page
}

// startPartition runs a scenario on the cluster at page, and returns once its partition has begun.
func startPartition(t *testing.T, page, run string, flags ...string) (cmd *exec.Cmd, out io.ReadCloser) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "cut.yaml")
	text := `scenario: v1
name: cut
time: {warmup: 500ms, run: ` + run + `}
topology: {regions: [us-east, eu-west]}
faults: [{for: 1h, do: net.isolate, on: eu-west}, {at: 1s, for: 1s, do: net.delay, by: 10ms}]
assert: [{always: no_lost_acked_write}]
`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	args := []string{"chaos", "run", path, "--target=dev", "--admin=" + page, "--report=none"}
	cmd = process(t.Context(), t, append(args, flags...)...)
	out = sim.Must(cmd.StdoutPipe())
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	if !harness.AwaitTrue(func() bool { return strings.Contains(must(t, "chaos", "list", "--admin", page), "net.isolate") }) {
		t.Fatal("the partition has not begun")
	}
	return cmd, out
}

func TestRunSurvivesItsSurroundings(t *testing.T) {
	testenv.LongOnly(t, "runs two scenarios in real time")
	t.Parallel()
	page := startDevProcess(t)
	t.Run("a closed output leaves no fault", func(t *testing.T) {
		cmd, out := startPartition(t, page, "3s", "--verbose")
		out.Close()
		if err := cmd.Wait(); err != nil {
			t.Errorf("the run ended with %v, want it to pass", err)
		}
		rejectText(t, must(t, "chaos", "list", "--admin", page), "net.isolate")
	})
	t.Run("a suspended run is not checked", func(t *testing.T) {
		cmd, out := startPartition(t, page, "4s")
		if err := cmd.Process.Signal(syscall.SIGSTOP); err != nil {
			t.Fatal(err)
		}
		<-time.After(2500 * time.Millisecond) // the length of the stall
		if err := cmd.Process.Signal(syscall.SIGCONT); err != nil {
			t.Fatal(err)
		}
		text, _ := io.ReadAll(out)
		_ = cmd.Wait()
		if code := cmd.ProcessState.ExitCode(); code != 13 {
			t.Errorf("the exit code is %d, want 13", code)
		}
		wantText(t, string(text), "had stood still")
		rejectText(t, must(t, "chaos", "list", "--admin", page), "net.isolate")
	})
}

func TestReportIsWrittenAfterOneThatFailed(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const text = "scenario: v1\nname: x\ntime: {run: 1s}\ntopology: {regions: [fra, nyc]}\nassert: [{measure: latency}]"
	if err := os.WriteFile(filepath.Join(dir, "x.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	// A few blocks are enough for the small files of a report, but not for its result.
	for _, tt := range []struct {
		blocks, want string
		code         int
	}{{"2", "write the report", 1}, {"unlimited", "Report: ", 0}} {
		cmd := exec.CommandContext(t.Context(), "sh", "-c", `ulimit -f $1; exec "$0" sim run x.yaml --report x.html`, program(t), tt.blocks)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != tt.code {
			t.Errorf("with %s blocks, the run ended with %v, want the exit code %d", tt.blocks, err, tt.code)
		}
		wantText(t, string(out), tt.want)
	}
}

// An earlier run under sudo has left a report that the user may not replace.
func TestReportOfAnotherUser(t *testing.T) {
	t.Parallel()
	dir, err := os.MkdirTemp("", "") // the parents of t.TempDir are private
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	const text = "scenario: v1\nname: x\ntime: {run: 1s}\ntopology: {regions: [fra, nyc]}\nassert: [{expect: latency, le: 1ns}]"
	prepare := exec.CommandContext(t.Context(), "sh", "-ec",
		`printf %s "$1" >x.yaml; cp "$0" hearsay; mkdir -p out/x-data; chmod -R a+rX .; chmod a-w out/x-data`, program(t), text)
	prepare.Dir = dir
	if out, err := prepare.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for _, tt := range []struct {
		flags []string
		code  int
		want  string
	}{
		{code: 12, want: "warning: there will be no report: out/x-data is not writable"},
		{flags: []string{"--report", "out/x.html"}, code: 2, want: "--report: out/x-data is not writable"},
	} {
		cmd := exec.CommandContext(t.Context(), "./hearsay", append([]string{"sim", "run", "x.yaml"}, tt.flags...)...)
		cmd.Dir = dir
		cmd.Env = []string{}   // other tests switch reports off
		if os.Geteuid() == 0 { // root may write anywhere
			const nobody = 65534
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		}
		out, err := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != tt.code {
			t.Errorf("with %q, the exit code is %d (%v), want %d", tt.flags, code, err, tt.code)
		}
		first, _, _ := strings.Cut(string(out), "\n")
		wantText(t, first, tt.want)
	}
}

func TestOnlyTLSGoesThroughAProxy(t *testing.T) {
	t.Parallel()
	for scheme, want := range map[string]bool{"http": false, "https": true} {
		asked := make(chan struct{}, 1)
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			select {
			case asked <- struct{}{}:
			default:
			}
			w.WriteHeader(http.StatusServiceUnavailable)
		}))
		// Go never sends a request for a loopback address to a proxy, but does not count this one.
		target := strings.Replace(harness.ReservedAddr(t), "127.0.0.1", "0.0.0.0", 1)
		cmd := process(t.Context(), t, "cluster", "status", "--admin", scheme+"://"+target)
		cmd.Env = append(cmd.Env, "HTTP_PROXY="+proxy.URL, "HTTPS_PROXY="+proxy.URL, "NO_PROXY=", "no_proxy=")
		out, _ := cmd.CombinedOutput() // there is no node
		proxy.Close()
		if got := len(asked) > 0; got != want {
			t.Errorf("%s: the proxy was asked = %t, want %t: %s", scheme, got, want, out)
		}
	}
}
