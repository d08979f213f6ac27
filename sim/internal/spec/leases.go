package spec

import "math/bits"

// A LeaseClause is one rule of the lease protocol that implements region reads.
type LeaseClause uint32

// The clauses of Leases. A holder set is a numbered set of the nodes that may hold leases at the
// same time. A node confirms a write by telling the writer that it has the write.
// gossip/lease/DESIGN.md describes the protocol.
//
// StoppedGrantsNothing, StoppedConfirmsNothing and RelearnGrantors are assumptions, which no node
// can enforce. An operator vouches for them by declaring grantors switched off.
const (
	// HolderExpiresFirst says that a lease expires at its holder before it expires at its grantor.
	HolderExpiresFirst LeaseClause = 1 << iota
	// OneHolderSet says that a grantor grants leases to only one holder set at a time.
	OneHolderSet
	// PersistHighest says that a grantor stores the number of the highest holder set that it has
	// granted on its disk.
	PersistHighest
	// WaitAtStart says that a grantor grants nothing in the first second after a restart.
	WaitAtStart
	// VoidOnResume says that a machine that resumes from suspension discards the grants that it
	// held.
	VoidOnResume
	// GrantVector says that a grant is valid only once the holder has the writes that the grantor
	// had.
	GrantVector
	// AckAllHolders says that a write is acknowledged only when every holder has it.
	AckAllHolders
	// AckMajority says that a write is acknowledged only when a majority of the grantors has it.
	AckMajority
	// AckSynced says that a node confirms a write only after syncing it.
	AckSynced
	// AckTagged says that a confirmation counts only if its sender last granted leases to the same
	// holder set as the writer.
	AckTagged
	// ClockFirst says that a read checks the clock before it reads the store.
	ClockFirst
	// OneGrantor says that a change of grantors adds or removes only one.
	OneGrantor
	// Consent says that a majority of the current grantors must consent to a change.
	Consent
	// ConsentKnown says that a grantor consents only after adopting the current grantor set.
	ConsentKnown
	// ConsentFree says that a grantor consents only when its grants under earlier grantor sets have
	// expired.
	ConsentFree
	// ConsentHeld says that each consenting grantor has every write that any of them has.
	ConsentHeld
	// StoppedGrantsNothing says that grantors which are replaced without their consent have
	// stopped, and that their grants have expired.
	StoppedGrantsNothing
	// StoppedConfirmsNothing says that such a grantor confirms no writes either.
	StoppedConfirmsNothing
	// RelearnGrantors says that such a grantor, if it returns, learns the current grantor set
	// before it does anything else.
	RelearnGrantors
	// UnionFirst says that before unreachable grantors are replaced, the new grantors must have
	// every write that any reachable member has.
	UnionFirst
	// RejectBehind says that a grantor grants no lease to a node that knows only an older grantor
	// set.
	RejectBehind
	// ReportBehind says that a writer ignores confirmations from nodes that know a newer grantor
	// set than it does.
	ReportBehind
	// RegrantOnChange says that a node that learns of a new grantor set discards its grants and
	// must get new ones.
	RegrantOnChange
)

// AllLeaseClauses is the complete protocol.
const AllLeaseClauses = RegrantOnChange<<1 - 1

const (
	leaseNodes     = 3
	maxHolderSets  = 4 // the initial set of lease holders, two later ones, and index 0, which means none
	maxWrites      = 3
	maxGrantorSets = 3 // including the initial set
)

// LeaseBounds limits the state space of Leases.
type LeaseBounds struct {
	Writes     int // writes to the single key; at most 3
	HolderSets int // how often the set of lease holders may change; at most 2
	Crashes    int
	Suspends   int // suspensions of a whole machine, which also stop its clock
	Slow       int // reads that pause between checking the clock and reading the store
	Changes    int // changes of the grantor set; at most 2
	Grantors   int // the initial number of grantors; 0 means all three nodes
	Stopped    int // how many nodes may stop and be replaced as grantors
}

