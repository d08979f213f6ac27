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

// The first tests are one for each fault whose effect no other test shows.

// Wall clocks jump for good, or until the end, or run ahead and are set right.
func TestClockFaults(t *testing.T) {
	const from, until = 2 * time.Second, 6 * time.Second
	for _, tt := range []struct {
		spec             fault.Spec
		halfway, forGood time.Duration
	}{
		{fault.ClockNudge{By: 50 * time.Millisecond}, 50 * time.Millisecond, 50 * time.Millisecond},
		{fault.ClockStep{By: -3 * time.Second}, -3 * time.Second, 0},
		{fault.ClockDrift{Rate: 8000}, 16 * time.Millisecond, 0},
	} {
		t.Run(tt.spec.Kind().Name, func(t *testing.T) {
			cfg := sim.Config{Seed: 2, Nodes: 3, For: 8 * time.Second, Faults: []sim.Fault{}}
			baseline := clockErrors(cfg, from-time.Second, (from+until)/2, until+time.Second)
			cfg.Faults = []sim.Fault{{ID: 1, Spec: tt.spec, At: from, For: until - from, On: []int{1}}}
			for i, ahead := range clockErrors(cfg, from-time.Second, (from+until)/2, until+time.Second) {
				want := []time.Duration{0, tt.halfway, tt.forGood}[i]
				if got := ahead[1] - baseline[i][1]; (got - want).Abs() > time.Millisecond {
					t.Errorf("look %d: the clock is %v further ahead than without the fault, want %v", i, got, want)
				}
				if (ahead[0] - baseline[i][0]).Abs() > time.Millisecond {
					t.Errorf("look %d: the clock of another machine is off by %v, without the fault by %v", i, ahead[0], baseline[i][0])
				}
			}
		})
	}
}

// clockErrors returns how far ahead all clocks are at some moments of a run.
func clockErrors(cfg sim.Config, at ...time.Duration) (looks [][]time.Duration) {
	w := engine.New(cfg, invariant.All(), sim.Hooks{})
	for w.Step() && len(at) > 0 {
		if w.Now() >= at[0] {
			looks = append(looks, w.ClockErrors())
			at = at[1:]
		}
	}
	return looks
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

// A paused machine does nothing, and goes on after that.
func TestPause(t *testing.T) {
	steps, _ := countStepsAndEvents(t, sim.Config{Seed: 1, Nodes: 3, For: 9 * time.Second, Faults: []sim.Fault{
		{ID: 1, Spec: fault.ProcPause{}, At: 3 * time.Second, For: 3 * time.Second, On: []int{1}},
	}}, "")
	if steps[0] == 0 || steps[1] > 1 || steps[2] == 0 {
		t.Errorf("a machine had %d turns before its pause, %d in it and %d after it, want some, at most the one that was open, and some", steps[0], steps[1], steps[2])
	}
}

// A node that wrongly suspects another believes it for a while, and the other goes on.
func TestFalseSuspicion(t *testing.T) {
	cfg := sim.Config{Seed: 1, Nodes: 3, For: 9 * time.Second, Faults: []sim.Fault{
		{ID: 1, Spec: fault.MemberSuspect{}, At: 3 * time.Second, For: 3 * time.Second, On: []int{1}, By: []int{0}},
	}}
	steps, down := countStepsAndEvents(t, cfg, "peer_down")
	_, up := countStepsAndEvents(t, cfg, "peer_up")
	if got, want := fmt.Sprint(down, up[1:]), "[0 1 0] [0 1]"; got != want || steps[1] == 0 {
		t.Errorf("of the machine that is said to be gone, which has %d turns meanwhile, another gets %s, want %s", steps[1], got, want)
	}
}

// A suspended machine does not know for how long, because its leases end by its monotonic clock. It
// does not speak for its region any more.
func TestSuspend(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates many writes under several seeds")
	}
	const region = 3
	for seed := range uint64(3) {
		var faults []sim.Fault
		for i := range 6 {
			faults = append(faults, sim.Fault{ID: uint64(i), Spec: fault.ProcSuspend{}, At: time.Duration(4+3*i) * time.Second, For: 2 * time.Second, On: []int{i % region}})
		}
		runPassing(t, sim.Config{Seed: seed, Nodes: region, Regions: 1, For: 24 * time.Second, Pace: 20 * time.Millisecond, Faults: faults})
	}
}

