package trace_test

import (
	"strings"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/engine/trace"
	"hearsay/sim/invariant"
)

var cfg = sim.Config{Seed: 2, Nodes: 3, Regions: 1, For: 2 * time.Second, Faults: []sim.Fault{{ID: 1, Spec: fault.ProcPause{}, At: time.Second, For: 100 * time.Millisecond, On: []int{1}}}}

func lines(t *testing.T, about ...string) []string {
	t.Helper()
	tracer, err := trace.New(cfg, about...)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	cfg := cfg
	var hooks sim.Hooks
	hooks.Trace = func(s sim.Step) {
		if line, asked := tracer.Line(s); asked {
			all = append(all, line.String())
		}
	}
	engine.New(cfg, invariant.All(), hooks).Run()
	return all
}

func TestTracer(t *testing.T) {
	all := lines(t)
	node := lines(t, "node:us-east-2")
	key := lines(t, "key:k1")
	if len(key) == 0 || len(node) <= len(key) || len(all) <= len(node) {
		t.Errorf("%d lines for a key, %d for a node, %d in total", len(key), len(node), len(all))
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
	for _, about := range []string{"node:nobody", "k1", "key:"} {
		if _, err := trace.New(cfg, about); err == nil {
			t.Errorf("no error for %q", about)
		}
	}
}

// A selected node has the lines of its faults, but not of others.
func TestTracerTellsFaults(t *testing.T) {
	cfg := cfg
	cfg.Faults = []sim.Fault{{ID: 1, Spec: fault.ProcPause{}, At: time.Second, For: time.Millisecond, On: []int{1}}, {ID: 2, Spec: fault.ProcPause{}, At: time.Second, For: time.Millisecond, On: []int{2}}}
	names := cfg.NodeIDs()
	tracer, err := trace.New(cfg, "node:"+names[1])
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	var hooks sim.Hooks
	hooks.Trace = func(s sim.Step) {
		if line, asked := tracer.Line(s); asked && strings.Contains(line.What, "fault ") {
			got = append(got, line.What)
		}
	}
	engine.New(cfg, invariant.All(), hooks).Run()
	if len(got) != 2 || !strings.HasSuffix(got[0], "fault begins: 1s proc.pause on "+names[1]+" for 1ms") || !strings.Contains(got[1], "fault ends") {
		t.Errorf("fault lines\n%s\nwant the start and the end of the fault of %s", strings.Join(got, "\n"), names[1])
	}
}
