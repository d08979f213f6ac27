package play

import (
	"cmp"
	"fmt"
	"slices"

	"hearsay/gossip"
)

// A Repair describes how a node gets a write whose message was lost.
type Repair struct {
	Write int `json:"write"`
	Node  int `json:"node"`
	// Numbers has the number of each write in the log of its origin, by operation. It is 0 for a
	// read.
	Numbers []uint64     `json:"numbers"`
	Steps   []RepairStep `json:"steps"`
}

// A RepairStep is a message of a Repair, with its content in a few words.
type RepairStep struct {
	Message Message `json:"message"`
	Text    string  `json:"text"`
}

func (p *Repair) add(m Message, format string, args ...any) {
	p.Steps = append(p.Steps, RepairStep{Message: m, Text: fmt.Sprintf(format, args...)})
}

// analyzeRepair follows the first lost write until its receiver has it. The outcome is "status" if
// a status tells the receiver of the write. If a later write arrives first, there is the outcome
// "vector N", with the receiver's number for the writer at that time.
func (r *recorder) analyzeRepair() {
	i := slices.IndexFunc(r.out.Messages, func(m Message) bool { return m.Lost && m.Sent >= 0 })
	if i < 0 {
		return
	}
	lost := r.out.Messages[i]
	write := lost.Writes[0]
	node := lost.To
	writer := r.out.Operations[write].Node
	here := r.name(node)
	there := r.name(writer)
	seq := r.out.seqOf(write)
	repair := &Repair{Write: write, Node: node, Numbers: make([]uint64, len(r.out.Operations))}
	for i, op := range r.out.Operations {
		if r.out.stored(op.Node, i).At != never {
			repair.Numbers[i] = r.out.seqOf(i)
		}
	}
	repair.add(lost, "push #%d, lost", seq)
	r.note(lost.Sent, "%s numbers its writes, and %s is #%d. The message to %s gets lost, so no ack will come back. "+
		"%[4]s does not know that there was a message.", there, r.quoteWrite(write), seq, here)

	repaired := r.received(node, write)
	noticed := r.noteGap(repair, repaired)
	if noticed == never {
		noticed = r.noteStatus(repair, repaired)
	}
	r.notePull(repair, noticed, repaired)
	r.note(repaired, "%s has caught up with #%d. The gap is closed, and its version vector is %s.",
		here, seq, r.out.vectorText(node, repaired))
	slices.SortStableFunc(repair.Steps, func(a, b RepairStep) int { return cmp.Compare(a.Message.Sent, b.Message.Sent) })
	r.out.Repair = repair
	r.stampVersionVectors(repair, noticed, repaired)

	statuses := 0
	for _, m := range r.out.Protocol {
		if m.Kind == Status {
			statuses++
		}
	}
	r.out.Costs = []Cost{
		r.costUntil("repaired", "Time until repaired", lost.Sent, repaired),
		countCost("statuses", fmt.Sprint("Statuses sent in ", r.out.Duration), statuses),
	}
}

// noteStatus narrates the first status that tells the node of the missing write before the time
// repaired, and returns when that status arrives.
func (r *recorder) noteStatus(p *Repair, repaired Millis) Millis {
	writer := r.out.Operations[p.Write].Node
	seq := p.Numbers[p.Write]
	first := Message{Arrives: repaired}
	for _, m := range r.out.Protocol {
		isNews := m.Kind == Status && m.To == p.Node && !m.Routine && !m.Lost
		if isNews && m.Arrives < first.Arrives && r.out.seqAt(m.From, writer, m.Sent) >= seq {
			first = m
		}
	}
	if first.Kind == Status {
		theirs := r.out.vectorText(first.From, first.Sent)
		r.addOutcome("status")
		p.add(first, "status: “I have %s”", theirs)
		r.decide(first.Arrives, "%s’s regular status reports the version vector %s. %s has only %s, so it knows that it lacks "+
			"%s’s write #%d, and will pull it.%s",
			r.name(first.From), theirs, r.name(p.Node), r.out.vectorText(p.Node, first.Arrives),
			r.name(writer), seq, r.describeLaterRead(first.Arrives))
	}
	return first.Arrives
}