// A corrupted message is refused, and what it said comes again in another.
func TestCorruptedMessages(t *testing.T) {
	r := runPassing(t, sim.Config{Seed: 1, Nodes: 4, For: 10 * time.Second, Faults: []sim.Fault{
		{ID: 1, Spec: fault.NetCorrupt{Probability: 0.1}, At: time.Second, For: 8 * time.Second},
	}})
	if s := &r.Stats; s.Corrupted < s.Sent/20 || s.Corrupted > s.Sent/5 {
		t.Errorf("%d of %d messages came garbled, want about a tenth", s.Corrupted, s.Sent)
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
					late, last = max(late, s.At-last), s.At
				}
			}
			r := runPassingWith(t, cfg, hooks)
			if s := &r.Stats; late < 400*time.Millisecond || s.RegionWrites*20 < s.Acknowledged*17 {
				t.Errorf("with one of three grey it answers no write for %v at most, and %d of %d writes were acknowledged region; want 400ms and 17 of 20 at least", late, s.RegionWrites, s.Acknowledged)
			}
		})
	}
}

// Machines that join later are no members before, and hold everything in the end.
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
			t.Errorf("machine %d has its first turn at %v, want 0 and 3 to have theirs after 8s", machine, first[machine])
		}
	}
}

// Where all are to join later, one of them bootstraps the cluster.
func TestBootstrapWhereAllJoinLater(t *testing.T) {
	runPassing(t, sim.Config{Seed: 1, Nodes: 3, For: 6 * time.Second, Faults: []sim.Fault{
		{ID: 1, Spec: fault.MemberJoin{}, For: 4 * time.Second, On: []int{0, 1, 2}},
	}})
}

// A core that is healed becomes equal though all others stay broken for good.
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
		t.Errorf("after the healing machines 0 and 2, outside the core, have %d and %d turns, and 4, in it, %d; want none, none, and some", after[0], after[2], after[4])
	}
	cfg.Core = nil
	runPassingWith(t, cfg, hooks)
	if after[0] == 0 || after[2] == 0 {
		t.Error("without a core not all are healed")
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
		t.Errorf("one way cut: %d messages came through and %d were lost, the other way %d, and %d came through later; want 0, some, 0, some",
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
			t.Errorf("seed %d: equal %v after the silence, before news could cross an ocean", seed, r.Converged)
		}
	}
}

// A region cut off for long comes back with all that it wrote, and gets all that
// it missed.
func TestRegionReturns(t *testing.T) {
	r := runPassing(t, sim.Config{
		Seed: 1, Nodes: 6, Regions: 3, For: 30 * time.Second,
		Faults: []sim.Fault{{ID: 1, Spec: fault.NetIsolate{}, At: time.Second, For: 29 * time.Second, On: []int{1, 4}}},
	})
	if r.Stats.LostInNetwork == 0 {
		t.Error("the cut lost nothing")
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

// Two regions that cannot hear each other write the same keys, seldom. Conflicts are reported
// after the cut. Without the cut most writes would have seen what they replace.
func TestCutLosesUpdates(t *testing.T) {
	var cut, whole uint64
	for seed := range uint64(10) {
		cfg := sim.Config{Seed: seed, Nodes: 3, Regions: 2, For: 20 * time.Second, Keys: 4, Pace: 2 * time.Second}
		cfg.Faults = []sim.Fault{}
		whole += runPassing(t, cfg).Stats.Conflicts
		cfg.Faults = []sim.Fault{{ID: 1, Spec: fault.NetIsolate{}, At: time.Second, For: 19 * time.Second, On: []int{1}}}
		lost := map[store.Version]bool{}
		var hooks sim.Hooks
		hooks.Trace = func(s sim.Step) {
			if e, ok := s.Payload.(node.ConflictResolved); ok {
				lost[e.Loser] = true
			}
		}
		n := runPassingWith(t, cfg, hooks).Stats.Conflicts
		if cut += n; n != uint64(len(lost)) {
			t.Errorf("seed %d: %d conflicts are counted, want %d, each once for all who reported it", seed, n, len(lost))
		}
	}
	if cut < 10 || cut < 3*whole {
		t.Errorf("%d updates were lost over the cuts, %d without them; want 10 and three times as many at least", cut, whole)
	}
}
