package play

import (
	"fmt"
	"slices"

	"hearsay/node/fault"
	"hearsay/sim"
)

// A Journey is the way of a request to a primary in another place or to a node of a quorum, or the
// way of its response. With a quorum, From and To are equal for the person's own node.
type Journey struct {
	From int    `json:"from"`
	To   int    `json:"to"`
	Sent Millis `json:"sent"`
	// Arrives is, for a lost journey, when it would have arrived, or when the person gives up if
	// that is earlier.
	Arrives Millis `json:"arrives"`
	Lost    bool   `json:"lost"`

	IsResponse bool `json:"isResponse"`
	// Text says what it carries, and Write is the operation whose value a response has, if any.
	Text  string `json:"text"`
	Write *int   `json:"write,omitempty"`
	// Spare is set if a quorum was complete without the node. The journey may end after its
	// operation.
	Spare bool `json:"spare,omitempty"`

	late bool // it is lost only because it would arrive after the timeout
}

// journeyBegan records a request or a response that sets out for another place.
func (r *recorder) journeyBegan(s sim.Step) {
	result := &r.results[s.ID]
	j := Journey{From: s.Machine, To: s.Other, Sent: r.since(s.At), Lost: s.Kind == sim.JourneyLost}
	j.late = j.Lost && s.Delay > 0
	if j.Lost && !j.late {
		s.Delay = r.leastDelay(j.From, j.To)
	}
	j.Arrives = r.since(s.At + s.Delay)

	if m, ok := s.Payload.(sim.QuorumMessage); ok {
		j.IsResponse = m.Response != nil
		result.quorumMessages = append(result.quorumMessages, quorumMessage{Journey: j, QuorumMessage: m})
		return
	}
	j.IsResponse = len(result.journeys) > 0
	j.Text = "request"
	if j.IsResponse {
		j.Text = "response"
	}
	if j.IsResponse && j.Lost && r.isFrozen(j.From) {
		return // the simulator ends the wait for a frozen node with a refusal, but that node sends nothing
	}
	result.journeys = append(result.journeys, j)
}

// isFrozen reports whether a fault currently pauses the node.
func (r *recorder) isFrozen(node int) bool {
	return slices.ContainsFunc(r.cfg.Faults, func(f sim.Fault) bool {
		return fault.Is[fault.ProcPause](f.Spec) && slices.Contains(f.On, node) && f.At <= r.now && r.now < f.At+f.For
	})
}

// whyUnanswered explains why an operation with journeys got no response. stored is set if a replica
// has held its write.
func (r *recorder) whyUnanswered(op Operation, stored bool) string {
	primary := r.name(op.Node)
	request := op.Journeys[0]
	last := op.Journeys[len(op.Journeys)-1]
	var why string
	switch {
	case request.late:
		why = fmt.Sprintf("The request does not reach %s within 2 s, and no other node may serve it.", primary)
	case request.Lost:
		why = fmt.Sprintf("The request is lost on its way to %s, and no other node may serve it.", primary)
	case last.late:
		why = fmt.Sprintf("The request reaches %s, but the response is not back within 2 s.", primary)
	case last.Lost:
		why = fmt.Sprintf("The request reaches %s, but the response is lost on its way back.", primary)
	default:
		why = fmt.Sprintf("The request reaches %s, which does not complete it in time.", primary)
	}

	who := r.lesson.People[op.Person]
	switch {
	case !op.Do.IsWrite():
		return why
	case request.Lost:
		return fmt.Sprintf("%s The write has no effect, but %s cannot know that.", why, who)
	case stored:
		return fmt.Sprintf("%s %s stores the write, but %s cannot know that.", why, primary, who)
	}
	return fmt.Sprintf("%s %s cannot know whether the write has taken effect.", why, who)
}
