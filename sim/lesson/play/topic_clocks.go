package play

import (
	"fmt"
	"slices"
)

// An Ordering describes how the writes to one key get their timestamps.
type Ordering struct {
	Writes []StampedWrite `json:"writes"` // in the order of the requests
	Winner int            `json:"winner"` // the operation with the highest timestamp
}

// A StampedWrite is a write with the clocks of its node.
type StampedWrite struct {
	Write     int       `json:"write"`
	At        Millis    `json:"at"`   // the true time at which the node stamped the write
	Wall      Millis    `json:"wall"` // what the node's wall clock showed then
	Timestamp Timestamp `json:"timestamp"`
}

// sameTime is the least difference between a timestamp and a wall clock that a text can show.
const sameTime Millis = 1

// analyzeClocks explains the timestamps of the writes to the first key that is written, and orders
// the same writes by wall clock as a what-if. The outcome is "wall clocks agree" if both orders
// have the same winner, and "wall clocks differ" otherwise.
func (r *recorder) analyzeClocks() {
	var writes []StampedWrite
	for _, write := range r.out.watchedWrites() {
		if writes == nil || r.out.Operations[write].Key == r.out.Operations[writes[0].Write].Key {
			writes = append(writes, r.noteTimestamp(write))
		}
	}
	if writes == nil {
		return
	}

	table := &Table{
		Title:   "Which write is the later one?",
		Columns: []string{"Write", "True time", "Hybrid clock", "What if: wall clock"},
		WhatIf:  "The last column orders the same writes by what their nodes’ wall clocks showed.",
	}
	last := writes[len(writes)-1]
	byHybrid := writes[0]
	byWall := writes[0]
	var lead Millis
	for _, w := range writes {
		table.Rows = append(table.Rows, []string{r.quoteWrite(w.Write), w.At.exact(), w.Timestamp.String(), w.Wall.exact()})
		if r.resultOf(w.Write).entry.Supersedes(r.resultOf(byHybrid.Write).entry) {
			byHybrid = w
		}
		if w.Wall > byWall.Wall {
			byWall = w
		}
		lead = max(lead, w.Timestamp.Wall-w.Wall)
	}

	table.Result = []string{"Later", r.quoteWrite(last.Write), r.quoteWrite(byHybrid.Write), r.quoteWrite(byWall.Write)}
	if byHybrid == byWall {
		r.addOutcome("wall clocks agree")
	} else {
		r.addOutcome("wall clocks differ")
	}
	if len(writes) > 1 {
		r.decideWinner(last, byHybrid)
	}
	op := r.out.Operations[last.Write]
	r.out.Ordering = &Ordering{Writes: writes, Winner: byHybrid.Write}
	r.out.Table = table
	r.out.Costs = []Cost{
		timeCost("lead", "Timestamp ahead of its node’s clock by", lead),
		timeCost("wait", "The last write takes", op.Returned-op.Invoked),
	}
}

// noteTimestamp narrates how a write gets its timestamp, and puts that on the diagram.
func (r *recorder) noteTimestamp(write int) StampedWrite {
	node := r.out.Operations[write].Node
	entry := r.out.stored(node, write)
	w := StampedWrite{Write: write, At: r.resultOf(write).accepted, Timestamp: entry.Timestamp}
	w.Wall = r.out.readingAt(node, w.At).Wall
	stamped := fmt.Sprintf("%s has stamped %s with %v", r.name(node), r.quoteWrite(write), w.Timestamp)
	switch ahead := w.Timestamp.Wall - w.Wall; {
	case w.Timestamp.Logical > 0:
		r.note(entry.At, "%s. Its wall clock showed only %s, so it kept the latest time that it had seen, and raised a counter.",
			stamped, w.Wall.exact())
	case ahead.abs() < sameTime:
		w.Wall = w.Timestamp.Wall
		r.note(entry.At, "%s: its wall clock in ms, and a counter of 0. It had seen no later timestamp.", stamped)
	case ahead > 0:
		r.note(entry.At, "%s. Its wall clock showed only %s, but timestamps never go back, "+
			"so it has counted on from the latest time that it knew.", stamped, w.Wall.exact())
	default:
		r.note(entry.At, "%s. Its wall clock had jumped to %s, but another node still showed the old time, so it went by that.",
			stamped, w.Wall.exact())
	}
	r.out.Stamps = append(r.out.Stamps, Stamp{At: entry.At, Node: node, Text: w.Timestamp.String(), Write: write})
	return w
}

// decideWinner says why the last write has won or lost, once the winner has reached every node that
// it will reach.
func (r *recorder) decideWinner(last, winner StampedWrite) {
	op := r.out.Operations[last.Write]
	settled := r.out.stored(op.Node, last.Write).At
	for node := range r.out.NodeStates {
		if at := r.out.stored(node, winner.Write).At; at != never {
			settled = max(settled, at)
		}
	}
	here := r.name(op.Node)
	value := r.quoteWrite(last.Write)
	switch {
	case last != winner && last.Timestamp == winner.Timestamp:
		r.decide(settled, "%s and %s both have the timestamp %v. In a tie the IDs of their nodes decide, so %[1]s stays.",
			r.quoteWrite(winner.Write), value, last.Timestamp)
	case r.received(op.Node, winner.Write) == never:
		r.decide(settled, "%s has the highest timestamp, %v, but it does not reach %s during this run.",
			r.quoteWrite(winner.Write), winner.Timestamp, here)
	case last != winner:
		r.decide(settled, "%s had not seen %s, so it stamped %s with only %v. The highest timestamp wins: "+
			"%[2]s stays with %[5]v, although it was written first.",
			here, r.quoteWrite(winner.Write), value, last.Timestamp, winner.Timestamp)
	case last.Timestamp.Logical == 0 && last.Timestamp.Wall != last.Wall:
		r.decide(settled, "%s’s wall clock showed %s, but it counted on from the latest time that it trusted, and stamped %s with %v. "+
			"The highest timestamp wins, so %[3]s stays.", here, last.Wall.exact(), value, last.Timestamp)
	case last.Timestamp.Logical == 0:
		r.decide(settled, "%s’s wall clock had passed every timestamp that it had seen, so it stamped %s with its own time, %v. "+
			"The highest timestamp wins, so %[2]s stays.", here, value, last.Timestamp)
	default:
		seen := fmt.Sprintf("%s’s wall clock showed only %s, but it had seen", here, last.Wall.exact())
		before := r.out.readingAt(op.Node, op.Invoked).Hybrid
		waited := last.At > op.Invoked+longWait && before != nil && before.Wall < last.Timestamp.Wall
		if waited && r.out.hasBookmark(op.Person, op.Invoked) {
			seen = fmt.Sprintf("%s’s bookmark, a list of the writes seen so far, made %s wait for", r.lesson.People[op.Person], here)
		}
		r.decide(settled, "%s a write stamped at %s. Its hybrid clock kept that time and raised a counter, which gives %v. "+
			"The highest timestamp wins, so %s stays.", seen, last.Timestamp.Wall.exact(), last.Timestamp, value)
	}
}

// hasBookmark reports whether a person has got a bookmark that names a write by a time.
func (r *Recording) hasBookmark(person int, at Millis) bool {
	return slices.ContainsFunc(r.Bookmarks, func(b Bookmark) bool { return b.Person == person && b.At <= at && len(b.Writes) > 0 })
}
