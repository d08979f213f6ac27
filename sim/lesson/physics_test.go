package lesson

import (
	"regexp"
	"strconv"
	"testing"

	"hearsay/sim/lesson/play"
)

func TestLightTime(t *testing.T) {
	// Virginia and Tokyo are about 10,900 km apart.
	if got := lightTime(find(t, "near-and-far"), virginia, tokyo); got.String() != "36 ms" {
		t.Errorf("light takes %v from Virginia to Tokyo, want 36 ms", got)
	}
}

func TestSeedsOfSpeedOfLight(t *testing.T) {
	for _, l := range all(t) {
		t.Run(l.ID, func(t *testing.T) {
			t.Parallel()
			for seed := range fewSeeds() {
				for _, q := range requests(l, seed+1) {
					checkSpeeds(t, l, mustPlay(t, l, q))
				}
			}
		})
	}
}

func checkSpeeds(t *testing.T, l *Lesson, r *play.Recording) {
	t.Helper()
	if trip := fasterThanLight(l, r); trip != "" {
		t.Errorf("%s: %s", r.Commands.Native, trip)
	}
}

// A timestamp is the time of its write plus the error of the clock that the lesson is about, so a
// learner can do the sum.
func TestTimestampsAddUp(t *testing.T) {
	for id, setting := range map[string]string{"two-people-one-cart": "", "two-clocks": "overtaken"} {
		r := mustPlay(t, find(t, id), play.Request{Seed: 1, Setting: setting})
		why := r.Operations[len(r.Operations)-1].Why
		for _, op := range r.Operations {
			if !op.Do.IsWrite() || op.Invoked < 0 {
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
