package node_test

import (
	"testing"
	"time"

	"hearsay/node"
	"hearsay/store"
)

// wantStaleness checks that a node states a staleness of at least age, and at most a second more.
func (p *pair) wantStaleness(id store.NodeID, age time.Duration) {
	p.t.Helper()
	stale, known := p.views[id].Staleness(p.clock(id))
	if !known || stale < age || stale > age+time.Second {
		p.t.Errorf("%s states the staleness %v (known: %t), want %v and at most a second more", id, stale, known, age)
	}
}

func TestStalenessIsUnknownAfterAStep(t *testing.T) {
	p := formedPair(t)
	for step, want := range map[time.Duration]bool{
		0: true, 250 * time.Millisecond: true, -250 * time.Millisecond: true, 251 * time.Millisecond: false, -251 * time.Millisecond: false,
	} {
		now := p.views["a"].Clock
		now.Wall += int64(step)
		if _, known := p.views["a"].Staleness(now); known != want {
			t.Errorf("after a step of %v since the view, the staleness is known: %t, want %t", step, known, want)
		}
	}
	outvoted := *p.views["a"]
	outvoted.ClockSkewed = true
	if stale, known := outvoted.Staleness(p.now); known {
		t.Errorf("an outvoted node states the staleness %v", stale)
	}
}

// Node b is cut off for 20 s. Its clock is stepped before that, or halfway.
func TestStalenessIsTheTrueAge(t *testing.T) {
	stepAll := func(p *pair, by time.Duration) {
		p.offsets["a"], p.offsets["b"] = by, by
		p.run(time.Second)
	}
	lead := func(p *pair) {
		stepAll(p, time.Hour)
		stepAll(p, 0)
	}
	for name, tt := range map[string]struct{ before, halfway func(p *pair) }{
		"the clock is set back":       {halfway: func(p *pair) { p.offsets["b"] = -12 * time.Second }},
		"a lead begins":               {halfway: lead},
		"a lead has begun":            {before: lead},
		"a restart during a lead":     {before: lead, halfway: func(p *pair) { p.start("b") }},
		"a suspension during a lead":  {before: lead, halfway: func(p *pair) { p.now.Wall += int64(5 * time.Second) }},
		"a suspension without a lead": {halfway: func(p *pair) { p.now.Wall += int64(5 * time.Second) }},
	} {
		t.Run(name, func(t *testing.T) {
			p := formedPair(t, func(p *pair) { p.now.Wall += int64(time.Hour) })
			if tt.before != nil {
				tt.before(p)
			}
			p.runUntilSaved("b")
			p.wantStaleness("b", 0)
			cutAt := p.now.Wall
			p.isolate("b")
			p.run(10 * time.Second)
			if tt.halfway != nil {
				tt.halfway(p)
			}
			p.run(10 * time.Second)
			p.wantStaleness("b", time.Duration(p.now.Wall-cutAt))
		})
	}
}

// When b returns, its clock is near or past its last timestamp, although the lead may go on.
func TestStalenessAfterADowntimeInALead(t *testing.T) {
	for _, beyond := range []time.Duration{-time.Minute, -500 * time.Millisecond, 500 * time.Millisecond, time.Minute, time.Hour} {
		t.Run(beyond.String(), func(t *testing.T) {
			p := formedPair(t)
			p.leadBy(3 * time.Minute)
			p.runUntilSaved("b")
			downtime := p.views["b"].LeadAt(p.now) + beyond
			p.isolate("b")
			p.now.Wall += int64(downtime)
			p.now.Mono += downtime
			p.start("b")
			p.run(10 * time.Second)
			p.wantStaleness("b", downtime+10*time.Second)
			if got, _ := p.views["b"].MaxAge(p.views["b"].Resolved, p.now); got < downtime {
				t.Errorf("MaxAge of the resolved timestamp = %v, want at least %v", got, downtime)
			}
		})
	}
}

// runUntilSaved runs until a node has saved its resolved timestamp, which it does once a minute.
func (p *pair) runUntilSaved(id store.NodeID) {
	p.t.Helper()
	for {
		p.run(10 * time.Millisecond)
		saved, err := node.ReadSavedState(p.disks[id])
		if err != nil {
			p.t.Fatal(err)
		}
		if saved.Progress.Resolved == p.views[id].Resolved {
			return
		}
	}
}
