package node_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/node"
	"hearsay/store"
)

// The clock of a cluster of one is a day ahead for a moment. Once the clock is corrected, values do
// not expire early, and the write with the future timestamp does not trigger the rate limit.
func TestCorrectedClockIsTrusted(t *testing.T) {
	disk := bootstrapped(t, "a")
	n := open(t, "a", disk)
	w := put("k", "v")
	w.Expires = 3600
	w.MinInterval = time.Second
	ahead := at(10)
	ahead.Wall += int64(24 * time.Hour)
	write(t, n, ahead, w)
	if err := n.Write(at(20), 2, w); err != nil {
		t.Errorf("a rate-limited write 10 s after the previous one: %v", err)
	}
	if got := value(t, at(21), commit(t, n).ReadView, "k"); got != "v" {
		t.Errorf("k = %q an hour before it expires, want v", got)
	}
	n = open(t, "a", disk)
	if got := value(t, at(31), step(t, n, at(30)).ReadView, "k"); got != "v" {
		t.Errorf("k = %q after a restart, want v", got)
	}
}

func TestValuesExpireWhileClockIsSetBack(t *testing.T) {
	p := formedPair(t)
	w := put("k", "v")
	w.Expires = p.now.Wall/nanosPerSecond + 5
	p.write("b", w)
	p.run(time.Second)
	p.partitioned = true
	p.now.Wall -= int64(time.Minute)

	p.run(2 * time.Second)
	if got := value(t, p.now, p.views["b"], "k"); got != "v" {
		t.Errorf("k = %q 2 s before its expiration, want v", got)
	}
	p.run(4 * time.Second)
	if got := value(t, p.now, p.views["b"], "k"); got != absent {
		t.Errorf("k = %q 2 s after its expiration, want it absent", got)
	}
}

// The wall time on disk says when the node last ran, even if the node is partitioned and restarts
// in quick succession.
func TestSavedWallFollowsTheClock(t *testing.T) {
	p := formedPair(t)
	p.partitioned = true
	for _, runs := range []time.Duration{3 * time.Second, 10 * time.Second, 100 * time.Millisecond, 100 * time.Millisecond, time.Second} {
		p.run(runs)
		p.start("b")
		if lead := time.Duration(p.nodes["b"].SavedWall() - p.now.Wall); lead < 0 || lead > time.Second {
			t.Errorf("after running for %v, the saved wall time is %v ahead, want 0 to 1s", runs, lead)
		}
	}
}

func TestWrongClockMarksReadsStale(t *testing.T) {
	p := formedPair(t)
	view := *p.views["a"]
	view.ClockSkewed = true
	if view.LeaseValid(p.now) {
		t.Error("a read is marked region although the clock is known to be wrong")
	}
}

// The rate limit applies to a write whose timestamp is as far ahead as that of a correct clock can
// be.
func TestRateLimitAllowsForSkew(t *testing.T) {
	n := open(t, "a", bootstrapped(t, "a"))
	w := put("k", "v")
	w.MinInterval = time.Second
	write(t, n, at(11), w)
	if err := n.Write(clock.Reading{Wall: 10 * nanosPerSecond, Mono: 11 * time.Second}, 2, w); !errors.Is(err, node.ErrTooSoon) {
		t.Errorf("Write = %v, want ErrTooSoon", err)
	}
}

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

// writeWithTTL writes the key k at a node with a TTL of two minutes, which it dates as a server
// would. It returns by how much that date is ahead of the true time.
func (p *pair) writeWithTTL(id store.NodeID) (ahead time.Duration, err error) {
	w := put("k", "v")
	w.TTL = 120
	w.Expires = p.views[id].WallAt(p.clock(id))/nanosPerSecond + w.TTL
	p.lastTicket++
	err = p.nodes[id].Write(p.clock(id), p.lastTicket, w)
	return time.Duration(w.Expires-w.TTL-p.now.Wall/nanosPerSecond) * time.Second, err
}

// Two clocks cannot outvote each other, so nothing else would tell the operator.
func TestDoubtedClockHasAnOffset(t *testing.T) {
	p := formedPair(t)
	p.offsets["b"] = time.Hour
	p.run(time.Second)
	for id, want := range map[store.NodeID]time.Duration{"a": 0, "b": time.Hour} {
		if got := p.nodes[id].ClockOffset(p.clock(id)); got != want {
			t.Errorf("the clock of %s has the offset %v, want %v", id, got, want)
		}
	}
	p.isolate("b")
	p.run(time.Minute)
	if got := p.nodes["b"].ClockOffset(p.clock("b")); got != time.Hour {
		t.Errorf("the clock of b has the offset %v without a witness, want 1h", got)
	}
}

