package play

import (
	"cmp"
	"fmt"
	"slices"
)

// A Topic is the mechanism that a lesson explains. The recording of such a lesson narrates the
// mechanism, measures its costs, and has outcomes that a question can ask about. Some topics add a
// table. All of these are derived from the finished recording, so a topic has no influence on the
// run.
type Topic string

// The topics.
const (
	Spreading   Topic = "spreading"   // how the first write reaches all nodes
	Repairing   Topic = "repair"      // how a node notices and fetches a lost write
	Clocks      Topic = "clocks"      // how the writes get their timestamps
	Tombstones  Topic = "tombstones"  // how the first delete spreads and is collected
	Staleness   Topic = "staleness"   // how the node of the last read bounds its staleness
	Propagating Topic = "propagation" // whether the writes reach the node of the last read within the bound
	Causality   Topic = "causality"   // which writes to a key happen before which
	Siblings    Topic = "siblings"    // what last writer wins drops, and what siblings would keep
	Counter     Topic = "counter"     // a counter that is the sum of several keys
	Set         Topic = "set"         // a set that consists of the values of several keys
)

// Topics returns all topics.
func Topics() []Topic {
	return []Topic{Spreading, Repairing, Clocks, Tombstones, Staleness, Propagating, Causality, Siblings, Counter, Set}
}

// A Note narrates one step of a mechanism.
type Note struct {
	At   Millis `json:"at"`
	Text string `json:"text"`
}

// A Stamp is a short label at a point of a node's lane in the diagram, such as a timestamp or a
// vector.
type Stamp struct {
	At    Millis `json:"at"`
	Node  int    `json:"node"`
	Text  string `json:"text"`
	Write int    `json:"write"` // the operation whose colour the label has, or -1
}

// A Table shows the figures behind a result. The first cell of each row is its heading.
type Table struct {
	Title   string     `json:"title"`
	Columns []string   `json:"columns"`
	Rows    [][]string `json:"rows"`
	Result  []string   `json:"result"` // a last row that follows from the others
	// WhatIf is set if the last column describes a naive design. That design never runs. The column
	// is computed from the state of the real run, and WhatIf says how.
	WhatIf string `json:"whatIf,omitempty"`
}

// analyze adds the results of the lesson's topic to the recording. A topic adds nothing if the run
// lacks the operation that it is about, which can happen after a learner's actions.
func (r *recorder) analyze() {
	for _, op := range r.out.Operations {
		// A write may wait for its quorum beyond the later reads that a lesson is about.
		isLater := r.out.Decisive.At <= op.Returned || op.Quorum != nil
		if isLater && 0 <= op.Returned && op.Returned <= r.out.Duration {
			r.out.Decisive = Note{At: op.Returned, Text: op.Text}
		}
	}
	switch r.lesson.Topic {
	case Spreading:
		r.analyzeSpreading()
	case Repairing:
		r.analyzeRepair()
	case Clocks:
		r.analyzeClocks()
	case Tombstones:
		r.analyzeTombstones()
	case Staleness:
		r.analyzeStaleness()
	case Propagating:
		r.analyzePropagation()
	case Causality:
		r.analyzeCausality()
	case Siblings:
		r.analyzeSiblings()
	case Counter:
		r.analyzeCounter()
	case Set:
		r.analyzeSet()
	}
	slices.SortStableFunc(r.out.Notes, func(a, b Note) int { return cmp.Compare(a.At, b.At) })
	slices.SortStableFunc(r.out.Stamps, func(a, b Stamp) int { return cmp.Compare(a.At, b.At) })
}

func (r *recorder) note(at Millis, format string, args ...any) {
	if 0 <= at && at <= r.out.Duration {
		r.out.Notes = append(r.out.Notes, Note{At: at, Text: fmt.Sprintf(format, args...)})
	}
}

// decide adds a note, and makes it the decisive moment if it is within the run.
func (r *recorder) decide(at Millis, format string, args ...any) {
	before := len(r.out.Notes)
	r.note(at, format, args...)
	if len(r.out.Notes) > before {
		r.out.Decisive = r.out.Notes[before]
	}
}

// lastScripted returns the result of the last step in the lesson's own script, which is the step
// that questions ask about.
func (r *recorder) lastScripted() actionResult { return r.results[r.scripted-1] }

// finalRead returns the last step of the script, and reports whether that is a successful read.
func (r *recorder) finalRead() (Operation, bool) {
	last := r.lastScripted()
	if last.records == nil {
		return Operation{}, false
	}
	op := r.out.Operations[last.index]
	return op, !op.Do.IsWrite() && op.Outcome == succeeded
}

