// Package consistency checks what clients of a key-value store observed. It takes a history of
// operations, as Jepsen's checkers do. It reports which consistency properties hold, how stale
// reads were, and how soon writes became visible.
//
// Each operation carries the version that it wrote or read. So the checker knows which write a read
// returned, and which of two writes wins. Nearly every property then takes one sweep over sorted
// operations: exact, and some two seconds for a million.
//
// Record operations with Add, and replicas with AddApplied, AddFinalNode and AddFinalVersion. Then
// call Check. DESIGN.md defines the properties.
package consistency

import (
	"math"
	"slices"

	"hearsay/clock"
	"hearsay/store"
)

// A Kind is a kind of operation.
type Kind uint8

// A List counts as one operation for each key.
const (
	Put Kind = iota
	Delete
	Get
	List
	kinds
)

func (k Kind) String() string { return [...]string{"put", "delete", "get", "list"}[k] }

func (k Kind) isWrite() bool { return k <= Delete }

// An Outcome is what the client knows about the result.
type Outcome uint8

const (
	// OK means that the client got an answer.
	OK Outcome = iota
	// Fail means that the operation certainly had no effect.
	Fail
	// Info means that the outcome is unknown, for example after a timeout.
	Info
)

// NoSession is the session of independent operations.
const NoSession = math.MaxUint32

// An Op is one operation on one key.
type Op struct {
	// Session numbers the client's session from 0, without large gaps, or is NoSession. Sessions
	// are sequential. Operations invoked at the same moment, such as the keys of a list, are one
	// step without an order.
	Session uint32
	Node    uint32 // from History.Node: the node that answered
	Key     uint32 // from History.Key
	Kind    Kind
	Outcome Outcome
	// Invoked and Returned are nanoseconds of one clock. Returned counts only if Outcome is OK.
	// Operations that touch are concurrent. If clocks differ by up to d, extend each operation by d
	// on both sides.
	Invoked, Returned int64
	// Version is the version written or read, zero for nothing. A write with an unknown outcome may
	// have one too. It counts once a client read it or a replica held it.
	Version store.Version
	// Tombstone: the read found a deleted or expired value.
	Tombstone bool
	// Expires: the put has an expiration, so it may be collected later.
	Expires bool
	// Local: only one node had acknowledged the write.
	Local bool
	// Region: the answer claimed consistency within the node's region.
	Region bool
	// Bookmark compares the client's bookmark with the answer's.
	Bookmark Coverage
	// Staleness is the largest staleness that the answer admits, in nanoseconds, rounded up. 0
	// means that it stated none.
	Staleness int64
	// Refusal is the reason for a missing answer. It has no names and numbers, so that equal
	// reasons can be counted.
	Refusal string
	// Hash identifies the content written or read. It is ignored for tombstones.
	Hash uint64
	// CollectedThrough is the node's stable timestamp if a read found nothing. Tombstones up to
	// there may be collected.
	CollectedThrough clock.Timestamp
}

// An operation is an Op in half the memory. Origins and refusals are numbers.
type operation struct {
	Session, Node, Key, Refusal       uint32
	Kind                              Kind
	Outcome                           Outcome
	Bookmark                          Coverage
	Tombstone, Expires, Local, Region bool
	// MaybeCollected: garbage collection may explain why the read found nothing. Version is the
	// node's stable timestamp then.
	MaybeCollected               bool
	Invoked, Returned, Staleness int64
	Hash                         uint64
	Version                      version
}

// found reports whether the operation wrote or read a version.
func (op *operation) found() bool { return !op.MaybeCollected && op.Version != (version{}) }

// A version is a store.Version with a number for its origin.
type version struct {
	Wall            int64
	Logical, Origin uint32
}

func (v version) timestamp() clock.Timestamp {
	return clock.Timestamp{Wall: v.Wall, Logical: v.Logical}
}

// A Coverage tells whether an answer's bookmark covers the client's.
type Coverage uint8

// NoBookmark means that the client had none.
const (
	NoBookmark Coverage = iota
	Covered
	NotCovered
)

// CompareBookmarks compares the client's bookmark with the answer's.
func CompareBookmarks(in, out store.Bookmark) Coverage {
	if in.IsZero() {
		return NoBookmark
	}
	through := clock.Later(out.Through, out.Stable)
	lacks := func(s store.SeenWrite) bool {
		return s.Timestamp.Compare(through) > 0 && !slices.ContainsFunc(out.Dots, func(o store.SeenWrite) bool { return o.Origin == s.Origin && o.Seq >= s.Seq })
	}
	if in.Through.Compare(through) > 0 || in.Stable.Compare(out.Stable) > 0 || slices.ContainsFunc(in.Dots, lacks) {
		return NotCovered
	}
	return Covered
}

// A History is the record of one run. The zero value is empty. It is not safe for concurrent use.
type History struct {
	keys, nodes, regions, refusals numbering[string]
	origins                        numbering[store.Origin] // the first is empty
	regionOf                       []uint32                // by node

	ops                             []operation
	applied, finalVersions, backups []heldVersion
	finalNodes                      []finalNode
}