func TestTTLAfterAJump(t *testing.T) {
	jump := func(p *pair, by time.Duration, ids ...store.NodeID) {
		for _, id := range ids {
			p.offsets[id] += by
		}
		p.run(2 * time.Second)
	}
	for _, tt := range []struct {
		name    string
		third   bool
		faults  func(p *pair)
		ahead   time.Duration // of a TTL that b accepts
		refused bool
	}{
		{name: "the only peer is a witness", faults: func(p *pair) { jump(p, time.Hour, "b") }},
		{name: "a witness holds for as long as there is no majority", faults: func(p *pair) {
			jump(p, time.Hour, "b")
			p.run(11 * time.Minute)
		}},
		{name: "a witness counts against a majority", third: true, faults: func(p *pair) { jump(p, time.Hour, "b", "c") }},
		{name: "a majority prevails after ten minutes", third: true, ahead: time.Hour, faults: func(p *pair) {
			jump(p, time.Hour, "b", "c")
			p.run(10 * time.Minute)
		}},
		{name: "all clocks agree", ahead: time.Hour, faults: func(p *pair) { jump(p, time.Hour, "a", "b") }},
		{name: "the node is cut off", refused: true, faults: func(p *pair) {
			p.isolate("b")
			jump(p, time.Minute+2*time.Second, "b")
		}},
		{name: "the jump is small", ahead: time.Minute, faults: func(p *pair) {
			p.isolate("b")
			jump(p, time.Minute, "b")
		}},
		{name: "the jump is undone after half an hour", faults: func(p *pair) {
			p.isolate("b")
			jump(p, time.Hour, "b")
			p.run(30 * time.Minute)
			jump(p, -time.Hour, "b")
		}},
		{name: "a witness turns up later", faults: func(p *pair) {
			p.isolate("b")
			jump(p, time.Hour, "b")
			p.connect()
			p.run(2 * time.Second)
		}},
		{name: "the system reports a suspension", faults: func(p *pair) {
			p.isolate("b")
			p.now.Wall += int64(time.Hour)
			p.now.Slept += time.Hour
			p.run(10 * time.Millisecond)
		}},
		{name: "all clocks are corrected after half an hour", refused: true, faults: func(p *pair) {
			jump(p, time.Hour, "a", "b")
			p.run(30 * time.Minute)
			jump(p, -time.Hour, "a", "b")
		}},
		{name: "a clock is corrected that only its own node had believed", faults: func(p *pair) {
			p.offsets["b"] = time.Hour
			p.start("b")
			p.connect()
			p.run(30 * time.Minute)
			jump(p, -time.Hour, "b")
		}},
		{name: "such a clock is corrected before a partition heals", faults: func(p *pair) {
			p.offsets["b"] = time.Hour
			p.start("b")
			p.isolate("b")
			p.run(30 * time.Minute)
			jump(p, -time.Hour, "b")
			p.connect()
			p.run(2 * time.Second)
		}},
		{name: "the only peer is a witness of a step back", faults: func(p *pair) { jump(p, -100*time.Second, "b") }},
		{name: "the clock is set back", faults: func(p *pair) {
			p.isolate("b")
			jump(p, -time.Minute, "b")
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := formedPair(t, func(p *pair) {
				if tt.third {
					withThird(p)
				}
			})
			tt.faults(p)
			p.write("b", put("without a TTL", "v"))
			switch ahead, err := p.writeWithTTL("b"); {
			case tt.refused && !errors.Is(err, node.ErrClockJumped):
				t.Errorf("Write = %v, want ErrClockJumped", err)
			case !tt.refused && (err != nil || ahead != tt.ahead):
				t.Errorf("Write = %v with a TTL that counts from %v ahead, want nil and %v", err, ahead, tt.ahead)
			}
		})
	}
}

// A machine is frozen without its system's knowledge, asks for a peer's clock, and is suspended for
// as long again. The answer then shows the time that the node has kept.
func TestAnswerFromBeforeASuspensionIsNoWitness(t *testing.T) {
	const pause = 5 * time.Second
	p := formedPair(t, withThird)
	p.partitioned = true
	p.now.Wall += int64(pause)
	p.run(10 * time.Millisecond)
	early := &gossip.ClockProbe{Sent: p.now.Mono, Wall: p.now.Wall}

	p.now.Wall += int64(pause)
	p.now.Slept += pause
	p.run(10 * time.Millisecond)
	p.nodes["b"].Apply(p.now, node.Received{From: "a", Message: early})
	p.nodes["b"].Apply(p.now, node.Received{From: "c", Message: &gossip.ClockProbe{Sent: p.now.Mono, Wall: p.now.Wall}})
	p.run(time.Second)
	if ahead, err := p.writeWithTTL("b"); err != nil || ahead != 0 {
		t.Errorf("Write = %v with a TTL that counts from %v ahead, want nil and 0", err, ahead)
	}
}

// The members have compared the clock of b before the jump, and b learns of its admission after it.
func TestJumpDuringAnAdmissionCanBeUndone(t *testing.T) {
	p := newPair(t)
	p.lose = func() bool { return len(p.nodes["a"].Epoch().Members) == 2 }
	p.run(2 * time.Second)
	if a, b := len(p.nodes["a"].Epoch().Members), len(p.nodes["b"].Epoch().Members); a != 2 || b == 2 {
		t.Fatalf("a knows of %d members and b of %d, want only a to know of both", a, b)
	}
	p.offsets["b"] = time.Hour
	p.run(time.Second)
	p.lose = nil
	p.run(10 * time.Second)
	p.offsets["b"] = 0
	p.run(time.Second)
	if ahead, err := p.writeWithTTL("b"); err != nil || ahead != 0 {
		t.Errorf("Write = %v with a TTL that counts from %v ahead, want nil and 0", err, ahead)
	}
}

func TestNewcomerWithAWrongClockSaysSo(t *testing.T) {
	p := newPair(t, func(p *pair) { p.offsets["b"] = time.Hour })
	p.run(3 * time.Second)
	if err := p.views["b"].NotReady; err == nil || !strings.Contains(err.Error(), "clock") {
		t.Errorf("b is not ready because of %v, want a reason that names its clock", err)
	}
}
