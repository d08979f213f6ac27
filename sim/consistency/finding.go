package consistency

import (
	"fmt"
	"slices"
	"strings"

	"hearsay/store"
)

// A Property is a consistency property. Its value is the name that scenario files use.
type Property string

// The properties that Check examines. DESIGN.md defines them.
const (
	NoThinAirReads       Property = "no_thin_air_reads"
	ReadYourWrites       Property = "read_your_writes"
	MonotonicReads       Property = "monotonic_reads"
	MonotonicWrites      Property = "monotonic_writes"
	WritesFollowReads    Property = "writes_follow_reads"
	Causal               Property = "causal"
	CausalSnapshot       Property = "causal_snapshot"
	MonotonicBookmarks   Property = "monotonic_bookmarks"
	RegionReadYourWrites Property = "region_read_your_writes"
	HonestStaleness      Property = "honest_staleness"
	BoundedStaleness     Property = "bounded_staleness"
	NoLWWInversion       Property = "no_lww_inversion"
	Linearizable         Property = "linearizable"
	NoLostUpdates        Property = "no_lost_updates"
	Convergence          Property = "convergence"
	NoLostAckedWrite     Property = "no_lost_acked_write"
	NoResurrection       Property = "no_resurrection"
	HLCMonotone          Property = "hlc_monotone"
	HLCBounded           Property = "hlc_bounded"
	Availability         Property = "availability"
)

// The reasons for a violation. In each, %s stands for the version that the operation should have
// seen.
const (
	ownWrite        = "its session had already written %s"
	ownRead         = "its session had already read %s"
	writtenByWriter = "its session had read a write whose writer had first written %s"
	readByWriter    = "its session had read a write whose writer had first read %s"
	inItsPast       = "its causal past contains %s"
	inPastOfList    = "the same list returned a write whose causal past contains %s"
	ackedBefore     = "%s was acknowledged before it began"
	ackedInRegion   = "its region had acknowledged %s before it began"
	endedBefore     = "an operation that ended before it began had seen %s"
	appliedBefore   = "the node had already written or applied %s"
	deletedBefore   = "the delete %s was acknowledged long before"
	sharedVersion   = "%s is another write with this version"
)

// A Finding is the result of checking one property.
type Finding struct {
	Property Property `json:"name"`
	// Checked is the number of cases to which the property applies, and Violations is the number
	// that violate it. A case is an operation, except for Convergence and NoLostAckedWrite, where
	// it is a key, and for CausalSnapshot, where it is a whole list.
	Checked    uint64 `json:"checked"`
	Violations uint64 `json:"violations"`
	// Undecided is the number of cases that are only possibly a lost update.
	Undecided uint64 `json:"undecided,omitempty"`
	// Witness lists the numbers of the operations that prove the earliest violation. The violating
	// operation comes last.
	Witness []uint32 `json:"-"`
	// Message describes the earliest violation. If there is none, it may say why cases are
	// undecided or why nothing was checked.
	Message string `json:"message,omitempty"`
	// Reason is the cause of that violation without any names or times, so it can be used to group
	// similar violations. It may have a placeholder for the expected write, which ReasonWith fills
	// in.
	Reason string `json:"-"`
	// Expected is the oldest version that the violating operation was allowed to see, or zero if
	// the violation is not about a version. It corresponds to the %s in Reason.
	Expected store.Version `json:"-"`
}

// ReasonWith returns the cause of the earliest violation, in which expected describes the expected
// write.
func (f *Finding) ReasonWith(expected string) string {
	return strings.Replace(f.Reason, "%s", expected, 1)
}

// Holds reports whether no violation was found. This is also true if nothing was checked.
func (f *Finding) Holds() bool { return f.Violations == 0 }

// addViolation counts a violation by op. If op began before every other violating operation so far,
// f.Witness and f.Message are replaced to describe op, and addViolation returns true.
//
// expected is the slot (see Index) of the version that op should have seen, and that version
// replaces the %s in reason. If expected is none, reason must not contain a %s. If via is not nil,
// it returns the operations that link the expected write to op.
func (x *Index) addViolation(f *Finding, op, expected uint32, reason string, via func() []uint32) bool {
	x.record(f, op, tally{violations: 1})
	if len(f.Witness) > 0 && x.h.ops[op].Invoked >= x.h.ops[f.Witness[len(f.Witness)-1]].Invoked {
		return false
	}

	f.Witness = nil
	f.Message = x.describe(op)
	f.Reason = reason
	f.Expected = store.Version{}
	if expected == none {
		f.Message += ", but " + reason
	} else {
		f.Message += ", but " + f.ReasonWith(x.describeVersion(expected))
		f.Expected = x.h.storeVersion(x.versions[expected])
		f.addWitness(x.writer[expected])
	}
	if via != nil {
		f.addWitness(via()...)
	}
	if slot := x.slot[op]; slot != none {
		f.addWitness(x.writer[slot])
	}
	f.addWitness(op)
	return true
}

// addWitness appends ops to the witness, removing any earlier occurrences of them.
func (f *Finding) addWitness(ops ...uint32) {
	for _, op := range ops {
		if op == none {
			continue
		}
		f.Witness = append(slices.DeleteFunc(f.Witness, func(seen uint32) bool { return seen == op }), op)
	}
}

// describe says who invoked an operation, on which key and node, and which version it wrote or
// found.
func (x *Index) describe(op uint32) string {
	h := x.h
	o := &h.ops[op]
	client := "a client"
	if o.Session != none {
		client = fmt.Sprint("session ", o.Session)
	}
	at := fmt.Sprintf("%s at %s (operation %d)", h.keys.values[o.Key], h.nodes.values[o.Node], op)

	found := "nothing"
	switch slot := x.slot[op]; {
	case slot == none && o.Outcome == Info && o.Kind.IsWrite() && o.found():
		found = x.versionText(x.find(o.Key, o.Version))
	case slot == none:
	case x.writer[slot] == op:
		found = x.versionText(slot)
	default:
		found = x.describeVersion(slot)
	}
	did := [kinds]string{
		Put:    "%s put %s as %s",
		Delete: "%s deleted %s as %s",
		Get:    "%s read %s and found %s",
		List:   "%s listed %s and found %s",
	}
	return fmt.Sprintf(did[o.Kind], client, at, found)
}

func (x *Index) describeVersion(slot uint32) string {
	switch w := x.writer[slot]; {
	case x.versions[slot] == (version{}):
		return "nothing"
	case w == none:
		return x.versionText(slot) + " (never written)"
	default:
		return fmt.Sprintf("%s (operation %d)", x.versionText(slot), w)
	}
}

func (x *Index) versionText(slot uint32) string {
	return x.o.Notation.Version(x.h.storeVersion(x.versions[slot]))
}
