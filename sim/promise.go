package sim

import (
	"fmt"
	"time"

	"hearsay/store"
)

// What every run must keep. The first ten are promised to clients, the others hold among replicas.
// invariant/DESIGN.md says when each is checked.
const (
	RegionReadYourWrites = "RegionReadYourWrites" // a read that says `region` shows every write that its region had acknowledged
	Convergence          = "Convergence"          // when the network heals, all replicas become equal
	PropagationBound     = "PropagationBound"     // a write is readable everywhere within the bound, or the node says so
	HonestStaleness      = "HonestStaleness"      // no read is more stale than it says
	LastWriterWins       = "LastWriterWins"       // a write wins over all that its node had seen
	Durability           = "Durability"           // an acknowledged write survives crashes
	NoResurrection       = "NoResurrection"       // a deleted or expired key never comes back
	SessionOrder         = "SessionOrder"         // a client with a bookmark never reads backwards
	LostUpdatesReported  = "LostUpdatesReported"  // a write that a concurrent one overwrote is reported
	Expiration           = "Expiration"           // an expired value is never returned

	CompletePrefix     = "CompletePrefix"     // a node holds every write that its version vector covers
	ResolvedTimestamps = "ResolvedTimestamps" // no write appears below a resolved timestamp that did not cover it
	UniqueWrites       = "UniqueWrites"       // a number names one write everywhere
	DeterministicMerge = "DeterministicMerge" // which entry wins does not depend on the order
	SafeCollection     = "SafeCollection"     // what is collected is at every member, and hides nothing
	OneCluster         = "OneCluster"         // no node creates a second cluster
	BoundedResources   = "BoundedResources"   // batches, steps and staged values keep to their bounds
)

// A Violation is a promise that did not hold.
type Violation struct {
	Invariant string // one of the promises above, a plain word for anything else
	At        time.Duration
	Machine   store.NodeID
	Message   string
	Format    string        // the sentence without names, numbers and times: the same wherever the same is wrong
	Missing   *MissingWrite // nil where something else is wrong
}

func (v *Violation) Error() string {
	return fmt.Sprintf("sim: %s violated at %v on %s: %s", v.Invariant, v.At, v.Machine, v.Message)
}

// A MissingWrite is a write that a machine does not hold or show, though it should.
type MissingWrite struct {
	Machine int
	Key     store.Key
	Version store.Version
	Found   store.Version // what is there, or wins over it; zero for nothing
	Session int           // to whom it was owed, NoSession for nobody in particular
}
