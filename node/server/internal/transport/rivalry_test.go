package transport

import (
	"testing"
	"time"
)

func TestRivalryEndsAfterSustainedSilence(t *testing.T) {
	// Each character is a request to the seed of cluster b, 10 s after the last one, and says which
	// clusters are then live: 'a', 'b', both ('2') or none ('0'). 'R' marks the requests after
	// which there are rivals.
	a, b := ForeignNode{Cluster: 1, Addr: "a"}, ForeignNode{Cluster: 2, Addr: "b"}
	clusters := map[rune][]ForeignNode{'2': {a, b}, 'a': {a}, 'b': {b}, '0': nil}
	for name, tt := range map[string]struct{ live, want string }{
		"never live together":       {live: "b0a", want: "..."},
		"switched off":              {live: "2aaaaa", want: "RRRR.."},
		"restarted twice":           {live: "2aaa2aaa2", want: "RRRRRRRRR"},
		"this node is cut off":      {live: "2a0000aaaa", want: "RRRRRRRRR."},
		"silent, but not asked yet": {live: "2bbbbb", want: "RRRRRR"},
	} {
		r := rivalry{timeout: Config{}.withDefaults().RivalTimeout}
		got := ""
		for i, state := range tt.live {
			r.observe(time.Unix(int64(10*i), 0), b.Addr, clusters[state])
			if r.list() != nil {
				got += "R"
			} else {
				got += "."
			}
		}
		if got != tt.want {
			t.Errorf("%s: %s gives %s, want %s", name, tt.live, got, tt.want)
		}
	}
}
