package engine_test

import (
	"fmt"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/invariant"
	"hearsay/store"
)

// A nudge moves a wall clock permanently. A step and a drift move it only until the fault ends.
func TestClockFaults(t *testing.T) {
	const from, until = 2 * time.Second, 6 * time.Second
	for _, tt := range []struct {
		spec                fault.Spec
		halfway, afterwards time.Duration
	}{
		{fault.ClockNudge{By: 50 * time.Millisecond}, 50 * time.Millisecond, 50 * time.Millisecond},
		{fault.ClockStep{By: -3 * time.Second}, -3 * time.Second, 0},
		{fault.ClockDrift{Rate: 8000}, 16 * time.Millisecond, 0},
	} {
		t.Run(tt.spec.Kind().Name, func(t *testing.T) {
			cfg := sim.Config{Seed: 2, Nodes: 3, For: 8 * time.Second, Faults: []sim.Fault{}}
			times := []time.Duration{from - time.Second, (from + until) / 2, until + time.Second}
			baseline := clockErrors(cfg, times...)
			cfg.Faults = []sim.Fault{{ID: 1, Spec: tt.spec, At: from, For: until - from, On: []int{1}}}
			for i, ahead := range clockErrors(cfg, times...) {
				want := []time.Duration{0, tt.halfway, tt.afterwards}[i]
				if got := ahead[1] - baseline[i][1]; (got - want).Abs() > time.Millisecond {
					t.Errorf("at %v the clock is %v further ahead than without the fault, want %v", times[i], got, want)
				}
				if (ahead[0] - baseline[i][0]).Abs() > time.Millisecond {
					t.Errorf("at %v the clock of another machine is off by %v, want %v", times[i], ahead[0], baseline[i][0])
				}
			}
		})
	}
}

// clockErrors returns how far ahead all clocks are at some moments of a run.
func clockErrors(cfg sim.Config, at ...time.Duration) (samples [][]time.Duration) {
	w := engine.New(cfg, invariant.All(), sim.Hooks{})
	for w.Step() && len(at) > 0 {
		if w.Now() >= at[0] {
			samples = append(samples, w.ClockErrors())
			at = at[1:]
		}
	}
	return samples
}

// countStepsAndEvents runs cfg. It returns how many steps machine 1 takes, and how often the node
// of machine 0 reports an event, before, during and after the only fault.
func countStepsAndEvents(t *testing.T, cfg sim.Config, event string) (steps, events [3]int) {
	t.Helper()
	f := cfg.Faults[0]
	var hooks sim.Hooks
	hooks.Trace = func(s sim.Step) {
		part := 0
		if s.At >= f.At+f.For {
			part = 2
		} else if s.At >= f.At {
			part = 1
		}
		switch {
		case s.Kind == sim.Synced && s.Machine == 1:
			steps[part]++
		case s.Kind == sim.NodeEvent && s.Machine == 0 && s.Detail == event:
			events[part]++
		}
	}
	runPassingWith(t, cfg, hooks)
	return steps, events
}

// A paused machine takes no steps, and continues after the pause.
func TestPause(t *testing.T) {
	steps, _ := countStepsAndEvents(t, sim.Config{Seed: 1, Nodes: 3, For: 9 * time.Second, Faults: []sim.Fault{
		{ID: 1, Spec: fault.ProcPause{}, At: 3 * time.Second, For: 3 * time.Second, On: []int{1}},
	}}, "")
	if steps[0] == 0 || steps[1] > 1 || steps[2] == 0 {
		t.Errorf("the machine took %d steps before, %d during and %d after its pause, want some, at most 1 and some",
			steps[0], steps[1], steps[2])
	}
}

// A node that wrongly suspects a peer reports it as down until the fault ends, while that peer keeps running.
func TestFalseSuspicion(t *testing.T) {
	cfg := sim.Config{Seed: 1, Nodes: 3, For: 9 * time.Second, Faults: []sim.Fault{
		{ID: 1, Spec: fault.MemberSuspect{}, At: 3 * time.Second, For: 3 * time.Second, On: []int{1}, By: []int{0}},
	}}
	steps, down := countStepsAndEvents(t, cfg, "peer_down")
	_, up := countStepsAndEvents(t, cfg, "peer_up")
	if got, want := fmt.Sprint(down, up[1:]), "[0 1 0] [0 1]"; got != want {
		t.Errorf("the counts of peer_down and peer_up in each phase are %s, want %s", got, want)
	}
	if steps[1] == 0 {
		t.Error("the suspected machine took no step during the fault")
	}
}

// Leases expire by the monotonic clock, which stands still while a machine is suspended. After the machine wakes
// up, its node must nevertheless not claim the consistency `region` under the old lease.
func TestSuspend(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates many writes under several seeds")
	}
	const nodes = 3
	for seed := range uint64(3) {
		var faults []sim.Fault
		for i := range 6 {
			at := time.Duration(4+3*i) * time.Second
			faults = append(faults, sim.Fault{ID: uint64(i), Spec: fault.ProcSuspend{}, At: at, For: 2 * time.Second, On: []int{i % nodes}})
		}
		runPassing(t, sim.Config{Seed: seed, Nodes: nodes, Regions: 1, For: 24 * time.Second, Pace: 20 * time.Millisecond, Faults: faults})
	}
}

