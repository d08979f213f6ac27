package membership

import (
	"slices"
	"time"

	"hearsay/clock"
	"hearsay/store"
)

// Membership is one node's part in deciding epochs. One goroutine uses it.
type Membership struct {
	self  Member // without Since
	cfg   Config
	rand  func(purpose string, a, b uint64) uint64
	owner Owner

	hardState HardState
	dirty     bool // since the last Save

	now            time.Duration                  // Reading.Mono of the last input, as all times here
	startedAt      time.Duration                  // the first input
	lastSeen       map[store.NodeID]time.Duration // when there was a stream to each member and newcomer
	newcomers      []newcomer                     // sorted by node
	removal        removal
	leaving        bool
	grantorCheckAt time.Duration
	switchedOff    []store.NodeID // by an operator's word
	quorum         quorum
	adoptedAt      time.Duration
	grantorsAt     time.Duration   // when the last epoch with other grantors was adopted
	grantsExpired  clock.Timestamp // see memberReport
	lastAsked      store.NodeID    // for admission
	proposal       *proposal
	init           *initAttempt
	recovery       *recoveryAttempt
	due            time.Duration // the next work for Tick
	out            []Envelope
}

const never = time.Duration(1<<63 - 1)

// Owner is the node of a Membership.
type Owner interface {
	// NextTimestamp returns a timestamp above all that the node has closed, assigned or applied.
	NextTimestamp() clock.Timestamp
	// Resolved returns the node's resolved timestamp.
	Resolved() clock.Timestamp
	// Held returns the node's writes of id, sorted, superseded ones and the present step included.
	// It reports false while the node installs a snapshot.
	Held(id store.NodeID) ([]SeqRange, bool)
	// Wall returns the present Reading.Wall.
	Wall() int64
	// Tiebreaker returns the nearest peer of another region, if known.
	Tiebreaker() store.NodeID
	// Stopped returns the members, sorted, that stopped because their timestamps ran ahead. It
	// returns none if this node did too, or if clocks outside removable differ.
	Stopped(removable []store.NodeID) []store.NodeID
	// ClocksAgree reports whether the newcomer's clock and this node's timestamps allow it to join.
	ClocksAgree(id store.NodeID) bool
}

// New restores hardState, which is zero on the first start. It ignores self.Since.
func New(self Member, cfg Config, hardState HardState, owner Owner, rand func(purpose string, a, b uint64) uint64) *Membership {
	self.Since = clock.Timestamp{}
	r := &Membership{self: self, cfg: cfg, rand: rand, owner: owner, hardState: hardState, startedAt: never}
	r.quorum.since.Wall = hardState.QuorumAt
	r.resetLastSeen(&hardState.Epoch)
	return r
}

func (r *Membership) advanceTo(now time.Duration) {
	r.now, r.startedAt = now, min(r.startedAt, now)
}

// Epoch returns the last epoch that this node knows. The caller must not change it.
func (r *Membership) Epoch() *Epoch { return &r.hardState.Epoch }

// IsMember reports whether this node is a member.
func (r *Membership) IsMember() bool { return r.hardState.Epoch.hasMember(r.self.Node) }

// MinTimestamp returns the bound above which this node may close nothing until the next epoch, if
// there is one. This node has proposed members that write above it.
func (r *Membership) MinTimestamp() (clock.Timestamp, bool) {
	return r.hardState.MinTimestamp, !r.hardState.MinTimestamp.IsZero()
}

// Admitting reports whether this node has accepted an epoch with a new member, and awaits the
// decision.
func (r *Membership) Admitting() bool {
	return slices.ContainsFunc(r.hardState.Value.Members, func(m Member) bool {
		known, _ := r.hardState.Epoch.Member(m.Node)
		return known.Since != m.Since
	})
}

// Save returns the HardState, and whether it changed since the last call.
func (r *Membership) Save() (HardState, bool) {
	dirty := r.dirty
	r.dirty = false
	return r.hardState, dirty
}