// A heldVersion is a version of a key at a node.
type heldVersion struct {
	Node, Key uint32
	Version   version
	At        int64  // for applied versions: since when
	Hash      uint64 // for final versions; 0 for a tombstone
}

type finalNode struct {
	Node   uint32
	Stable clock.Timestamp
}

// A numbering numbers values from 0.
type numbering[T comparable] struct {
	values  []T
	numbers map[T]uint32
}

func (n *numbering[T]) number(value T) uint32 {
	if i, known := n.numbers[value]; known {
		return i
	}
	if n.numbers == nil {
		n.numbers = map[T]uint32{}
	}
	i := uint32(len(n.values))
	n.numbers[value] = i
	n.values = append(n.values, value)
	return i
}

func (h *History) version(v store.Version) version {
	h.origins.number(store.Origin{})
	return version{v.Timestamp.Wall, v.Timestamp.Logical, h.origins.number(v.Origin)}
}

func (h *History) storeVersion(v version) store.Version {
	return store.Version{Timestamp: v.timestamp(), Origin: h.origins.values[v.Origin]}
}

func (h *History) compare(a, b version) int {
	if c := a.timestamp().Compare(b.timestamp()); c != 0 || a.Origin == b.Origin {
		return c
	}
	return h.origins.values[a.Origin].Compare(h.origins.values[b.Origin])
}

// Key returns the number of a key.
func (h *History) Key(name string) uint32 { return h.keys.number(name) }

// KeyName returns the name of a key.
func (h *History) KeyName(key uint32) string { return h.keys.values[key] }

// Keys returns how many keys there are.
func (h *History) Keys() int { return len(h.keys.values) }

// Node returns the number of a node.
func (h *History) Node(name, region string) uint32 {
	i := h.nodes.number(name)
	if int(i) == len(h.regionOf) {
		h.regionOf = append(h.regionOf, h.regions.number(region))
	}
	return i
}

// Nodes returns the names of all nodes, by number. The caller must not change it.
func (h *History) Nodes() []string { return h.nodes.values }

// Region returns the region of a node.
func (h *History) Region(node uint32) string { return h.regions.values[h.regionOf[node]] }

// Add records an operation. Findings refer to it by its number, which counts from 0.
func (h *History) Add(op Op) {
	o := operation{
		Session: op.Session, Node: op.Node, Key: op.Key, Kind: op.Kind, Outcome: op.Outcome,
		Invoked: op.Invoked, Returned: max(op.Returned, op.Invoked), Version: h.version(op.Version), Hash: op.Hash,
		Tombstone: op.Tombstone || op.Kind == Delete, Expires: op.Expires, Local: op.Local, Region: op.Region,
		Bookmark: op.Bookmark, Staleness: op.Staleness, Refusal: h.refusals.number(op.Refusal),
	}
	if op.Version == (store.Version{}) && !op.CollectedThrough.IsZero() {
		o.MaybeCollected, o.Version = true, h.version(store.Version{Timestamp: op.CollectedThrough})
	}
	h.ops = append(h.ops, o)
}

// Len returns the number of operations.
func (h *History) Len() int { return len(h.ops) }

// Op returns an operation by its number. Of the claims of its answer it has only Staleness.
func (h *History) Op(number uint32) Op {
	o := &h.ops[number]
	op := Op{
		Session: o.Session, Node: o.Node, Key: o.Key, Kind: o.Kind, Outcome: o.Outcome, Invoked: o.Invoked, Returned: o.Returned,
		Hash: o.Hash, Tombstone: o.Tombstone, Expires: o.Expires, Staleness: o.Staleness,
	}
	if o.found() {
		op.Version = h.storeVersion(o.Version)
	}
	return op
}

// AddApplied records that node holds version v of key from the moment at on. Call it only once the
// version survives a crash.
func (h *History) AddApplied(node, key uint32, v store.Version, at int64) {
	h.applied = append(h.applied, heldVersion{Node: node, Key: key, Version: h.version(v), At: at})
}

// AddFinalNode records that node exists at the end, with its stable timestamp. AddFinalVersion adds
// the keys that it holds.
func (h *History) AddFinalNode(node uint32, stable clock.Timestamp) {
	h.finalNodes = append(h.finalNodes, finalNode{node, stable})
}

// AddFinalVersion records the version v of key that node holds at the end. hash is ignored for a
// tombstone.
func (h *History) AddFinalVersion(node, key uint32, v store.Version, tombstone bool, hash uint64) {
	h.finalVersions = append(h.finalVersions, heldVersion{Node: node, Key: key, Version: h.version(v), Hash: contentHash(tombstone, hash)})
}

// contentHash returns 0 only for a tombstone.
func contentHash(tombstone bool, hash uint64) uint64 {
	if tombstone {
		return 0
	}
	return hash | 1
}

// AddBackup records that the backup file of a removed node contains version v of key. The write then
// counts neither as acknowledged nor as lost.
func (h *History) AddBackup(node, key uint32, v store.Version) {
	h.backups = append(h.backups, heldVersion{Node: node, Key: key, Version: h.version(v)})
}
