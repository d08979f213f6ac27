package play

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"hearsay/sim/consistency"
)

// The topics in this file read several ordinary keys as one value, as an application would. The
// store is a map of last-writer-wins registers, so the choice of keys alone decides whether an
// update can be lost (Shapiro et al., "A comprehensive study of Convergent and Commutative
// Replicated Data Types", 2011).

// A Composite is a counter or a set that consists of several keys, as the node of the script's
// final read merges it.
type Composite struct {
	Keys []string `json:"keys"`
	Node int      `json:"node"`
	// Updates are the writes to the keys that any node has accepted, in the order of their arrival
	// at this one.
	Updates []Update `json:"updates"`
}

// An Update is a write to one key of a Composite.
type Update struct {
	At    Millis `json:"at"`    // when the node of the Composite received it; after the run if it did not
	Write int    `json:"write"` // the operation
	Key   int    `json:"key"`   // the index into Composite.Keys
	// Timestamp is what last writer wins compares.
	Timestamp Timestamp `json:"timestamp"`
	// Rank is the number of other updates that have an earlier version. Of two updates to a key,
	// the higher rank wins.
	Rank int `json:"rank"`
	// Adds is what the author meant to add to a counter: the written number minus the one that it
	// was based on.
	Adds int64 `json:"adds"`
	// Knew says whether the author had read the latest write of somebody else to a set, such as
	// "unaware of Ann’s write".
	Knew string `json:"knew,omitempty"`
}

// analyzeCounter reads the keys as the sum of their values. The outcome is that sum, as in "total
// 13".
func (r *recorder) analyzeCounter() {
	read, values, ok := r.analyzeComposite()
	if !ok {
		return
	}
	for i, u := range r.out.Composite.Updates {
		r.out.Composite.Updates[i].Adds = sum(r.out.Operations[u.Write].Value) - sum(r.basisOf(u.Write))
	}
	total := strconv.FormatInt(sum(values...), 10)
	r.addOutcome("total " + total)
	if len(values) > 1 {
		total = strings.Join(values, " + ") + " = " + total
	}
	r.decide(read.Returned, "%s counts %s. %s", r.name(read.Node), total, r.describeLosses(read))
}

// basisOf returns the value that the author of a write had last read from its key. Without such a
// read, it returns the value that the write replaced on its node.
func (r *recorder) basisOf(write int) string {
	op := r.out.Operations[write]
	for _, earlier := range slices.Backward(r.out.Operations[:write]) {
		if earlier.Person == op.Person && earlier.Key == op.Key && earlier.Outcome == succeeded {
			return earlier.Value
		}
	}
	replaced := r.out.entryAt(op.Node, op.Key, op.Invoked).Write
	if replaced < 0 {
		return ""
	}
	return r.out.Operations[replaced].Value
}

// analyzeSet reads the keys as the set of their values. The outcome is that set, as in "{milk,
// tea}".
func (r *recorder) analyzeSet() {
	read, values, ok := r.analyzeComposite()
	if !ok {
		return
	}
	for i, u := range r.out.Composite.Updates {
		r.out.Composite.Updates[i].Knew = r.describeKnowledge(u.Write)
	}
	set := "{" + union(values) + "}"
	r.addOutcome(set)
	r.decide(read.Returned, "In %s, the keys that are not deleted give the set %s. %s", r.name(read.Node), set, r.describeLosses(read))
}

// describeKnowledge returns Update.Knew. It is empty if nobody else has written to the composite
// during the scene.
func (r *recorder) describeKnowledge(write int) string {
	for _, earlier := range slices.Backward(r.out.watchedWrites()) {
		op := r.out.Operations[earlier]
		if earlier >= write || op.Person == r.out.Operations[write].Person || !slices.Contains(r.out.Composite.Keys, op.Key) {
			continue
		}
		if r.authorSaw(write, earlier) {
			return fmt.Sprintf("after reading %s’s write", r.lesson.People[op.Person])
		}
		return fmt.Sprintf("unaware of %s’s write", r.lesson.People[op.Person])
	}
	return ""
}

// sum ignores values that are not whole numbers, or are large enough to overflow the total.
func sum(values ...string) (total int64) {
	const maxBits = 48
	for _, v := range values {
		if n, err := strconv.ParseInt(v, 10, maxBits); err == nil {
			total += n
		}
	}
	return total
}