// TakeMessages returns the messages to send once the HardState is durable.
func (r *Membership) TakeMessages() []Envelope {
	out := r.out
	r.out = nil
	return out
}

// NextTick returns the Reading.Mono of the next work for Tick.
func (r *Membership) NextTick() time.Duration {
	if r.Replaced() {
		return never
	}
	return min(r.due, r.quorum.due)
}

// Tick does what is due. There is a stream to each of peers.
func (r *Membership) Tick(now time.Duration, peers func() []store.NodeID) {
	r.advanceTo(now)
	if r.Replaced() {
		return
	}
	r.checkQuorum(peers)
	if now < r.due {
		return
	}
	up := peers()
	for _, id := range up {
		r.markSeen(id)
	}
	r.noteGrantsExpired()
	if r.leaving && r.IsMember() {
		r.requestLeave()
	}
	if r.tickRecovery() {
		return
	}
	switch {
	case r.hardState.Epoch.Number == 0:
		r.tickInit()
	case !r.IsMember() && r.leaving:
		r.due = never
	case !r.IsMember():
		r.requestJoin(up)
	case r.proposal != nil && r.mayPropose(r.proposal) && !r.proposal.awaitsReports(&r.hardState.Epoch):
		r.due = now + r.retryDelay()
		r.propose(r.proposal)
	case r.proposal != nil, r.hardState.Value.Number > 0, !r.hardState.MinTimestamp.IsZero(), len(r.hardState.RejectedNodes) > 0, r.wantsNewEpoch(), r.staying():
		r.startProposal()
	case r.grantorCheckAt == 0:
		r.scheduleGrantorCheck()
	case now >= r.grantorCheckAt && r.shouldChangeGrantors(up):
		r.startProposal()
	case now >= r.grantorCheckAt:
		r.scheduleGrantorCheck()
	default:
		r.due = r.grantorCheckAt // only noteGrantsExpired was due
	}
}

// scheduleGrantorCheck draws the time of the next check, so that regions seldom compete. One ballot
// serves all.
func (r *Membership) scheduleGrantorCheck() {
	if r.adoptedAt == 0 {
		r.adoptedAt, r.grantorsAt = r.now, r.now // it may have granted leases before a restart
	}
	r.grantorCheckAt = r.now + r.cfg.BatchDelay + time.Duration(r.rand("regrant", uint64(r.now), 0)%uint64(r.cfg.RetryTimeout))
	r.due = r.grantorCheckAt
	if r.grantsExpired.IsZero() {
		r.due = min(r.due, r.grantorsAt+r.cfg.GrantExpiry)
	}
}

func (r *Membership) wantsNewEpoch() bool {
	removals := r.nextRemovals()
	admit := r.admissible(removals)
	if len(removals) > 0 && (len(r.removal.forget)+len(r.removal.leave) > 0 || r.startsRemoval(removals)) {
		return true
	}
	return slices.ContainsFunc(admit, func(m Member) bool {
		i, _ := r.findNewcomer(m.Node)
		return r.now-r.newcomers[i].askedAt < 2*r.cfg.RetryTimeout
	})
}

// startsRemoval reports whether this node starts a ballot for removals that all know of. The first
// remaining member does, and after a pause any.
func (r *Membership) startsRemoval(removals []store.NodeID) bool {
	return r.now-r.adoptedAt >= removalPause*r.cfg.RetryTimeout || !slices.ContainsFunc(r.hardState.Epoch.Members, func(m Member) bool {
		return m.Node < r.self.Node && !r.silent(m.Node) && !slices.Contains(removals, m.Node)
	})
}

func (r *Membership) retryDelay() time.Duration {
	return r.cfg.RetryTimeout + time.Duration(r.rand("roster patience", uint64(r.now), 0)%uint64(r.cfg.RetryTimeout))
}

