package spec

// An InitClause is one rule of the protocol that makes `cluster init` create at most one cluster.
// Before creating a cluster, a node must claim the other nodes that it knows, which means asking
// each of them to take part in no other cluster's creation. Each attempt to claim them is called a
// round.
type InitClause uint32

// The clauses of Init.
const (
	AwaitGrant        InitClause = 1 << iota // a node creates a cluster only after the other node has granted its claim
	OneClaim                                 // a node grants one claim at a time
	ClaimKept                                // a node still knows which claim it has granted after a restart
	NoExpiry                                 // a grant lasts until the claimant releases it
	GrantNamesRound                          // a grant counts only for the round of claims that asked for it
	ReleaseNamesRound                        // a release frees only the claim of the round that has ended
)

// AllInitClauses is the complete protocol.
const AllInitClauses = ReleaseNamesRound<<1 - 1

// claimants is the number of nodes that run init. They are called A and B, and both try to claim
// node C.
const claimants = 2

// Init models two nodes that run `cluster init` concurrently and have only one peer in common,
// which is the minimum that the protocol requires. A message may arrive at any time after it was
// sent, any number of times, or never.
type Init struct {
	On     InitClause
	Rounds int // the number of rounds of claims that each node may start; at most 7
}

type claimant struct {
	round   uint8 // the latest round, starting at 1
	running bool  // whether that round is still in progress
	created bool
	// granted is the bit set of the rounds in which C has granted this node's claim, and released
	// is the bit set of the rounds for which this node has sent a release.
	granted, released uint8
}

// An InitState is a state of Init.
type InitState struct {
	nodes [claimants]claimant
	// holder and round identify the claim that C has granted. If there is none, round is 0.
	holder, round uint8
}

// Start implements System.
func (m Init) Start() InitState { return InitState{} }

func (m Init) has(c InitClause) bool { return m.On&c != 0 }

// Steps implements System.
func (m Init) Steps(s *InitState, yield func(*InitState, Step)) {
	step := func(text string, n, round uint8, change func(*InitState, *claimant)) {
		next := *s
		change(&next, &next.nodes[n])
		yield(&next, Step{Text: text, Node: n, Arg: round})
	}
	free := func(s *InitState, _ *claimant) { s.holder, s.round = 0, 0 }
	if !m.has(ClaimKept) {
		step("C restarts", 0, 0, free)
	}
	if !m.has(NoExpiry) {
		step("the grant of C expires", 0, 0, free)
	}
	for n := range uint8(claimants) {
		c := s.nodes[n]
		switch {
		case c.running:
			step("{node} ends round {arg} without a cluster", n, c.round, func(_ *InitState, c *claimant) {
				c.running = false
				c.released |= 1 << c.round
			})
			granted := contains(c.granted, c.round) || (!m.has(GrantNamesRound) && c.granted != 0)
			if granted || !m.has(AwaitGrant) {
				step("{node} creates a cluster", n, 0, func(_ *InitState, c *claimant) {
					c.running = false
					c.created = true
				})
			}
		case !c.created && int(c.round) < m.Rounds:
			step("{node} begins round {arg}", n, c.round+1, func(_ *InitState, c *claimant) {
				c.round++
				c.running = true
			})
		}
		for round := uint8(1); round <= c.round; round++ {
			if s.round == 0 || !m.has(OneClaim) {
				step("C grants claim {arg} of {node}", n, round, func(s *InitState, c *claimant) {
					s.holder, s.round = n, round
					c.granted |= 1 << round
				})
			}
			if contains(c.released, round) && s.holder == n && (s.round == round || !m.has(ReleaseNamesRound)) {
				step("C receives the release of claim {arg} of {node}", n, round, free)
			}
		}
	}
}

// Violation implements System.
func (m Init) Violation(s *InitState) (invariant, how string) {
	if s.nodes[0].created && s.nodes[1].created {
		return "OneCluster", "A and B have each created a cluster"
	}
	return "", ""
}

// Interchangeable implements System. The model is small enough without symmetry.
func (m Init) Interchangeable() int { return 1 }

// Rename implements System.
func (m Init) Rename(s *InitState, _ renaming) InitState { return *s }

// Describe implements System.
func (m Init) Describe(_, _ *InitState, step Step) string { return step.String() }