// describeLaterRead returns a sentence, with a leading space, about the final read if that begins
// after the given time. Questions ask about that read, so an earlier caption has to give its
// result.
func (r *recorder) describeLaterRead(at Millis) string {
	read, ok := r.finalRead()
	if !ok || read.Invoked <= at {
		return ""
	}
	return fmt.Sprintf(" %s later reads %s.", r.lesson.People[read.Person], quote(cmp.Or(read.Value, "not found")))
}

func (r *recorder) addOutcome(outcome string) { r.out.Outcomes = append(r.out.Outcomes, outcome) }

func countCost(id, label string, n int) Cost { return Cost{ID: id, Label: label, Value: float64(n)} }

func timeCost(id, label string, d Millis) Cost {
	return Cost{ID: id, Label: label, Value: float64(d), Unit: "ms"}
}

// costUntil measures the time between two events. If the second never happened, it measures up to
// the end of the run.
func (r *recorder) costUntil(id, label string, from, to Millis) Cost {
	cost := timeCost(id, label, min(to, r.out.Duration)-from)
	cost.Unfinished = to == never
	return cost
}

// never is the time of something that does not happen during the run.
const never = 1e3 * MaxTime

// watchedWrites returns the writes that the learner sees a node accept.
func (r *Recording) watchedWrites() (writes []int) {
	for i, op := range r.Operations {
		if op.Do.IsWrite() && op.Invoked >= 0 && r.stored(op.Node, i).At != never {
			writes = append(writes, i)
		}
	}
	return writes
}

// stored returns the entry with which node first stored a write. Its time is never if there is
// none.
func (r *Recording) stored(node, write int) Entry {
	for _, e := range r.NodeStates[node].Entries {
		if e.Write == write {
			return e
		}
	}
	return Entry{At: never}
}

// received returns when node first had a write, whether it stored the write or discarded it as
// older.
func (r *recorder) received(node, write int) Millis {
	at := r.out.stored(node, write).At
	entry := r.resultOf(write).entry
	if entry == nil {
		return never
	}
	dot := r.inspector.dot(entry.Version.Origin, entry.Seq)
	for _, d := range r.out.NodeStates[node].Vector {
		if d.Node == dot.Node && d.Incarnation == dot.Incarnation && d.Seq >= dot.Seq {
			at = min(at, d.At)
		}
	}
	return at
}

// resultOf returns the result behind an element of Recording.Operations.
func (r *recorder) resultOf(operation int) actionResult {
	i := slices.IndexFunc(r.results, func(result actionResult) bool { return result.records != nil && result.index == operation })
	return r.results[i]
}

// entryAt returns what node stores for key at a time. Its Write is -1 if it stores nothing.
func (r *Recording) entryAt(node int, key string, at Millis) Entry {
	found := Entry{Write: -1}
	for _, e := range r.NodeStates[node].Entries {
		if e.Key == key && e.At <= at {
			found = e
		}
	}
	return found
}

// seqAt returns the element of node's version vector for the latest origin of writer at a time.
func (r *Recording) seqAt(node, writer int, at Millis) (seq uint64) {
	for _, d := range r.NodeStates[node].Vector {
		if d.Node == writer && d.At <= at {
			seq = d.Seq
		}
	}
	return seq
}

// readingAt returns the clocks of node at a time.
func (r *Recording) readingAt(node int, at Millis) (found Reading) {
	for _, reading := range r.NodeStates[node].Readings {
		if reading.At <= at {
			found = reading
		}
	}
	found.Wall += at - found.At
	return found
}

// quoteWrite returns the words that refer to a recorded write in a sentence.
func (r *recorder) quoteWrite(write int) string {
	if write < 0 {
		return "nothing"
	}
	if value := r.out.Operations[write].Value; value != "" {
		return quote(value)
	}
	return "the deletion"
}

// exact formats a time in whole milliseconds however large it is, so that a learner can do sums.
func (m Millis) exact() string { return fmt.Sprintf("%.0f ms", m) }

// String returns the pair of the time in milliseconds and the counter, such as (420, 1).
func (t Timestamp) String() string { return fmt.Sprintf("(%.0f, %d)", t.Wall, t.Logical) }

func (t Timestamp) after(other Timestamp) bool {
	return t.Wall > other.Wall || (t.Wall == other.Wall && t.Logical > other.Logical)
}
