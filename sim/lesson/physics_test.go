package lesson

import (
	"math"
	"regexp"
	"strconv"
	"testing"

	"hearsay/sim/stage"
)

// lightTime returns how long light in a vacuum takes along the great circle between two nodes.
func lightTime(l *Lesson, from, to int) stage.Millis {
	const earthRadius, speedOfLight = 6371, 299.792458 // km, and km per ms
	const degree = math.Pi / 180
	a, b := l.Regions[l.Nodes[from].Region].At, l.Regions[l.Nodes[to].Region].At
	haversine := func(degrees float64) float64 { return (1 - math.Cos(degrees*degree)) / 2 }
	h := haversine(b[0]-a[0]) + math.Cos(a[0]*degree)*math.Cos(b[0]*degree)*haversine(b[1]-a[1])
	return stage.Millis(2 * earthRadius * math.Asin(math.Sqrt(h)) / speedOfLight)
}

func TestLightTime(t *testing.T) {
	// Virginia and Tokyo are about 10,900 km apart.
	if got := lightTime(find(t, "near-and-far"), 0, 2); got.String() != "36 ms" {
		t.Errorf("light takes %v from Virginia to Tokyo, want 36 ms", got)
	}
}

// Nothing travels faster than light. For a person, the journey is from one node's response to the
// arrival of the next request at another node. Wherever the person is, those two legs together are
// at least as long as the great circle between the nodes.
func TestSeedsOfSpeedOfLight(t *testing.T) {
	for _, l := range all(t) {
		t.Run(l.ID, func(t *testing.T) {
			t.Parallel()
			// The seed matters little here, and every seed plays all scenes of the course.
			for seed := range (*seeds + 9) / 10 {
				for _, q := range requests(l, seed+1) {
					checkSpeeds(t, l, play(t, l, q))
				}
			}
		})
	}
}

func checkSpeeds(t *testing.T, l *Lesson, r *stage.Recording) {
	t.Helper()
	check := func(what string, from, to int, took stage.Millis) {
		if least := lightTime(l, from, to); took < least {
			t.Errorf("%s: %s gets from %s to %s in %v, but light takes %v", r.Commands.Native, what, l.Nodes[from].Name, l.Nodes[to].Name, took, least)
		}
	}
	for _, m := range r.Messages {
		check("a message", m.From, m.To, m.Arrives-m.Sent)
	}
	previous := map[int]stage.Operation{}
	for _, op := range r.Operations {
		if p, ok := previous[op.Person]; ok {
			check(l.People[op.Person], p.Node, op.Node, op.Invoked-p.Returned)
		}
		previous[op.Person] = op
	}
}

// A timestamp is the time of its write plus the error of the clock that the lesson is about, so a
// learner can do the sum.
func TestTimestampsAddUp(t *testing.T) {
	for _, id := range []string{"two-people-one-cart", "the-correction"} {
		r := play(t, find(t, id), stage.Request{Seed: 1})
		why := r.Operations[len(r.Operations)-1].Why
		for _, op := range r.Operations {
			if !op.Do.IsWrite() {
				continue
			}
			want := op.Invoked
			for _, f := range r.Faults {
				if f.Do == "clock.step" && f.Node == op.Node {
					want += f.By
				}
			}
			m := regexp.MustCompile(`stamped “` + op.Value + `” with (\d+) ms`).FindStringSubmatch(why)
			if m == nil || m[1] != strconv.FormatFloat(float64(want), 'f', 0, 64) {
				t.Errorf("%s: %q does not stamp “%s” with %v", id, why, op.Value, want)
			}
		}
	}
}