// noteGap narrates the first later write of the same writer that the node stores before the time
// repaired, and returns the time of that.
func (r *recorder) noteGap(p *Repair, repaired Millis) Millis {
	writer := r.out.Operations[p.Write].Node
	seq := p.Numbers[p.Write]
	for _, e := range r.out.NodeStates[p.Node].Entries {
		if e.At >= repaired || e.Write < 0 || r.out.Operations[e.Write].Node != writer || p.Numbers[e.Write] <= seq {
			continue
		}
		has := r.out.seqAt(p.Node, writer, e.At)
		later := p.Numbers[e.Write]
		if m, ok := r.out.carrier(e.Write, p.Node); ok {
			p.add(m, "push #%d", later)
		}
		r.addOutcome(fmt.Sprint("vector ", has))
		r.decide(e.At, "%s stores %s’s write #%d, but still lacks #%d. A version vector counts only up to the first gap, "+
			"so its number for %[2]s stays at %[5]d.", r.name(p.Node), r.name(writer), later, seq, has)
		return e.At
	}
	return never
}

// notePull narrates the node's first pull after the loss, and adds it and the response to p.
func (r *recorder) notePull(p *Repair, noticed, repaired Millis) {
	writer := r.out.Operations[p.Write].Node
	lost := p.Steps[0].Message
	i := slices.IndexFunc(r.out.Protocol, func(m Message) bool {
		return m.Kind == Pull && m.From == p.Node && lost.Sent < m.Sent && m.Sent < repaired
	})
	if i >= 0 {
		m := r.out.Protocol[i]
		waited := ""
		if m.Sent-noticed > millis(gossip.DefaultConfig().Grace)/2 {
			waited = " has waited in case the write was still on its way. Now it"
		}
		has := r.out.seqAt(p.Node, writer, m.Sent)
		p.add(m, "pull: “All after #%d, please”", has)
		r.note(m.Sent, "%s%s asks %s for all of %s’s writes after #%d. Such a request is called a pull.",
			r.name(p.Node), waited, r.name(m.To), r.name(writer), has)
	}
	if m, ok := r.out.carrier(p.Write, p.Node); ok {
		p.add(m, "#%d, %s", p.Numbers[p.Write], r.quoteWrite(p.Write))
	}
}

// stampVersionVectors labels the diagram with the vectors that the node compares, and with its
// vector after the repair.
func (r *recorder) stampVersionVectors(p *Repair, noticed, repaired Millis) {
	stamp := func(node int, at Millis) {
		if at != never {
			r.out.Stamps = append(r.out.Stamps, Stamp{At: at, Node: node, Text: r.out.vectorText(node, at), Write: -1})
		}
	}
	for _, step := range p.Steps {
		if step.Message.Kind == Status {
			stamp(step.Message.From, step.Message.Sent)
		}
	}
	if noticed < repaired {
		stamp(p.Node, noticed)
	}
	stamp(p.Node, repaired)
}

// carrier returns the first message with a write that is sent to node and not lost.
func (r *Recording) carrier(write, node int) (Message, bool) {
	for _, m := range r.Messages {
		if m.To == node && !m.Lost && slices.Contains(m.Writes, write) {
			return m, true
		}
	}
	return Message{}, false
}

// vectorText formats the version vector of node at a time, with one number for each node.
func (r *Recording) vectorText(node int, at Millis) string {
	var numbers []int
	for writer := range r.NodeStates {
		numbers = append(numbers, int(r.seqAt(node, writer, at)))
	}
	return formatVector(numbers)
}

// seqOf returns the number of a write in the log of its origin.
func (r *Recording) seqOf(write int) uint64 {
	writer := r.Operations[write].Node
	return r.seqAt(writer, writer, r.stored(writer, write).At)
}
