package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// These are the names under which the store keeps the node's own state, as JSON except for the
// clock bound.
const (
	metaMembership  = "membership"   // a membership.HardState
	metaClockBound  = "clock bound"  // the text of a timestamp
	metaWall        = "wall time"    // in nanoseconds
	metaProgress    = "progress"     // a gossip.SavedProgress
	metaLeases      = "leases"       // []gossip.LeaseState
	metaBootHistory = "boot history" // a bootcheck.History
	metaKnownBoots  = "known boots"  // []bootcheck.KnownBoot
	metaStopped     = "stopped"      // a stop
)

// clockBoundLead is how far the clock bound is ahead of the closed timestamps. A restart may have to
// wait as long. The bound moves once half of the lead is left, so it is also above every reading
// that judged an expiration.
const clockBoundLead = time.Second

// ReadSavedState returns the state that a node saved in st, zero if there is none.
func ReadSavedState(st store.Store) (saved gossip.SavedState, err error) {
	err = errors.Join(readMeta(st, metaMembership, &saved.Membership), readMeta(st, metaProgress, &saved.Progress),
		readMeta(st, metaLeases, &saved.Leases), readMeta(st, metaKnownBoots, &saved.Boots))
	bound, boundErr := st.Meta(metaClockBound)
	if boundErr == nil && bound != nil {
		saved.ClosedBound, boundErr = clock.ParseTimestamp(string(bound))
	}
	if boundErr != nil {
		boundErr = fmt.Errorf("read %s: %w", metaClockBound, boundErr)
	}
	return saved, errors.Join(err, boundErr)
}

// loadState reads the state that the node saved before its restart. Newest is the greatest timestamp
// that the store has held.
func (n *Node) loadState(newest clock.Timestamp) (gossip.SavedState, error) {
	past, err := ReadSavedState(n.store)
	err = errors.Join(err, readMeta(n.store, metaBootHistory, &n.bootHistory), readMeta(n.store, metaStopped, &n.stopped), readMeta(n.store, metaWall, &n.clocks.savedWall))
	n.clocks.bound, n.clocks.restartBound = past.ClosedBound, past.ClosedBound
	n.clocks.wall = max(past.ClosedBound.Wall, n.clocks.savedWall)
	n.hlc.Restore(newest)
	n.hlc.Restore(past.ClosedBound)
	n.adoptEpoch(&past.Membership.Epoch)
	return past, errors.Join(err, n.membership.removed)
}

// saveWall makes sure that a restart brings no expired key back. The clock bound does not, if the
// clock was wrong or not compared yet, and so moved no bound.
func (n *Node) saveWall() {
	if n.clocks.wall+int64(clockBoundLead/4) > max(n.clocks.bound.Wall, n.clocks.savedWall) {
		n.clocks.savedWall = n.clocks.wall + int64(clockBoundLead)
		n.saveMeta(metaWall, n.clocks.savedWall)
	}
}

// readMeta reads the state of that name in st into v. Without one v stays as it is.
func readMeta(st store.Store, name string, v any) error {
	text, err := st.Meta(name)
	if err == nil && text != nil {
		err = json.Unmarshal(text, v)
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	return nil
}

// saveMeta writes v under that name in this step.
func (n *Node) saveMeta(name string, v any) { n.putMeta(name, n.encodeMeta(name, v)) }

func (n *Node) encodeMeta(name string, v any) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		n.failf("write %s: %w", name, err)
	}
	return text
}

// putMeta writes text under that name in this step. The commit is synced: a crash must not take back a
// promise or a ballot.
func (n *Node) putMeta(name string, text []byte) {
	n.step.mustSync = true
	if err := n.openBatch().SetMeta(name, text); err != nil {
		n.failf("write %s: %w", name, err)
	}
}

// saveState writes the state that has changed in this step.
func (n *Node) saveState() {
	n.saveWall()
	if leaseGroups, changed := n.engine.SaveLeases(); changed {
		n.saveMeta(metaLeases, leaseGroups)
	}
	if knownBoots, changed := n.engine.SaveBoots(); changed {
		n.saveMeta(metaKnownBoots, knownBoots)
	}
	if hardState, changed := n.engine.Membership().Save(); changed {
		n.saveHardState(hardState)
		n.adoptEpoch(&hardState.Epoch)
	}
}

// An epochText is the beginning of a saved membership.HardState: its JSON up to the end of the epoch.
type epochText struct {
	cluster, number uint64
	text            string
}

// saveHardState is saveMeta, but encodes each epoch once. Every vote and every answer to a quorum
// check saves the state again, and nearly all of it is the list of members.
func (n *Node) saveHardState(h membership.HardState) {
	if n.savedEpoch.text == "" || n.savedEpoch.cluster != h.Epoch.Cluster || n.savedEpoch.number != h.Epoch.Number {
		n.savedEpoch = epochText{h.Epoch.Cluster, h.Epoch.Number, `{"Epoch":` + string(n.encodeMeta(metaMembership, h.Epoch)) + ","}
	}
	rest := n.encodeMeta(metaMembership, struct {
		membership.HardState
		Epoch any `json:",omitempty"` // hides that of HardState
	}{HardState: h})
	text := append(make([]byte, 0, len(n.savedEpoch.text)+len(rest)), n.savedEpoch.text...)
	n.putMeta(metaMembership, append(text, bytes.TrimPrefix(rest, []byte("{"))...))
}

// adoptEpoch takes over whether the node is a member of e. Its timestamps are above the one that it
// was admitted with.
func (n *Node) adoptEpoch(e *membership.Epoch) {
	var m membership.Member
	if was := n.bootHistory.Cluster; n.engine != nil && was != 0 && was != e.Cluster && !n.membership.member {
		n.membership.restart = true
	}
	n.bootHistory.Cluster = e.Cluster
	m, n.membership.member = e.Member(n.cfg.ID)
	n.hlc.Restore(m.Since)
	left := n.engine != nil && n.engine.Membership().Left()
	if _, removed := e.WasRemoved(n.cfg.ID); removed && !left {
		n.membership.removed = fmt.Errorf("%w: epoch %d is without it", ErrRemoved, e.Number)
	}
}

// Unreplicated returns a function that reports whether an entry of st counts at no other node. St is the
// store of a removed node.
func Unreplicated(st store.Store) (func(*store.Entry) bool, error) {
	saved, err := ReadSavedState(st)
	if err != nil {
		return nil, err
	}
	return func(e *store.Entry) bool { return saved.Membership.Epoch.IsDiscarded(e.Version.Origin, e.Seq) }, nil
}
