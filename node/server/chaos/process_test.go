package chaos_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"go.uber.org/zap"

	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/server/chaos"
	"hearsay/node/wan"
)

// asParent in the environment makes the test binary the parent of a node with this data directory.
const asParent = "CHAOS_TEST_PARENT"

func TestMain(m *testing.M) {
	if c := chaos.InChild(); c != nil {
		runNode(c, os.Args[1])
	}
	if dir := os.Getenv(asParent); dir != "" {
		fmt.Println(start(dir).url)
		select {}
	}
	os.Exit(m.Run())
}

// runNode stands in for a node, until it gets SIGTERM. It serves these paths:
//
//	/faults  responds with the number of active faults
//	/data    responds whether the data existed, and then creates it
//	/exit    exits with the code in the query
func runNode(c *chaos.Child, dir string) {
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	var faults atomic.Int64
	l, err := c.ListenAdmin()
	if err == nil {
		err = c.Follow(func(all []fault.Fault) { faults.Store(int64(len(all))) })
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(9) // no test expects this code
	}
	http.HandleFunc("/faults", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, faults.Load()) })
	http.HandleFunc("/data", func(w http.ResponseWriter, _ *http.Request) {
		_, err := os.Stat(filepath.Join(dir, "store"))
		fmt.Fprint(w, err == nil)
		_ = os.MkdirAll(filepath.Join(dir, "store"), 0o700)
	})
	http.HandleFunc("/exit", func(_ http.ResponseWriter, r *http.Request) {
		code, _ := strconv.Atoi(r.URL.Query().Get("code"))
		os.Exit(code)
	})
	go func() { _ = http.Serve(l, nil) }() // until the process ends
	<-stop
	os.Exit(0)
}

// A parent runs a Process.
type parent struct {
	url  string
	stop context.CancelFunc
	done chan result
}

// A result is what Process.Run has returned.
type result struct {
	exit int
	err  error
}

func start(dir string) *parent {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	p := &parent{url: "http://" + l.Addr().String(), stop: stop, done: make(chan result, 1)}
	process := chaos.Process{
		Node:  wan.Node{Region: "eu", Name: "a"},
		Dir:   dir,
		Args:  []string{dir},
		Admin: l.Addr().String(),
		Log:   zap.NewNop(),
	}
	go func() {
		exit, err := process.Run(ctx, func(h http.Handler) (io.Closer, error) {
			s := &http.Server{Handler: h}
			go func() { _ = s.Serve(l) }() // until Close
			return s, nil
		})
		p.done <- result{exit: exit, err: err}
	}()
	return p
}

// run starts a parent that stops with the test, and waits until its node responds.
func run(t *testing.T) *parent {
	p := start(filepath.Join(t.TempDir(), "data"))
	t.Cleanup(p.stop)
	p.await(t, "/faults", "0")
	return p
}

// await waits until the node responds with want, or the parent reports that the node is in that
// state.
func (p *parent) await(t *testing.T, path, want string) {
	t.Helper()
	got := ""
	for end := time.Now().Add(2 * time.Minute); time.Now().Before(end); {
		if r, err := http.Get(p.url + path); err == nil {
			body, _ := io.ReadAll(r.Body)
			r.Body.Close()
			if got = string(body); got == want || strings.Contains(got, "the node is "+want) {
				return
			}
		}
		<-time.After(10 * time.Millisecond)
	}
	t.Fatalf("GET %s = %s, want %s", path, got, want)
}

