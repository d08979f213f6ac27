package sim_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node/fault"
	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/generate"
	"hearsay/sim/invariant"
	"hearsay/store"
)

// churnPerSeed is the number of runs of TestChurnSeeds for each of -seeds. These runs are short.
const churnPerSeed = 5

// TestChurnSeeds runs plans that are dense in changes of membership and wrong clocks.
func TestChurnSeeds(t *testing.T) {
	runs := churnPerSeed * *seeds
	if !testenv.Long() {
		runs = min(runs, 10)
	}
	covered := coverage{}
	for i := range uint64(runs) {
		cfg := generate.Churn(*firstSeed + i)
		if err := cfg.Validate(); err != nil {
			t.Fatalf("seed %d: %v", cfg.Seed, err)
		}
		replay := fmt.Sprintf("hearsay sim explore --churn --first-seed %d --seeds 1", cfg.Seed)
		removals := newRemovalWatcher()
		r := engine.Run(cfg, removals)
		if r.Violation != nil {
			t.Errorf("%v\nreplay: %s", r.Violation, replay)
		}
		if i%churnPerSeed == 0 {
			if d := r.Compare(engine.Run(cfg, invariant.All())); d != nil {
				t.Errorf("%v\nreplay: %s", d, replay)
			}
		}
		covered.add("a disk was rolled back", r.Stats.DisksRolledBack > 0)
		covered.add("the cluster was recovered", r.Stats.ClustersCreated > 1)
		covered.add("a clock was outvoted", r.Stats.Count("clock_skew_detected") > 0)
		covered.add("timestamps had a lead of over a minute", removals.longestLead > time.Minute)
		covered.add("a removal discarded a write", r.Stats.UnsharedWrites > 0)
		for _, situation := range removalSituations {
			covered.add(situation, removals.reached[situation])
		}
		kinds := map[string]bool{}
		for _, f := range cfg.Faults {
			kinds[f.Spec.Kind().Name] = true
		}
		for kind := range kinds {
			covered.addFault(r, kind)
		}
	}
	if runs >= churnPerSeed*defaultSeeds {
		covered.check(t)
		for _, situation := range removalSituations {
			if want := runs / 20; covered[situation] < want {
				t.Errorf("in only %d of %d runs %s, want at least %d", covered[situation], runs, situation, want)
			}
		}
	}
}

// In this run, two stopped nodes are forgotten, and restart while the news of that is lost. They
// would grant each other leases if the operator had declared them switched off.
func TestChurnOperatorMakesNoFalseDeclaration(t *testing.T) {
	cfg := generate.Churn(1799815292793)
	const longer = 7 * time.Second // than a restarted grantor waits for such news
	cfg.For += longer
	loss := slices.IndexFunc(cfg.Faults, func(f sim.Fault) bool { return fault.Is[fault.NetEpochLoss](f.Spec) })
	cfg.Faults[loss].For += longer
	if v := engine.Run(cfg, invariant.All()).Violation; v != nil {
		t.Error(v)
	}
	cfg.CautiousForget = false
	if engine.Run(cfg, invariant.All()).Violation == nil {
		t.Error("the false declaration does no harm, so this test needs another seed")
	}
}

// Situations that a run reaches only if its faults lead to a removal at the right moment.
const (
	removedTwice    = "two epochs removed members"
	removedTogether = "an epoch without a recovery removed several members"
	removedUnawares = "a node still got statuses a second after its removal, of which it knew nothing"
	removedLagging  = "a removal was decided while a remaining member lacked at least five writes"
)

var removalSituations = []string{removedTwice, removedTogether, removedUnawares, removedLagging}

// A removalWatcher notices those situations while the faults of a run last. It looks at the nodes,
// and not at the plan, because nodes refuse or postpone many of the requests in a plan.
type removalWatcher struct {
	sim.Observer
	cluster   sim.Cluster
	healed    bool
	removedAt map[store.NodeID]time.Duration
	reached   map[string]bool

	longestLead time.Duration // of any node's cluster time
}

func newRemovalWatcher() *removalWatcher {
	return &removalWatcher{Observer: invariant.All(), removedAt: map[store.NodeID]time.Duration{}, reached: map[string]bool{}}
}

func (w *removalWatcher) note(situation string, occurs bool) {
	if occurs && !w.healed {
		w.reached[situation] = true
	}
}

func (w *removalWatcher) Start(c sim.Cluster, stats *sim.Stats) {
	w.cluster = c
	w.Observer.Start(c, stats)
}

func (w *removalWatcher) Probe(late bool) sim.Agreement {
	w.healed = true
	return w.Observer.Probe(late)
}

func (w *removalWatcher) StepEnded(m sim.Machine, published bool) {
	w.Observer.StepEnded(m, published)
	if view := m.ReadView(); view != nil {
		w.longestLead = max(w.longestLead, view.LeadAt(view.Clock))
	}
	epoch := m.Node().Epoch()
	earlier := len(w.removedAt)
	for _, r := range epoch.Removed {
		if _, known := w.removedAt[r.Node]; !known {
			w.removedAt[r.Node] = w.cluster.Now()
		}
	}
	removed := len(w.removedAt) - earlier
	if removed == 0 {
		return
	}
	w.note(removedTwice, earlier > 0)
	w.note(removedTogether, removed > 1 && epoch.Recovery.Epoch != epoch.Number)
	for _, other := range w.cluster.Machines() {
		member, stays := epoch.Member(other.ID())
		isNew := member.Since == epoch.MinTimestamp
		w.note(removedLagging, stays && !isNew && lackedWrites(other, m) >= 5)
	}
}

// lackedWrites returns how many writes in the version vector of other are not in that of m.
func lackedWrites(m, other sim.Machine) (n uint64) {
	if m.ReadView() == nil || other.ReadView() == nil {
		return 0
	}
	for _, dot := range other.ReadView().Vector {
		n += dot.Seq - min(dot.Seq, m.ReadView().Vector.At(dot.Origin))
	}
	return n
}

func (w *removalWatcher) Received(m sim.Machine, message gossip.Message) {
	w.Observer.Received(m, message)
	at, removed := w.removedAt[m.ID()]
	if _, isStatus := message.(*gossip.Status); removed && isStatus && m.Node() != nil {
		_, believesIsMember := m.Node().Epoch().Member(m.ID())
		w.note(removedUnawares, believesIsMember && w.cluster.Now() > at+time.Second)
	}
}
