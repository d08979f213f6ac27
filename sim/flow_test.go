package sim_test

import (
	"slices"
	"testing"

	"hearsay/clock"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

func written(at clock.Time) *consistency.Op {
	return &consistency.Op{Outcome: consistency.OK, Version: store.Version{Timestamp: clock.Timestamp{Wall: at}}}
}

var (
	refused = &consistency.Op{Outcome: consistency.Fail}
	nothing = &consistency.Op{Outcome: consistency.OK}
)

func TestResultOfAReadAfterTwoWrites(t *testing.T) {
	put, get := sim.Action{Operation: consistency.Put}, sim.Action{Operation: consistency.Get}
	for name, tt := range map[string]struct {
		read *consistency.Op
		want sim.Results
	}{
		"a refusal":                       {refused, sim.Failed},
		"no value":                        {nothing, sim.NotFound},
		"the second write":                {written(5), sim.Own},
		"the first, with its later stamp": {written(7), sim.Old},
		"a lower version":                 {written(3), sim.Old},
		"a higher version":                {written(6), sim.Other},
	} {
		f := sim.ClientFlow{Actions: []sim.Action{put, put, get}}
		f.Ended(written(7))
		f.Ended(written(5))
		if turn := f.Ended(tt.read); turn.Result != tt.want || turn.Next != nil {
			t.Errorf("%s: %+v, want the result %d, and the end of the flow", name, turn, tt.want)
		}
	}
}

func TestConditionsChooseTheActions(t *testing.T) {
	get := func(condition sim.Results, again bool) sim.Action {
		return sim.Action{Operation: consistency.Get, If: condition, Again: again}
	}
	// The second step has three tries, and the third follows a failure of any request.
	actions := []sim.Action{get(0, false), get(sim.Found, false), get(sim.NotFound, true), get(sim.NotFound, true), get(sim.Failed, false)}
	for name, tt := range map[string]struct {
		results []*consistency.Op
		want    []uint64
	}{
		"a skipped step is not tried again": {[]*consistency.Op{nothing}, []uint64{15}},
		"all tries":                         {[]*consistency.Op{written(1), nothing, nothing, nothing}, []uint64{11, 12, 13, 15}},
		"the second try succeeds":           {[]*consistency.Op{written(1), nothing, written(1)}, []uint64{11, 12, 15}},
		"a try fails":                       {[]*consistency.Op{written(1), nothing, refused, refused}, []uint64{11, 12, 14, 15}},
	} {
		f := sim.ClientFlow{Actions: actions, First: 10}
		var got []uint64
		for _, r := range tt.results {
			got = append(got, f.Ended(r).Ordinal)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: the next ordinals are %v, want %v", name, got, tt.want)
		}
	}
}
