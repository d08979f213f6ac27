package sim

import (
	"errors"
	"slices"
	"testing"
)

func TestSessionsToReachMatchesThePlacement(t *testing.T) {
	for _, weights := range [][]int{{90, 8, 2}, {1, 1, 1}, {3, 9, 1}, {5, 0, 7}} {
		possible, certain := SessionsToReach(weights, 2)
		seedsThatReach := func(sessions int) (count int) {
			for seed := range uint64(20) {
				cfg := Config{
					Seed:      seed,
					Topology:  &Topology{Regions: []string{"a", "b", "c"}, Home: []int{0, 1, 2}},
					Workloads: []Workload{{Sessions: sessions, Weights: weights}},
				}
				if slices.ContainsFunc(cfg.Clients(), func(c *Client) bool { return c.region == 2 }) {
					count++
				}
			}
			return count
		}
		if seedsThatReach(possible-1) > 0 || seedsThatReach(possible) == 0 || seedsThatReach(certain-1) == 20 || seedsThatReach(certain) < 20 {
			t.Errorf("with the weights %v, the last region is not first reached with %d to %d sessions", weights, possible, certain)
		}
	}
}

func TestRefusalHasTheCauseWithoutTimesOrAdvice(t *testing.T) {
	for text, want := range map[string]string{
		"node: its clock differs from its peers' clocks by at least 19.5s; correct the clock": "its clock differs from its peers' clocks",
		"its timestamps are 1m2.5s ahead of its clock, and peers reject them":                 "its timestamps are ahead of its clock, and peers reject them",
		"its clock was set back, so it rejects writes for 7s more, until then":                "its clock was set back, so it rejects writes, until then",
		"they are ahead of their clocks, by 1h0m0s, so they serve stale reads":                "they are ahead of their clocks, so they serve stale reads",
		"The node is behind (waited 1.96s). Please try again.":                                "The node is behind. Please try again.",
		"key has 600 bytes": "key has … bytes",
	} {
		if got := Refusal(errors.New(text)); got != want {
			t.Errorf("Refusal(%q) = %q, want %q", text, got, want)
		}
	}
}
