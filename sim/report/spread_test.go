package report

import (
	"fmt"
	"math"
	"slices"
	"testing"
)

// completeAfter returns the time from which the map shows w at every node that counts.
func completeAfter(w SpreadWrite) (after float64) {
	for node, arrived := range w.Arrived {
		done := math.Inf(1)
		if arrived != nil {
			done = *arrived
		}
		if i := slices.IndexFunc(w.Absent, func(p NodePeriod) bool { return p.Node == node }); i >= 0 {
			done = min(done, w.Absent[i].From)
		}
		after = max(after, done)
	}
	return after
}

// eachSecond has one write in fra each second, and measures each by itself.
func eachSecond() string {
	text := "assert: {measure: propagation, quantile: max, every: 1s}\nscript:\n  steps:\n"
	for i := range 10 {
		text += fmt.Sprintf("    - {at: %d.1s, who: Ann, do: put, key: k%d, value: v, node: fra-1}\n", i, i%3)
	}
	return text
}

func TestMapAgreesWithPropagation(t *testing.T) {
	for faults, heldUntil := range map[string]float64{
		"": 0,
		"{at: 2s, for: 5s, do: net.isolate, on: tokyo}":                                            7,
		"{at: 2s, for: 5s, do: proc.crash, on: tokyo}":                                             7,
		"{at: 2s, for: 3s, do: proc.wipe, on: tokyo}":                                              5,
		"{at: 5s, do: member.join, on: tokyo}":                                                     0,
		"{at: 1s, do: proc.crash, on: tokyo}, {at: 9900ms, do: member.forget, on: tokyo, by: fra}": 9.8,
	} {
		run := reportOf(eachSecond() + "faults: [" + faults + "]").Runs[0]
		for i, m := range run.Verdicts[0].Measurements {
			if got := completeAfter(run.Spread.Writes[i]); math.Abs(got-m.Value) > 0.001 {
				t.Errorf("%s: the map is full %v s after write %d, but its propagation is %v s", faults, got, i, m.Value)
			}
		}
		if w := run.Spread.Writes[3]; w.At+completeAfter(w) < heldUntil {
			t.Errorf("%s: the write of %v s is everywhere after %v s, during the fault", faults, w.At, completeAfter(w))
		}
	}
}

func TestMapShowsLostDisks(t *testing.T) {
	const fra, nyc = 0, 1
	const faults = "faults: [{at: 2s, for: 3s, do: net.isolate, on: fra}, {at: 4s, for: 2s, do: proc.wipe, on: fra}]"
	writes := reportOf(eachSecond() + faults).Runs[0].Spread.Writes
	if lost := writes[1].Lost; len(lost) != 1 || lost[0].Node != fra || lost[0].From != 2.9 || lost[0].To == nil || *lost[0].To < 4.9 {
		t.Errorf("a write from before the partition is lost in %+v, want fra from its wipe until after its restart", lost)
	}
	if w := writes[2]; len(w.Lost) != 1 || w.Lost[0].To != nil || w.Arrived[nyc] != nil {
		t.Errorf("a write that only fra had is %+v, want it lost for good", w)
	}
}

func TestMapsAreBounded(t *testing.T) {
	for _, tt := range []struct{ variants, nodes, want int }{
		{variants: 1, nodes: 1000, want: 1},
		{variants: 8, nodes: 50, want: 8},
		{variants: 5, nodes: 300, want: 4},
		{variants: maxMaps + 1, nodes: 3, want: maxMaps},
	} {
		r := &Report{Detailed: MaxDetailed}
		for i := range 2 * tt.variants {
			r.Add(&Run{Seed: uint64(i / tt.variants), Nodes: tt.nodes, Details: Details{Spread: &Spread{}}})
		}
		if got := len(slices.DeleteFunc(r.Runs, func(run *Run) bool { return run.Spread == nil })); got != tt.want {
			t.Errorf("two seeds of %d variants of %d nodes have %d maps, want %d", tt.variants, tt.nodes, got, tt.want)
		}
	}
}

func TestMapHasTheWriteThatAShortFaultHoldsBack(t *testing.T) {
	const story = `script:
  steps:
    - {at: 1s, who: Ann, do: put, key: k, value: old, node: fra-1}
    - {at: 1100ms, who: Ann, do: put, key: k, value: new, node: fra-1}
`
	const cut = "faults: {at: %dms, for: 400ms, do: net.isolate, on: tokyo}\n"
	texts := []string{story + fmt.Sprintf(cut, 1090)}
	for at := 2000; at < 3000; at += 250 {
		texts = append(texts, "workload: {arrival: 500/s}\n"+fmt.Sprintf(cut, at))
	}
	for _, text := range texts {
		s := reportOf(text).Runs[0].Spread
		isEarlyInFault := func(w SpreadWrite) bool { return s.Faults[0].From <= w.At && w.At < s.Faults[0].From+0.05 }
		if len(s.Writes) > spreadWrites || !slices.ContainsFunc(s.Writes, isEarlyInFault) {
			t.Errorf("none of the %d writes comes just after the start of the fault in\n%s", len(s.Writes), text)
		}
	}
}