func (p *parent) begin(t *testing.T, id string, spec fault.Spec, d time.Duration) {
	t.Helper()
	body, err := json.Marshal(fault.Fault{ID: id, Spec: spec, On: []string{"eu"}, For: d})
	if err != nil {
		t.Fatal(err)
	}
	r, err := http.Post(p.url+client.FaultsPath, "", bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Body.Close()
	if r.StatusCode != http.StatusOK {
		t.Fatalf("begin %s: %s", fault.Describe(spec), r.Status)
	}
}

func (p *parent) heal(t *testing.T, id string) {
	t.Helper()
	r, err := http.NewRequest(http.MethodDelete, p.url+client.FaultsPath+"?id="+url.QueryEscape(id), nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
}

// exitNode makes the node exit with the given code. The request fails, because the node does not
// respond.
func (p *parent) exitNode(code int) {
	// Unlike a GET, a POST is never repeated, so it cannot reach the next child too.
	_, _ = http.Post(fmt.Sprint(p.url, "/exit?code=", code), "", nil)
}

func (p *parent) wantExit(t *testing.T, want int) {
	t.Helper()
	select {
	case got := <-p.done:
		if got != (result{exit: want}) {
			t.Errorf("Run = %d, %v, want %d", got.exit, got.err, want)
		}
	case <-time.After(time.Minute):
		t.Fatalf("Run does not return, want %d", want)
	}
}

// Each of several overlapping faults keeps its effect until it ends.
func TestProcessFaultsOverlap(t *testing.T) {
	p := run(t)
	p.begin(t, "pause", fault.ProcPause{}, time.Hour)
	p.await(t, "/", "paused by a fault")
	p.begin(t, "kill", fault.ProcCrash{}, time.Hour)
	p.begin(t, "kill again", fault.ProcCrash{}, time.Hour)
	p.await(t, "/", "down by a fault")
	p.heal(t, "kill")
	p.await(t, "/", "down by a fault")
	p.heal(t, "kill again")
	p.await(t, "/", "paused by a fault") // from its start
	p.heal(t, "pause")
	p.await(t, "/faults", "0")
}

// A wipe takes effect even if it begins while the node is down, or ends at once.
func TestProcessWipe(t *testing.T) {
	p := run(t)
	p.begin(t, "early", fault.ProcWipe{}, time.Nanosecond) // before there are data
	p.await(t, "/data", "false")
	p.await(t, "/data", "true")
	p.begin(t, "kill", fault.ProcCrash{}, time.Hour)
	p.begin(t, "wipe", fault.ProcWipe{}, time.Nanosecond)
	p.heal(t, "kill")
	p.await(t, "/data", "false")
	p.await(t, "/data", "true")
	p.begin(t, "kill", fault.ProcCrash{}, time.Nanosecond)
	p.await(t, "/data", "true")
}

func TestProcessEndsByItself(t *testing.T) {
	for _, code := range []int{0, 1} {
		p := run(t)
		p.begin(t, "sync", fault.DiskFsyncFail{}, time.Hour) // this is not why it ends
		p.await(t, "/faults", "1")
		p.exitNode(code)
		p.wantExit(t, code)
	}
}

func TestProcessStartsAgainAfterFailedSync(t *testing.T) {
	p := run(t)
	p.begin(t, "sync", fault.DiskFsyncFail{}, time.Hour)
	p.exitNode(chaos.ExitSyncFailed)
	p.await(t, "/", "down by a fault")
	p.heal(t, "sync")
	p.await(t, "/faults", "0")
	p.exitNode(chaos.ExitSyncFailed) // the fault ended meanwhile
	p.await(t, "/faults", "0")
}

func TestProcessStartsAgainAfterLeave(t *testing.T) {
	p := run(t)
	p.begin(t, "leave", fault.MemberLeave{}, time.Hour)
	p.exitNode(0)
	p.await(t, "/", "down by a fault")
	p.heal(t, "leave")
	p.await(t, "/faults", "0")
	p.begin(t, "leave", fault.MemberLeave{}, time.Hour)
	p.heal(t, "leave")
	p.exitNode(0) // the drain outlasts the fault
	p.await(t, "/faults", "0")
	p.exitNode(0) // an operator's drain
	p.wantExit(t, 0)
}

func TestProcessStops(t *testing.T) {
	for _, do := range []fault.Spec{fault.ProcPause{}, fault.ProcCrash{}, fault.ProcWipe{}, fault.DiskFull{}} {
		p := run(t)
		p.begin(t, "f", do, time.Hour)
		p.stop()
		p.wantExit(t, 0)
	}
}

// The longest list of faults is more than a pipe holds. A node that is paused meanwhile gets the
// last list.
func TestProcessGetsManyFaults(t *testing.T) {
	p := run(t)
	p.begin(t, "pause", fault.ProcPause{}, time.Hour)
	for i := range chaos.MaxFaults - 1 {
		p.begin(t, fmt.Sprint(strings.Repeat("x", 60), i), fault.DiskFull{}, time.Hour)
	}
	p.heal(t, "pause")
	p.await(t, "/faults", fmt.Sprint(chaos.MaxFaults-1))
}

// A node ends with its parent, even if it is paused.
func TestProcessEndsWithParent(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), asParent+"="+t.TempDir())
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p := &parent{}
	if _, err := fmt.Fscan(out, &p.url); err != nil {
		t.Fatal(err)
	}
	p.await(t, "/faults", "0")
	p.begin(t, "pause", fault.ProcPause{}, time.Hour)
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadAll(out); err != nil { // both processes have the pipe
		t.Error(err)
	}
	_ = cmd.Wait()
}
