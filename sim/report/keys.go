package report

import (
	"cmp"
	"math"
	"slices"

	"hearsay/sim/consistency"
)

// A Key is the history of one key during part of the run.
type Key struct {
	Name     string `json:"name"`
	Versions int    `json:"versions"`
	// Violates is the property whose first violation involves this key, if there is one.
	Violates string `json:"violates,omitempty"`
	// At and Span are the midpoint and the length of the period that the report shows first.
	At     float64    `json:"at"`
	Span   float64    `json:"span"`
	Events []KeyEvent `json:"events"`
}

// A KeyEvent is either an operation on a key or the arrival of one of its versions at a node.
type KeyEvent struct {
	Node string `json:"node"`
	// Kind is put, delete, get or list for an operation, and "held" for the arrival of a version.
	Kind      string  `json:"kind"`
	At        float64 `json:"at"`
	Until     float64 `json:"until"` // the time of the response
	Version   int     `json:"version"`
	Session   int     `json:"session"` // -1 for none
	Deleted   bool    `json:"deleted,omitempty"`
	InWitness bool    `json:"in_witness,omitempty"`
}

// kindHeld is the KeyEvent.Kind of an arrival.
const kindHeld = "held"

const (
	maxKeys   = 8
	maxEvents = 1200 // per key
	maxLanes  = 12   // nodes per key

	// minBusyKeys is the number of keys that are chosen for their writes, however many keys have
	// violations.
	minBusyKeys = 2
	// defaultSpan is the number of seconds that the report shows first, and witnessZoom leaves a
	// margin around a violation.
	defaultSpan = 0.9
	witnessZoom = 1.2
)

// keys returns the histories of the keys that are involved in violations, followed by those of the
// keys with the most writes.
func (r *analyzedRun) keys() []Key {
	picked, violated, witness := r.violatedKeys()
	var busy []uint32
	for key := range uint32(r.History.Keys()) {
		if violated[key] == nil {
			busy = append(busy, key)
		}
	}
	slices.SortStableFunc(busy, func(a, b uint32) int { return cmp.Compare(r.Index.Versions(b), r.Index.Versions(a)) })
	picked = append(picked, busy[:min(len(busy), maxKeys-len(picked))]...)

	keys := []Key{}
	for _, key := range picked {
		history := r.Index.KeyHistory(key)
		k := Key{Name: r.History.KeyName(key), Versions: r.Index.Versions(key), Events: r.events(&history, witness)}
		if len(k.Events) > 0 {
			k.focus(violated[key])
			keys = append(keys, k)
		}
	}
	return keys
}

// violatedKeys returns the first few keys that are involved in violations, the finding for each of
// them, and the set of operations that prove those findings.
func (r *analyzedRun) violatedKeys() (picked []uint32, violated map[uint32]*consistency.Finding, witness map[uint32]bool) {
	h := r.History
	violated = map[uint32]*consistency.Finding{}
	witness = map[uint32]bool{}
	if v := r.Result.Violation; v != nil && v.Missing != nil {
		for key := range uint32(h.Keys()) {
			if h.KeyName(key) == v.Missing.Key.Name {
				violated[key] = &consistency.Finding{Property: consistency.Property(v.Invariant)}
				picked = append(picked, key)
			}
		}
	}
	for _, f := range r.findings() {
		if len(f.Witness) == 0 || f.Property == consistency.Availability {
			continue
		}
		key := h.Key(h.Op(f.Witness[len(f.Witness)-1]).Key)
		if violated[key] == nil && len(picked) < maxKeys-minBusyKeys {
			violated[key] = f
			picked = append(picked, key)
			for _, op := range f.Witness {
				witness[op] = true
			}
		}
	}
	return picked, violated, witness
}

// focus chooses the period that the report shows first, and keeps only the events around it.
// violation is nil unless the key is involved in one.
func (k *Key) focus(violation *consistency.Finding) {
	k.At = k.Events[len(k.Events)/2].At
	k.Span = defaultSpan
	if violation != nil {
		k.Violates = string(violation.Property)
		if len(violation.Witness) > 0 {
			k.showWitness()
		} else { // the violation ended the run
			k.At = k.Events[len(k.Events)-1].At
		}
	}

	middle, _ := slices.BinarySearchFunc(k.Events, k.At, func(e KeyEvent, at float64) int { return cmp.Compare(e.At, at) })
	from := max(min(middle-maxEvents/2, len(k.Events)-maxEvents), 0)
	k.Events = k.Events[from:min(from+maxEvents, len(k.Events))]
}

// findings returns the findings of the run in the order in which a reader cares about them: those
// of failed assertions, those of other assertions, and then all of them.
func (r *analyzedRun) findings() []*consistency.Finding {
	var failed, others []*consistency.Finding
	for _, v := range r.Verdicts {
		switch {
		case v.Finding == nil:
		case v.Fails():
			failed = append(failed, v.Finding)
		default:
			others = append(others, v.Finding)
		}
	}
	for i := range r.Report.Findings {
		others = append(others, &r.Report.Findings[i])
	}
	return append(failed, others...)
}

// showWitness sets At and Span so that they cover the operations of the violation.
func (k *Key) showWitness() {
	from, to := math.Inf(1), math.Inf(-1)
	for _, e := range k.Events {
		if e.InWitness {
			from = min(from, e.At)
			to = max(to, e.Until)
		}
	}
	k.At = (from + to) / 2
	k.Span = (to - from) * witnessZoom
}

// events returns the history of a key in order of time.
func (r *analyzedRun) events(history *consistency.KeyHistory, witness map[uint32]bool) []KeyEvent {
	events := make([]KeyEvent, 0, len(history.Ops)+len(history.Applied))
	nodes := r.History.Nodes()
	for i, number := range history.Ops {
		op := r.History.Op(number)
		e := KeyEvent{
			Node:      nodes[op.Node],
			Kind:      op.Kind.String(),
			At:        r.since(int64(op.Invoked)),
			Until:     r.since(int64(op.Returned)),
			Version:   history.Ranks[i],
			Session:   op.Session,
			Deleted:   op.Tombstone,
			InWitness: witness[number],
		}
		if op.Outcome != consistency.OK {
			e.Until = e.At
		}
		events = append(events, e)
	}
	for _, held := range history.Applied {
		at := r.since(held.At)
		events = append(events, KeyEvent{
			Node:    nodes[held.Node],
			Kind:    kindHeld,
			At:      at,
			Until:   at,
			Version: held.Rank,
			Session: consistency.NoSession,
		})
	}
	slices.SortStableFunc(events, func(a, b KeyEvent) int { return cmp.Compare(a.At, b.At) })
	shown := lanes(events)
	return slices.DeleteFunc(events, func(e KeyEvent) bool { return !slices.Contains(shown, e.Node) })
}

// lanes returns the nodes that a diagram of events has room for. It prefers those in a violation,
// and then those with clients.
func lanes(events []KeyEvent) (nodes []string) {
	add := func(selects func(KeyEvent) bool) {
		for _, e := range events {
			if len(nodes) < maxLanes && selects(e) && !slices.Contains(nodes, e.Node) {
				nodes = append(nodes, e.Node)
			}
		}
	}
	add(func(e KeyEvent) bool { return e.InWitness })
	add(func(e KeyEvent) bool { return e.Kind != kindHeld })
	add(func(KeyEvent) bool { return true })
	return nodes
}
