package spec

import "math/bits"

// A LeaseClause is one rule of region reads.
type LeaseClause uint32

// The clauses.
const (
	HolderExpiresFirst LeaseClause = 1 << iota // a lease ends at its holder before it ends at its grantor
	OneHolderSet                               // a grantor supports one holder set at a time
	PersistHighest                             // a grantor keeps the highest holder set that it granted on disk
	WaitAtStart                                // a grantor grants nothing in the first second after a restart
	VoidOnResume                               // a machine that resumes discards the grants that it held
	GrantVector                                // a grant counts once the holder has the writes that the grantor had
	AckAllHolders                              // a write is acknowledged when every holder has it …
	AckMajority                                // … and a majority of the grantors …
	AckSynced                                  // … synced …
	AckTagged                                  // … each reporting so while its latest grant is this holder set
	ClockFirst                                 // a read takes the clock before it reads the store
	OneGrantor                                 // one grantor is added or removed at a time …
	Consent                                    // … a majority of the present grantors consents …
	ConsentKnown                               // … each of them has adopted the present set …
	ConsentFree                                // … has no earlier grant in force …
	ConsentHeld                                // … and has every write that any of them has
	HalfHorizon                                // grantors that are silent for the horizon count as consenting; they grant nothing after half of it …
	SilentReport                               // … report no writes either …
	RelearnGrantors                            // … and first learn the present grantors when they reconnect
	UnionFirst                                 // the grantors that replace silent ones hold every write that a reachable member holds
	RejectBehind                               // a grantor rejects a holder that knows an older grantor set
	ReportBehind                               // a writer ignores reports of nodes that know a newer grantor set
	RegrantOnChange                            // a node that learns of new grantors needs new grants
)

// AllLeaseClauses is the protocol.
const AllLeaseClauses = RegrantOnChange<<1 - 1

const (
	leaseNodes     = 3
	maxHolderSets  = 4 // including the first one and index 0, which means none
	maxWrites      = 3
	maxGrantorSets = 3 // including the first one
)

// LeaseBounds limit a run of Leases.
type LeaseBounds struct {
	Writes     int // to the one key; at most 3
	HolderSets int // besides the first; at most 2
	Crashes    int
	Suspends   int // of whole machines, including their clocks
	Slow       int // reads that pause between their two steps
	Changes    int // of the grantors; at most 2
	Grantors   int // at the start; all three if 0
	Silent     int // nodes that may be silent for the horizon
}

// Leases models one region of three nodes and one key.
//
// A lease has no length. It has one end at the holder and one at the grantor, and the clauses
// decide which comes first.
//
// Steps that only make a violation easier happen at once. A grant reaches all holders. Leases last
// until their grantor grants another holder set. The writer learns at once that a node holds its
// write, and acknowledges it. Received data is synced at once or, before a crash, never.
type Leases struct {
	On     LeaseClause
	Bounds LeaseBounds
}

// A grant is a lease as its holder sees it.
type grant struct {
	holderSet uint8 // 0 if there is none
	missing   uint8 // writes that the grantor had and the holder still lacks
}

// A leaseNode is one node. Bit i of a set of writes is the i-th write by timestamp.
type leaseNode struct {
	has, synced  uint8
	granted      uint8 // the highest holder set granted
	forgot       bool  // it crashed and no longer knows of leases that may be running
	suspended    bool
	silent       bool  // it was out of touch with the majority for half the horizon
	grantorEpoch uint8 // the latest grantor set that it has adopted
	grants       [leaseNodes]grant
}

// A slowRead has done its first step: it took the clock, or read the store.
type slowRead struct {
	running  bool
	node     uint8
	top      uint8 // the newest write seen, counted from 1
	expected uint8 // the newest write acknowledged when the read began
}

// A LeaseState is a state of Leases.
type LeaseState struct {
	nodes        [leaseNodes]leaseNode
	holderSets   [maxHolderSets]uint8 // the nodes that may serve region reads, by number
	writers      [maxWrites]uint8
	ackedBy      [maxWrites]uint8 // nodes that reported the write to its writer; 0 if no writer waits
	written      uint8            // number of writes
	acked        uint8            // a set
	proposed     uint8            // number of holder sets, including the first
	crashes      uint8
	suspends     uint8
	reads        uint8
	read         slowRead
	stale        uint8 // the slow read returned this write, counted from 1, although expected was due
	expected     uint8
	grantorSets  [maxGrantorSets]uint8 // the grantors after each change
	grantorEpoch uint8
}

// Start implements System. Every node has granted the first holder set, which is all nodes, and all
// leases have expired.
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

// top returns the newest write of a set, counted from 1.
func top(set uint8) uint8 { return uint8(bits.Len8(set)) }

// holdsLease reports whether node n may serve region reads.
func (s *LeaseState) holdsLease(n uint8) bool {
	node := &s.nodes[n]
	if node.suspended || s.holderSets[node.granted]>>n&1 == 0 {
		return false
	}
	var from uint8
	for g, by := range node.grants {
		if by.holderSet != 0 && by.holderSet == node.granted && by.missing == 0 {
			from |= 1 << g
		}
	}
	return isMajority(from, s.grantorSets[node.grantorEpoch])
}

func isMajority(some, all uint8) bool { return 2*bits.OnesCount8(some&all) > bits.OnesCount8(all) }
