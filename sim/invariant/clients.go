package invariant

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/clock"
	"hearsay/gossip/lease"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// This file is what clients were shown. Package consistency judges that once, when the run ends.

// A clientHistory numbers nodes as their machines, and keys as their histories.
type clientHistory struct {
	consistency.History
	asked  map[sim.OperationID]sessionWrite
	writes []*clientWrite // they enter the history last, when their outcomes are known
}

// A clientWrite is a write with a version. Its outcome is unknown until its node replies.
type clientWrite struct {
	consistency.Op
	id          sim.OperationID
	bookmark    store.Bookmark            // that came with it
	heard       bool                      // its session still waited for the reply
	farAhead    bool                      // it was stamped beyond the skew ahead of the truth
	grantsAhead map[store.NodeID]lease.ID // by grantor; see noteGrantsAhead
}

// followedSessions bounds the memory of the causal pass. BookmarkGiven follows all sessions.
const followedSessions = 512

// readOp returns a read at m without a session that was shown e, nil for nothing.
func (c *checker) readOp(m sim.Machine, h *keyHistory, e *store.Entry) consistency.Op {
	return consistency.Op{
		Session: consistency.NoSession, Node: uint32(m.Index()), Key: uint32(h.number), Kind: consistency.Get,
		Invoked: int64(c.cluster.Now()), Returned: int64(c.cluster.Now()), Version: versionOf(e),
	}
}

// noteClaims records what the answer to a read claims: the consistency of its region, and a staleness
// unless that is 0. The history knows of no excuses, so it gets a claim only if the answer misses a
// write that has none. Most answers miss nothing.
func (c *checker) noteClaims(m sim.Machine, key store.Key, e *store.Entry, began time.Duration, region bool, stale time.Duration) {
	h, shown := c.keyHistory(key), versionOf(e)
	if e == nil {
		shown = c.collectable(h, m.ReadView().Stable)
	}
	op := c.readOp(m, h, e)
	op.Invoked, op.CollectedThrough = int64(began), shown.Timestamp
	for _, a := range slices.Backward(h.regionAcks) {
		if a.Compare(shown) <= 0 {
			break
		}
		owed := !c.isExcused(&a)
		if region && a.region == c.cfg.Topology.Home[m.Index()] && a.at < began {
			// Only the greatest counts: what it had replaced went with it.
			op.Region, region = owed && !a.gone && c.answersForRegion(m), false
		}
		if owed && !a.duplicate && a.at < began-stale {
			op.Staleness = int64(stale)
		}
	}
	if op.Region || op.Staleness > 0 {
		c.clients.Add(op)
	}
}

// collectable returns the greatest version that may be collected at a stable timestamp, zero for none.
// A cache may show nothing for it, whatever was written since.
func (c *checker) collectable(h *keyHistory, stable clock.Timestamp) store.Version {
	for _, w := range slices.Backward(h.versions) {
		if due, ever := c.gcTimestamps[w.Version]; ever && due.Compare(stable) <= 0 && c.cfg.Collection == sim.Collect {
			return w.Version
		}
	}
	return store.Version{}
}

// noteWrite records that m has given w a version.
func (c *checker) noteWrite(m sim.Machine, w *sim.ClientWrite) {
	op := consistency.Op{
		Session: consistency.NoSession, Node: uint32(m.Index()), Key: uint32(c.keyHistory(w.Key).number), Outcome: consistency.Info,
		Invoked: int64(c.cluster.Now()), Returned: int64(c.cluster.Now()), Version: w.Version, Expires: w.Expires != 0, Local: true,
	}
	if w.Delete {
		op.Kind = consistency.Delete
	}
	if asked, ok := c.clients.asked[w.ID]; ok {
		delete(c.clients.asked, w.ID)
		op.Session, op.Invoked = asked.session, int64(asked.at)
	}
	c.writes[w.Version] = &clientWrite{Op: op, id: w.ID, bookmark: w.Bookmark}
	c.clients.writes = append(c.clients.writes, c.writes[w.Version])
}

// addWrites completes the history. A session that gave up cannot count on its write, but the region
// that acknowledged the write must show it.
func (h *clientHistory) addWrites() {
	for _, w := range h.writes {
		op := w.Op
		if op.Session != consistency.NoSession && !w.heard {
			unknown := op
			unknown.Outcome, op.Session = consistency.Info, consistency.NoSession
			h.Add(unknown)
			h.AddApplied(op.Node, op.Key, op.Version, op.Returned)
		}
		h.Add(op)
	}
	h.writes = nil // a step may stop the run, and then break a promise
}

// judgeClients judges the history at the end of the run. The first violation there replaces any other,
// because it happened earlier.
func (c *checker) judgeClients() {
	h, topology := &c.clients, c.cfg.Topology
	for machine, region := range topology.Home {
		h.Node(string(topology.NodeID(machine)), topology.Regions[region])
	}
	for _, known := range c.histories {
		h.Key(known.key.String())
	}
	h.addWrites()
	x := h.Index(consistency.Options{Writers: followedSessions})
	promises := map[consistency.Property]string{
		consistency.Causal: sim.SessionOrder, consistency.RegionReadYourWrites: sim.RegionReadYourWrites, consistency.HonestStaleness: sim.HonestStaleness,
	}
	var found []*sim.Violation
	for _, f := range slices.Concat(x.Sessions(), x.AnswerClaims()) {
		if promise := promises[f.Property]; promise != "" && !f.Holds() {
			found = append(found, c.violationOf(promise, &f))
		}
	}
	if found != nil {
		c.violation = slices.MinFunc(found, func(a, b *sim.Violation) int { return cmp.Compare(a.At, b.At) })
	}
}

// violationOf describes the operation that f blames.
func (c *checker) violationOf(promise string, f *consistency.Finding) *sim.Violation {
	op := c.clients.Op(f.Witness[len(f.Witness)-1])
	missing := &sim.MissingWrite{Machine: int(op.Node), Key: c.histories[op.Key].key, Version: f.Expected, Found: op.Version, Session: sim.NoSession}
	client, answer := "a client", "nothing"
	if op.Session != consistency.NoSession {
		missing.Session = int(op.Session) % c.cfg.Sessions
		client = fmt.Sprint("session ", missing.Session)
	}
	if op.Version != (store.Version{}) {
		answer = op.Version.String()
	}
	if op.Kind != consistency.Get { // a write that lost
		missing.Version, missing.Found = op.Version, f.Expected
	}
	message := fmt.Sprintf("answers the %v of %v by %s with %s, but %s", op.Kind, missing.Key, client, answer, strings.Replace(f.Reason, "%s", f.Expected.String(), 1))
	if promise == sim.HonestStaleness {
		message += fmt.Sprintf(", by more than the %v that the answer allows", time.Duration(op.Staleness))
	}
	return &sim.Violation{
		Invariant: promise, At: time.Duration(op.Returned), Machine: c.cfg.Topology.NodeID(missing.Machine), Message: message, Format: f.Reason, Missing: missing,
	}
}
