package sim

import (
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
