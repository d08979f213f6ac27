package trace_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/engine/trace"
	"hearsay/sim/invariant"
)

// pause returns a fault that pauses a machine after one second.
func pause(id uint64, machine int, span time.Duration) sim.Fault {
	return sim.Fault{ID: id, Spec: fault.ProcPause{}, At: time.Second, For: span, On: []int{machine}}
}

func shortRun(faults ...sim.Fault) sim.Config {
	return sim.Config{Seed: 2, Nodes: 3, Regions: 1, For: 2 * time.Second, Faults: faults}
}

// lines runs cfg, and returns the lines that the filters select.
func lines(t *testing.T, cfg sim.Config, filters ...string) []string {
	t.Helper()
	tracer, err := trace.New(cfg, filters...)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	var hooks sim.Hooks
	hooks.Trace = func(s sim.Step) {
		if line, selected := tracer.Line(s); selected {
			all = append(all, line.String())
		}
	}
	engine.New(cfg, invariant.All(), hooks).Run()
	return all
}

func TestTracer(t *testing.T) {
	cfg := shortRun(pause(1, 1, 100*time.Millisecond))
	all := lines(t, cfg)
	node := lines(t, cfg, "node:us-east-2")
	key := lines(t, cfg, "key:k1")
	if len(key) == 0 || len(node) <= len(key) || len(all) <= len(node) {
		t.Errorf("%d lines for a key, %d for a node, %d in total, want ascending numbers above 0", len(key), len(node), len(all))
	}
	for _, line := range node {
		if !strings.Contains(line, "us-east-2") {
			t.Errorf("line of another node: %s", line)
		}
	}
	for _, line := range all {
		if strings.Count(line, "{") != strings.Count(line, "}") {
			t.Errorf("unbalanced braces: %s", line)
		}
	}
	text := strings.Join(key, "\n")
	for _, want := range []string{"write_accepted", "sent to", "arrived from", "read: k1"} {
		if !strings.Contains(text, want) {
			t.Errorf("no line for key k1 has %q", want)
		}
	}
	for _, filter := range []string{"node:nobody", "k1", "key:"} {
		if _, err := trace.New(cfg, filter); err == nil {
			t.Errorf("no error for %q", filter)
		}
	}
}

// A selected node has the lines of its faults, but not of others.
func TestTracerTellsFaults(t *testing.T) {
	cfg := shortRun(pause(1, 1, time.Millisecond), pause(2, 2, time.Millisecond))
	name := cfg.NodeIDs()[1]
	got := slices.DeleteFunc(lines(t, cfg, "node:"+name), func(line string) bool { return !strings.Contains(line, "fault ") })
	begins := "fault begins: 1s proc.pause on " + name + " for 1ms"
	if len(got) != 2 || !strings.HasSuffix(got[0], begins) || !strings.Contains(got[1], "fault ends") {
		t.Errorf("fault lines\n%s\nwant the start and the end of the fault of %s", strings.Join(got, "\n"), name)
	}
}
