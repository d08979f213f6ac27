package gossip_test

import (
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/store"
)

// checkCovered fails the test unless the version vector of s has seq for origin.
func (n *net) checkCovered(s *site, origin store.Origin, seq uint64) {
	n.t.Helper()
	if got := s.replica.vector.At(origin); got != seq {
		n.t.Fatalf("writes of %s at %s are covered up to %d, want %d", origin.Node, s.peer.ID, got, seq)
	}
}

// checkCoveredByAll fails the test unless all sites cover origin up to seq.
func (n *net) checkCoveredByAll(origin store.Origin, seq uint64) {
	n.t.Helper()
	for _, s := range n.sites {
		n.checkCovered(s, origin, seq)
	}
}

// lag returns how far the resolved timestamp of s is behind the current time.
func (n *net) lag(s *site) time.Duration { return clock.TimeOf(n.now.Wall).Sub(s.Resolved().Wall) }

// stableAge returns how far the stable timestamp of s is behind the current time.
func (n *net) stableAge(s *site) time.Duration { return clock.TimeOf(n.now.Wall).Sub(s.Stable().Wall) }

// checkResolved fails the test if a site's resolved timestamp passes a write that the site lacks.
func (n *net) checkResolved() {
	n.t.Helper()
	for _, s := range n.sites {
		resolved := s.Resolved()
		for _, e := range n.wrote {
			if e.Version.Timestamp.Compare(resolved) > 0 {
				continue
			}
			if got := s.replica.vector.At(e.Version.Origin); got < e.Seq {
				n.t.Fatalf("at %v Resolved of %s, under epoch %d, is %v and passes write %d of %v, stamped %v, of which it holds %d",
					n.now.Mono, s.peer.ID, s.Membership().Epoch().Number, resolved, e.Seq, e.Version.Origin, e.Version.Timestamp, got)
			}
		}
	}
}

// checkLag fails the test unless Resolved of s is at most limit behind.
func (n *net) checkLag(s *site, limit time.Duration) {
	n.t.Helper()
	if got := n.lag(s); got > limit {
		n.t.Errorf("Resolved of %s is %v behind, want at most %v", s.peer.ID, got, limit)
	}
}

// checkEqual fails the test unless s has caught up with other: entries, version vector and stable
// timestamp.
func (n *net) checkEqual(s, other *site) {
	n.t.Helper()
	if !s.replica.vector.Covers(other.replica.vector) {
		n.t.Errorf("%s covers %v, want %v", s.peer.ID, s.replica.vector, other.replica.vector)
	}
	for key, e := range other.replica.entries {
		if s.replica.entries[key] != e {
			n.t.Fatalf("%s holds %v under %v, want that of %s", s.peer.ID, s.replica.entries[key], key, other.peer.ID)
		}
	}
	if got, want := len(s.replica.entries), len(other.replica.entries); got != want {
		n.t.Errorf("%s holds %d entries, want the %d of %s", s.peer.ID, got, want, other.peer.ID)
	}
	if s.NeedsSnapshot() {
		n.t.Errorf("%s still needs a snapshot", s.peer.ID)
	}
	n.checkLag(s, 5*n.cfg.StatusInterval)
	if age := n.stableAge(s); age > 2*n.cfg.GCMinAge {
		n.t.Errorf("Stable of %s is %v old", s.peer.ID, age)
	}
}

// countStatuses returns how many of the statuses that one site has sent another match.
func (n *net) countStatuses(from, to *site, matches func(*gossip.Status) bool) (count int) {
	for _, m := range n.sent {
		if s, ok := m.Message.(*gossip.Status); ok && m.From == from.peer.ID && m.To == to.peer.ID && matches(s) {
			count++
		}
	}
	return count
}

// checkEvents fails the test unless s has reported the event with the given name exactly want
// times.
func (n *net) checkEvents(s *site, name string, want int) {
	n.t.Helper()
	if got := s.replica.count(name); got != want {
		n.t.Errorf("%s has reported %s %d times, want %d", s.peer.ID, name, got, want)
	}
}