// ObservePeer records a stream to peer, and sends it the present epoch if it is behind.
func (r *Membership) ObservePeer(now time.Duration, peer store.NodeID, epoch uint64) {
	r.advanceTo(now)
	r.markSeen(peer)
	if epoch < r.hardState.Epoch.Number {
		r.send(Message{Step: Decided, Value: r.hardState.Epoch}, peer)
	}
	if !r.IsMember() && r.due == never {
		r.due = now
	}
}

// AnnounceEpoch sends the present epoch, if there is one, to nodes that may not belong to this cluster.
func (r *Membership) AnnounceEpoch(to ...store.NodeID) {
	if r.hardState.Epoch.Number > 0 {
		r.send(Message{Step: Decided, Value: r.hardState.Epoch}, to...)
	}
}

// Receive ignores a message that does not fit, because its sender tries again.
func (r *Membership) Receive(now time.Duration, from store.NodeID, m *Message) {
	r.advanceTo(now)
	if r.Replaced() {
		return
	}
	r.switchedOff = slices.DeleteFunc(r.switchedOff, func(id store.NodeID) bool { return id == from })
	switch m.Step {
	case JoinRequest:
		r.receiveJoinRequest(from, m)
	case LeaveRequest:
		r.receiveLeaveRequest(from, m)
	case Decided:
		r.receiveDecided(from, m.Value)
	case Prepare:
		r.receivePrepare(from, m)
	case Accept:
		r.receiveAccept(from, m)
	case Promise, Accepted, Reject:
		r.receiveVote(from, m)
	case CheckQuorum:
		r.receiveCheckQuorum(from, m)
	case QuorumAck:
		r.receiveQuorumAck(from, m)
	case Claim, ClaimGranted, ClaimRefused, ClaimReleased:
		r.receiveClaimStep(from, m)
	}
}

func (r *Membership) receiveDecided(from store.NodeID, e Epoch) {
	switch own := &r.hardState.Epoch; {
	case r.ignoresEpoch(from, &e):
	case own.Number > 0 && e.Cluster != own.Cluster:
		r.receiveForeignEpoch(e)
	case e.Number > own.Number:
		r.adopt(e)
	}
}

func (r *Membership) adopt(e Epoch) {
	old := r.hardState.Epoch
	r.hardState = HardState{Epoch: e}
	r.dirty = true
	if a := r.proposal; a != nil && len(without(e.Members, a.removals)) < len(e.Members) {
		r.countFailedRemoval()
	} else {
		r.removal.failures = 0
	}
	r.finishInit(ErrClusterExists)
	r.proposal, r.recovery = nil, nil
	r.lastAsked = "" // this epoch's proposer admits the next newcomers too
	r.due, r.grantorCheckAt = r.now, 0
	if r.adoptedAt = r.now; r.grantorsAt == 0 || slices.ContainsFunc(e.GrantorSets, func(g GrantorSet) bool { return g.Epoch > old.Number }) {
		r.grantorsAt, r.grantsExpired = r.now, clock.Timestamp{}
	}
	r.removal.forget = slices.DeleteFunc(r.removal.forget, func(id store.NodeID) bool { return !e.hasMember(id) })
	r.newcomers = slices.DeleteFunc(r.newcomers, func(m newcomer) bool { return e.hasMember(m.Node) })
	r.removal.leave = nil // they ask again once the new members hold their writes
	// Newcomers without room ask again.
	r.newcomers = r.newcomers[:min(len(r.newcomers), max(0, r.cfg.MaxMembers-len(e.Members)))]
	r.resetLastSeen(&old)
	r.resetQuorum()
	if r.IsMember() {
		r.leaving = false // its owner calls Leave again
	}
}

func insert(ids []store.NodeID, id store.NodeID) []store.NodeID {
	i, has := slices.BinarySearch(ids, id)
	if has {
		return ids
	}
	return slices.Insert(ids, i, id)
}
