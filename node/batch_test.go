package node_test

import (
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/store"
)

// betweenBatches returns two regions that have just exchanged a batch, and in which a has made a
// write since.
func betweenBatches(t *testing.T, onlyABatches bool) *pair {
	t.Helper()
	p := newPair(t, func(p *pair) {
		p.batched = true
		p.onlyABatches = onlyABatches
	})
	// Exchanges happen at multiples of the interval. Run until just after the second one.
	const interval = gossip.MaxExchangeInterval
	untilNextExchange := interval - time.Duration(p.now.Wall)%interval
	p.run(untilNextExchange + interval + time.Second)
	p.write("a", put("k", "v"))
	p.run(time.Second)
	if p.replicated() {
		t.Fatal("the write has not waited for its batch")
	}
	return p
}

// replicated reports whether b has all writes that a has.
func (p *pair) replicated() bool {
	return p.nodes["b"].VersionVector().Covers(p.nodes["a"].VersionVector())
}

func TestWhatSendsABatchEarly(t *testing.T) {
	for name, cause := range map[string]func(*pair){
		"a request waits at the other node": func(p *pair) { p.nodes["b"].Apply(p.now, node.Flush{}) },
		"the writer stops":                  func(p *pair) { p.release("a") },
		"the writer drains":                 func(p *pair) { p.nodes["a"].Apply(p.now, node.DrainRequest{Ticket: 1000}) },
		"a namespace changes": func(p *pair) {
			p.write("a", node.Write{Key: store.Key{Namespace: store.SystemPrefix + "namespaces", Name: "n"}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			for _, onlyABatches := range []bool{false, true} {
				p := betweenBatches(t, onlyABatches)
				cause(p)
				p.run(time.Second)
				if !p.replicated() {
					t.Errorf("the write is still waiting a second later; only a batches: %v", onlyABatches)
				}
			}
		})
	}
}

func TestNodeThatBatchesIsNotTakenForSilent(t *testing.T) {
	for _, onlyABatches := range []bool{false, true} {
		p := betweenBatches(t, onlyABatches)
		p.run(10 * time.Second)
		if p.replicated() {
			t.Errorf("the write was fetched before its batch; only a batches: %v", onlyABatches)
		}
	}
}

func TestStoppingNodeWaitsFiveSecondsForItsLastBatch(t *testing.T) {
	p := betweenBatches(t, false)
	p.partitioned = true
	release := p.release("a")
	p.run(4900 * time.Millisecond)
	if got := p.outcome(release); got != "waiting" {
		t.Errorf("after 4.9 s the outcome is %q, want it to be waiting", got)
	}
	p.run(400 * time.Millisecond)
	if p.outcome(release) == "waiting" {
		t.Error("the request is still waiting after 5.3 s")
	}
}

func TestWritesFromBeforeARestartNeedConfirmation(t *testing.T) {
	p := betweenBatches(t, false)
	p.start("a")
	if got := p.nodes["a"].UnconfirmedRegions(); len(got) != 1 || got[0] != p.region("b") {
		t.Errorf("after the restart, the unconfirmed regions are %v, want that of b", got)
	}
	p.connect()
	p.release("a")
	p.run(time.Second)
	if got := p.nodes["a"].UnconfirmedRegions(); len(got) > 0 {
		t.Errorf("after the nodes have met, the unconfirmed regions are %v, want none", got)
	}
}

func TestExchangeInterval(t *testing.T) {
	for bound, want := range map[time.Duration]time.Duration{4 * time.Second: time.Second, time.Hour: 15 * time.Second} {
		if got := (node.Config{Propagation: node.Batched, PropagationBound: bound}).ExchangeInterval(); got != want {
			t.Errorf("a bound of %v has the interval %v, want %v", bound, got, want)
		}
	}
}

func TestBatchesNeedALongEnoughBound(t *testing.T) {
	cfg := node.DefaultConfig()
	cfg.Propagation = node.Batched
	cfg.PropagationBound = node.MinBatchedBound - 1
	if cfg.Validate() == nil {
		t.Error("a bound that is too short for batches is valid")
	}
}
