package main

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/sim/scenario"
	"hearsay/sim/strategy"
)

// faulty is a strategy that makes a mistake when it hears a write.
type faulty struct {
	strategy.Silent
	mistake func()
}

func (f faulty) Heard(strategy.Push) { f.mistake() }

// init registers the faulty strategies. The one named global depends on state that outlives a run,
// so it is not deterministic.
func init() {
	var calls atomic.Int64
	for name, mistake := range map[string]func(*strategy.Node){
		"panicking": func(*strategy.Node) { panic("a bug") },
		"exiting":   func(*strategy.Node) { runtime.Goexit() },
		"global":    func(n *strategy.Node) { n.After(time.Duration(calls.Add(1)), func() {}) },
	} {
		strategy.Register(name, func(n *strategy.Node) strategy.Strategy { return faulty{mistake: func() { mistake(n) }} })
	}
}

func TestFaultyStrategy(t *testing.T) {
	for name, code := range map[string]scenario.Code{"panicking": scenario.Crashed, "global": scenario.Nondeterministic} {
		inNewDirectory(t, swept+"store: {strategy: "+name+"}\n")
		writeFile(t, "shards.txt", asLogs(t, 2, "sim", "run", "my.yaml"))
		for _, command := range []string{"sim run my.yaml", "sim merge shards.txt", "sim explore my.yaml --runs 1"} {
			t.Run(name+"/"+command, func(t *testing.T) {
				r := hearsay(t, strings.Fields(command)...)
				r.checkCode(t, int(code))
				checkContains(t, r.stdout+r.stderr, `strategy "`+name+`"`, "replay")
			})
		}
	}
}

// A strategy that ends its goroutine makes the command exit, so the test runs itself again as a
// child process.
func TestStrategyThatEndsTheProcess(t *testing.T) {
	if os.Getenv("STRATEGY_TEST_CHILD") != "" {
		os.Args = strings.Fields("hearsay sim run --seed 7 --strategy exiting")
		main()
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	child := exec.CommandContext(t.Context(), self, "-test.run=^"+t.Name()+"$", "-test.timeout=1m")
	child.Env = append(os.Environ(), "STRATEGY_TEST_CHILD=1")
	out, err := child.CombinedOutput()
	if child.ProcessState.ExitCode() != int(scenario.Crashed) {
		t.Errorf("the child ends with %v, want exit code %d", err, scenario.Crashed)
	}
	checkContains(t, string(out), `strategy "exiting" exits`, "--seed 7", "faulty.Heard")
}