// A corrupted message is rejected, and its content is sent again.
func TestCorruptedMessages(t *testing.T) {
	r := runPassing(t, sim.Config{Seed: 1, Nodes: 4, For: 10 * time.Second, Faults: []sim.Fault{
		{ID: 1, Spec: fault.NetCorrupt{Probability: 0.1}, At: time.Second, For: 8 * time.Second},
	}})
	if s := &r.Stats; s.Corrupted < s.Sent/20 || s.Corrupted > s.Sent/5 {
		t.Errorf("%d of %d messages were corrupted, want about a tenth", s.Corrupted, s.Sent)
	}
}

// A machine whose process crawls, or whose disk stalls, loses its region lease. The region goes on
// without it.
func TestGrayFailures(t *testing.T) {
	for _, spec := range []fault.Spec{fault.ProcSlow{By: 200 * time.Millisecond}, fault.DiskStall{}} {
		t.Run(spec.Kind().Name, func(t *testing.T) {
			cfg := threeGrantors(spec)
			var late time.Duration // the longest time between two replies of the machine
			last := cfg.Faults[0].At
			var hooks sim.Hooks
			hooks.Trace = func(s sim.Step) {
				if s.Kind == sim.Replied && s.Machine == 1 && s.At < cfg.For {
					late = max(late, s.At-last)
					last = s.At
				}
			}
			r := runPassingWith(t, cfg, hooks)
			if late < 400*time.Millisecond {
				t.Errorf("the longest time between two replies of the faulty node is %v, want at least 400ms", late)
			}
			checkMostWritesAreRegional(t, &r.Stats)
		})
	}
}

// A machine that joins later takes no step before that, and has all writes in the end.
func TestJoin(t *testing.T) {
	cfg := sim.Config{Seed: 1, Nodes: 5, Regions: 2, For: 12 * time.Second, Faults: []sim.Fault{
		{ID: 1, Spec: fault.MemberJoin{}, For: 8 * time.Second, On: []int{0, 3}},
	}}
	first := map[int]time.Duration{}
	var hooks sim.Hooks
	hooks.Trace = func(s sim.Step) {
		if _, seen := first[s.Machine]; s.Kind == sim.Synced && !seen {
			first[s.Machine] = s.At
		}
	}
	runPassingWith(t, cfg, hooks)
	for machine := range cfg.Nodes {
		if late := first[machine] >= 8*time.Second; late != (machine == 0 || machine == 3) {
			t.Errorf("machine %d takes its first step at %v, want only machines 0 and 3 to begin after 8s", machine, first[machine])
		}
	}
}

// If all machines are to join later, one of them creates the cluster.
func TestBootstrapWhereAllJoinLater(t *testing.T) {
	runPassing(t, sim.Config{Seed: 1, Nodes: 3, For: 6 * time.Second, Faults: []sim.Fault{
		{ID: 1, Spec: fault.MemberJoin{}, For: 4 * time.Second, On: []int{0, 1, 2}},
	}})
}

// The machines of Config.Core converge, although the faults of all other machines are permanent.
func TestCore(t *testing.T) {
	const from, lasts = 5 * time.Second, time.Hour
	cfg := sim.Config{Seed: 3, Nodes: 7, Regions: 2, For: 8 * time.Second, Core: []int{1, 4, 6}, Faults: []sim.Fault{
		{ID: 1, Spec: fault.NetIsolate{}, At: from, For: lasts, On: []int{1, 6}}, // within the core, too
		{ID: 2, Spec: fault.ProcCrash{}, At: from, For: lasts, On: []int{0, 4}},
		{ID: 3, Spec: fault.ProcPause{}, At: from, For: lasts, On: []int{2}},
		{ID: 4, Spec: fault.NetCut{}, At: from, For: lasts, From: []int{3}, To: []int{0, 1, 2, 4, 5, 6}},
		{ID: 5, Spec: fault.NetHalfOpen{}, At: from, For: lasts, From: []int{0, 1, 2, 3, 4, 6}, To: []int{5}},
	}}
	after := map[int]int{}
	var hooks sim.Hooks
	hooks.Trace = func(s sim.Step) {
		if s.Kind == sim.Synced && s.At > cfg.For {
			after[s.Machine]++
		}
	}
	if r := runPassingWith(t, cfg, hooks); r.Converged == 0 {
		t.Error("the core was equal at once, want it to take some time")
	}
	if after[0]+after[2] > 0 || after[4] == 0 {
		t.Errorf("after healing, machines 0 and 2 take %d and %d steps and machine 4 of the core takes %d, want 0, 0 and some",
			after[0], after[2], after[4])
	}
	cfg.Core = nil
	runPassingWith(t, cfg, hooks)
	if after[0] == 0 || after[2] == 0 {
		t.Error("without a core, machine 0 or 2 takes no step after healing")
	}
}