// Leases models one region with three nodes and one key.
//
// The model has no time, so a lease has no duration. Instead, its expiry at the holder and its
// expiry at the grantor are separate events, and the clauses determine which comes first.
//
// To keep the state space small, steps that can only make a violation more likely happen
// immediately. A grant reaches all lease holders at once, and leases last until their grantor
// grants leases to another set of holders. A writer learns immediately that a node has its write,
// and acknowledges as soon as it may. Received data is either synced immediately or, if a crash
// follows, not at all.
type Leases struct {
	On     LeaseClause
	Bounds LeaseBounds
}

// A grant is a lease as its holder sees it.
type grant struct {
	holderSet uint8 // the number of the set of lease holders that the grant is for; 0 if there is no grant
	missing   uint8 // writes that the grantor had and the holder still lacks
}

// A leaseNode is the state of one node. In a set of writes, bit i is the write with the i-th
// smallest timestamp.
type leaseNode struct {
	has, synced  uint8
	granted      uint8 // the number of the latest set of lease holders to which the node has granted leases
	forgot       bool  // it crashed, and no longer knows which of its grants may still be valid
	suspended    bool
	stopped      bool  // the node has stopped, and was replaced as a grantor
	grantorEpoch uint8 // the latest grantor set that it has adopted
	grants       [leaseNodes]grant
}

// A slowRead is a read that has paused after its first step, which is either checking the clock or
// reading the store.
type slowRead struct {
	running  bool
	node     uint8
	seen     uint8 // the newest write that it has seen, numbered from 1
	expected uint8 // the newest write acknowledged when the read began
}

// A staleRead is a slow read that has violated the guarantee. The zero value means that none has.
type staleRead struct {
	returned uint8 // the write that it returned, numbered from 1; 0 for none
	expected uint8 // a newer write, which had been acknowledged before the read began
}

// A LeaseState is a state of Leases.
type LeaseState struct {
	nodes        [leaseNodes]leaseNode
	holderSets   [maxHolderSets]uint8 // the successive sets of nodes that may hold leases, as bit sets
	writers      [maxWrites]uint8
	ackedBy      [maxWrites]uint8 // by write: the nodes that have confirmed it to its writer; 0 if the writer is not waiting
	written      uint8            // the number of writes
	acked        uint8            // the set of acknowledged writes
	proposed     uint8            // the number of sets in holderSets, including the initial one
	crashes      uint8
	suspends     uint8
	reads        uint8
	read         slowRead
	staleRead    staleRead
	grantorSets  [maxGrantorSets]uint8 // the grantors after each change
	grantorEpoch uint8
}

// Start implements System. Initially, all nodes belong to the first set of lease holders. Every
// node has granted leases to that set, but all of those leases have expired.
func (m Leases) Start() LeaseState {
	var s LeaseState
	s.holderSets[1] = 1<<leaseNodes - 1
	s.proposed = 1
	s.grantorSets[0] = 1<<leaseNodes - 1
	if m.Bounds.Grantors > 0 {
		s.grantorSets[0] = 1<<m.Bounds.Grantors - 1
	}
	for n := range s.nodes {
		s.nodes[n].granted = 1
	}
	return s
}

func (m Leases) has(c LeaseClause) bool { return m.On&c != 0 }

// holdsLease reports whether node n may serve region reads.
func (s *LeaseState) holdsLease(n uint8) bool {
	node := &s.nodes[n]
	if node.suspended || !contains(s.holderSets[node.granted], n) {
		return false
	}
	var grantors uint8
	for grantor, g := range node.grants {
		if g.holderSet != 0 && g.holderSet == node.granted && g.missing == 0 {
			grantors |= 1 << grantor
		}
	}
	return isMajority(grantors, s.grantorSets[node.grantorEpoch])
}

func isMajority(some, all uint8) bool { return 2*bits.OnesCount8(some&all) > bits.OnesCount8(all) }
