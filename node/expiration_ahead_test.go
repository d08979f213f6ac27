package node_test

import (
	"testing"
	"time"
)

// Both clocks of a pair are stepped together, so that neither contradicts the other. One value
// expires before the steps, and one lives for half an hour.
func TestValuesReturnWhenAllClocksAreCorrected(t *testing.T) {
	step := func(p *pair, by time.Duration) {
		p.now.Wall += int64(by)
		p.run(3 * time.Second)
	}
	restart := func(p *pair) {
		p.start("a")
		p.start("b")
		p.connect()
		p.run(8 * time.Second)
	}
	for name, faults := range map[string]func(p *pair){
		"an hour ahead": func(p *pair) {
			step(p, time.Hour)
			step(p, -time.Hour)
		},
		"in several steps": func(p *pair) {
			for range 4 {
				step(p, 15*time.Minute)
			}
			step(p, -time.Hour)
		},
		"restarted before the correction": func(p *pair) {
			step(p, time.Hour)
			restart(p)
			step(p, -time.Hour)
		},
		"restarted after the correction": func(p *pair) {
			step(p, time.Hour)
			step(p, -time.Hour)
			restart(p)
			restart(p)
		},
		"started with the wrong clocks": func(p *pair) {
			p.now.Wall += int64(time.Hour)
			restart(p)
			step(p, -time.Hour)
		},
		"set back after a restart, without having been ahead": func(p *pair) {
			restart(p)
			step(p, -time.Hour)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t, func(p *pair) { p.now.Wall += int64(2 * time.Hour) }) // leaves room to go back
			p.run(10 * time.Second)
			begin := p.now.Wall / nanosPerSecond
			for key, ttl := range map[string]int64{"short": 2, "long": 1800} {
				w := put(key, "v")
				w.Expires = begin + ttl
				p.write("b", w)
			}
			p.run(5 * time.Second)

			faults(p)
			for id, view := range p.views {
				if got := value(t, p.now, view, "long"); got != "v" {
					t.Errorf("%s has %q for a value that has not expired, want v", id, got)
				}
				if got := value(t, p.now, view, "short"); got != absent {
					t.Errorf("%s has %q for a value that has expired, want it absent", id, got)
				}
			}
		})
	}
}