func TestCutOneWay(t *testing.T) {
	const from, until = time.Second, 3 * time.Second
	var cutSent, cutLost, backLost, after int
	runPassingWith(t, sim.Config{
		Seed: 1, Nodes: 3, For: 5 * time.Second,
		Faults: []sim.Fault{{ID: 1, Spec: fault.NetCut{}, At: from, For: until - from, From: []int{0}, To: []int{1, 2}}},
	}, sim.Hooks{
		Trace: func(s sim.Step) {
			within := s.At > from && s.At < until
			switch {
			case s.Kind == sim.Sent && s.Machine == 0 && within:
				cutSent++
			case s.Kind == sim.Sent && s.Machine == 0 && s.At > until:
				after++
			case s.Kind == sim.Lost && s.Machine == 0 && within:
				cutLost++
			case s.Kind == sim.Lost:
				backLost++
			}
		},
	})
	if cutSent != 0 || cutLost == 0 || backLost != 0 || after == 0 {
		t.Errorf("the cut passed %d messages and lost %d, %d others were lost, and %d passed later; want 0, some, 0 and some",
			cutSent, cutLost, backLost, after)
	}
}

// Everything that was sent in the last seconds is lost, and no connection breaks. Only the periodic
// hash of the version vector can tell a node that it missed something.
func TestSilence(t *testing.T) {
	for seed := range uint64(5) {
		r := runPassing(t, sim.Config{
			Seed: seed, Nodes: 3, For: 5 * time.Second,
			Faults: []sim.Fault{{ID: 1, Spec: fault.NetDrop{Probability: 1}, At: 3 * time.Second, For: 2 * time.Second}},
		})
		if r.Converged < 50*time.Millisecond {
			t.Errorf("seed %d: the replicas are equal %v after the loss, want at least 50ms to cross an ocean", seed, r.Converged)
		}
	}
}

// After a long partition, a region exchanges all the writes that it has made and missed.
func TestRegionReturns(t *testing.T) {
	r := runPassing(t, sim.Config{
		Seed: 1, Nodes: 6, Regions: 3, For: 30 * time.Second,
		Faults: []sim.Fault{{ID: 1, Spec: fault.NetIsolate{}, At: time.Second, For: 29 * time.Second, On: []int{1, 4}}},
	})
	if r.Stats.LostInNetwork == 0 {
		t.Error("the partition lost no message")
	}
}

// All machines lose power at once, in the midst of writes.
func TestBlackout(t *testing.T) {
	r := runPassing(t, sim.Config{
		Seed: 1, Nodes: 6, For: 10 * time.Second, Pace: 5 * time.Millisecond,
		Faults: []sim.Fault{
			{ID: 1, Spec: fault.ProcCrash{}, At: 2 * time.Second, For: time.Second, On: []int{0, 1, 2, 3, 4, 5}},
			{ID: 2, Spec: fault.ProcCrash{}, At: 5 * time.Second, For: time.Second, On: []int{0, 1, 2, 3, 4, 5}},
		},
	})
	if s := &r.Stats; s.StepsSurvived == 0 || s.StepsLost == 0 {
		t.Errorf("of the open steps %d survived and %d were lost, want some of both", s.StepsSurvived, s.StepsLost)
	}
}

func TestSmallestCluster(t *testing.T) {
	for seed := range uint64(10) {
		runPassing(t, sim.Config{Seed: seed, Nodes: sim.MinNodes, For: 8 * time.Second})
	}
}

// Two partitioned regions write the same keys at a low rate, and report the conflicts after the partition. Without
// the partition, most writes have seen the version that they replace.
func TestCutLosesUpdates(t *testing.T) {
	var cut, connected uint64
	for seed := range uint64(10) {
		cfg := sim.Config{Seed: seed, Nodes: 3, Regions: 2, For: 20 * time.Second, Keys: 4, Pace: 2 * time.Second}
		cfg.Faults = []sim.Fault{}
		connected += runPassing(t, cfg).Stats.Conflicts
		cfg.Faults = []sim.Fault{{ID: 1, Spec: fault.NetIsolate{}, At: time.Second, For: 19 * time.Second, On: []int{1}}}
		lost := map[store.Version]bool{}
		var hooks sim.Hooks
		hooks.Trace = func(s sim.Step) {
			if e, ok := s.Payload.(node.ConflictResolved); ok {
				lost[e.Loser] = true
			}
		}
		n := runPassingWith(t, cfg, hooks).Stats.Conflicts
		cut += n
		if n != uint64(len(lost)) {
			t.Errorf("seed %d: %d conflicts are counted, want %d, one for each losing write", seed, n, len(lost))
		}
	}
	if cut < 10 || cut < 3*connected {
		t.Errorf("%d conflicts with partitions and %d without, want at least 10, and three times as many", cut, connected)
	}
}
