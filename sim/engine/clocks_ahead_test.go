package engine_test

import (
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/sim"
)

// The observer reports a value that is collected before it has expired in true time, unless a clock
// has stayed ahead for GCMinAge. No value here expires before the clocks are corrected.
func TestClocksThatAreAllAheadDestroyNoValue(t *testing.T) {
	const (
		s      = time.Second
		minAge = 10 * s
	)
	all := []int{0, 1, 2}
	ahead := func(by, from, to time.Duration) sim.Fault {
		return sim.Fault{Spec: fault.ClockStep{By: by}, At: from, For: to - from, On: all}
	}
	crash := func(from, to time.Duration) sim.Fault {
		return sim.Fault{Spec: fault.ProcCrash{Abrupt: true}, At: from, For: to - from, On: all}
	}
	var steps []sim.Fault // of 4 s each, and 64 s together
	for i := range time.Duration(16) {
		steps = append(steps, ahead(4*s, 14*s+i*s/4, 23*s))
	}
	for _, tt := range []struct {
		name     string
		faults   []sim.Fault
		destroys bool
	}{
		{name: "one step", faults: []sim.Fault{ahead(70*s, 14*s, 23*s)}},
		{name: "many small steps", faults: steps},
		{name: "twice", faults: []sim.Fault{ahead(70*s, 10*s, 16*s), ahead(70*s, 17*s, 24*s)}},
		{name: "the nodes restart meanwhile", faults: []sim.Fault{ahead(70*s, 14*s, 23*s), crash(15*s, 16*s)}},
		{name: "the nodes start with those clocks", faults: []sim.Fault{crash(13*s, 15*s), ahead(70*s, 14*s, 23*s)}},
		{name: "for too long", faults: []sim.Fault{ahead(70*s, 8*s, 30*s)}, destroys: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for i := range tt.faults {
				tt.faults[i].ID = uint64(i + 1)
			}
			early := 0
			countEarly := func(step sim.Step) {
				collected, _ := step.Payload.(node.EntriesCollected)
				for _, e := range collected.Entries {
					if e.Live(sim.RunStart + int64(step.At)) {
						early++
					}
				}
			}
			r := runPassingWith(t, sim.Config{
				Seed: 1, Nodes: 3, Regions: 1, For: 70 * s, Pace: s, Keys: 200, GCMinAge: minAge, Faults: tt.faults,
				Workloads: []sim.Workload{{
					Sessions: 3,
					Weights:  []int{1},
					Interval: uniform(int64(s/5), int64(s/5)),
					Keys:     200,
					Mix:      sim.OperationMix{Get: 500, Put: 500},
					Size:     uniform(10, 100),
					TTL:      uniform(int64(40*s), int64(40*s)),
				}},
			}, sim.Hooks{Trace: countEarly})
			if destroyed := early > 0; destroyed != tt.destroys {
				t.Errorf("%d values were collected before they had expired, want some: %t", early, tt.destroys)
			}
			if r.Stats.Collected == 0 {
				t.Error("nothing was collected, not even after the values had expired")
			}
		})
	}
}