// analyzeComposite follows the keys that begin with the key of the script's final read. It returns
// that read and the values that its node had, if there are such keys.
func (r *recorder) analyzeComposite() (read Operation, values []string, ok bool) {
	read, ok = r.finalRead()
	if !ok {
		return read, nil, false
	}
	c := &Composite{Node: read.Node, Updates: []Update{}}
	for write, op := range r.out.Operations {
		if !op.Do.IsWrite() || !strings.HasPrefix(op.Key, read.Key) {
			continue
		}
		if !slices.Contains(c.Keys, op.Key) {
			c.Keys = append(c.Keys, op.Key)
		}
		if r.received(op.Node, write) != never {
			c.Updates = append(c.Updates, Update{
				At:        r.received(read.Node, write),
				Write:     write,
				Key:       slices.Index(c.Keys, op.Key),
				Timestamp: r.timestamp(r.resultOf(write).entry.Version.Timestamp),
			})
		}
	}
	if c.Keys == nil {
		return read, nil, false
	}

	slices.SortStableFunc(c.Updates, func(a, b Update) int {
		return r.resultOf(a.Write).entry.Version.Compare(r.resultOf(b.Write).entry.Version)
	})
	for i := range c.Updates {
		c.Updates[i].Rank = i
	}
	slices.SortStableFunc(c.Updates, func(a, b Update) int { return cmp.Compare(a.At, b.At) })

	for _, key := range c.Keys {
		write := r.out.entryAt(read.Node, key, read.Returned).Write
		if write >= 0 && r.out.Operations[write].Value != "" {
			values = append(values, r.out.Operations[write].Value)
		}
	}
	r.narrateUpdates(c)
	r.out.Composite = c
	r.out.Costs = []Cost{countCost("keys", "Keys in each replica", len(c.Keys))}
	return read, values, true
}

// narrateUpdates says what the node of c does with each update from another node.
func (r *recorder) narrateUpdates(c *Composite) {
	held := map[int]Update{} // by key
	for _, u := range c.Updates {
		op := r.out.Operations[u.Write]
		old, exists := held[u.Key]
		var effect string
		switch {
		case !exists:
			effect = "That key is new."
			held[u.Key] = u
		case old.Rank < u.Rank:
			effect = fmt.Sprintf("Its timestamp is later, so it replaces %s.", r.attribute(old.Write))
			held[u.Key] = u
		default:
			effect = fmt.Sprintf("Its timestamp is earlier, so %s stays.", r.attribute(old.Write))
		}
		if op.Node != c.Node {
			r.note(u.At, "%s receives %s for the key %s. %s", r.name(c.Node), r.attribute(u.Write), quote(op.Key), effect)
		}
	}
}

// attribute refers to a write by its author, as in: Ann’s “11”. A write that has set the scene is
// just old.
func (r *recorder) attribute(write int) string {
	op := r.out.Operations[write]
	what := strings.TrimPrefix(r.quoteWrite(write), "the ")
	if op.Invoked < 0 {
		return "the old " + what
	}
	return r.lesson.People[op.Person] + "’s " + what
}

// describeLosses says what the composite had lost by the final read: an update, as the checker
// defines it, or else a write that was not based on a read, in a conflict.
func (r *recorder) describeLosses(read Operation) string {
	keys := r.out.Composite.Keys
	if b := r.out.Breach(string(consistency.NoLostUpdates)); b != nil && b.At <= read.Returned {
		lost := r.out.Operations[b.Operations[0]]
		put := r.out.Operations[b.Operations[1]]
		if slices.Contains(keys, put.Key) {
			return fmt.Sprintf("%s’s update is lost: %s replaced it without having read it.",
				r.lesson.People[lost.Person], r.lesson.People[put.Person])
		}
	}
	var losers []string
	for _, c := range r.conflicts[:r.lastScripted().conflicts] {
		loser := r.writers[c.Loser]
		bothDelete := r.value(loser) == "" && r.value(r.writers[c.Winner]) == ""
		if !bothDelete && slices.Contains(keys, c.Key.Name) && !slices.Contains(losers, r.person(loser)) {
			losers = append(losers, r.person(loser))
		}
	}
	if losers == nil {
		return "No update is lost."
	}
	slices.Sort(losers)
	return "Concurrent writes had the same key, and last writer wins dropped one by " + strings.Join(losers, " and one by ") + "."
}
