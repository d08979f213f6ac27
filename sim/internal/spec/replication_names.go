package spec

import (
	"fmt"
	"strings"
)

// Interchangeable implements System.
func (m Replication) Interchangeable() int { return int(m.size()) }

// Rename implements System.
func (m Replication) Rename(s *ReplicationState, to renaming) ReplicationState {
	t := *s
	for n := range s.nodes {
		t.nodes[to[n]] = s.nodes[n]
		t.nodes[to[n]].startupCheck = to.set(s.nodes[n].startupCheck)
		t.nodes[to[n]].rejects = to.set(s.nodes[n].rejects)
	}
	for i := range s.count {
		t.events[i].node = to[s.events[i].node]
	}
	renameEpoch := func(e *epoch, used bool) {
		e.members = to.set(e.members)
		e.removed = to.set(e.removed)
		if used && e.removed == 0 {
			e.admitted = to[e.admitted]
		}
	}
	for i := range t.epochs {
		decided := i > 0 && i <= int(s.epoch)
		renameEpoch(&t.epochs[i], decided)
	}
	renameEpoch(&t.proposal.epoch, s.proposal.running)
	t.proposal.reported = to.set(s.proposal.reported)
	if s.scan.running {
		t.scan.node = to[s.scan.node]
		t.scan.donor = to[s.scan.donor]
	}
	if s.backup.taken {
		t.backup.node = to[s.backup.node]
	}
	return t
}

// Describe implements System. It numbers events by their current rank, so the number of an event
// increases when an earlier one is inserted.
func (m Replication) Describe(s, next *ReplicationState, step Step) string {
	line := step.String()
	if strings.Contains(line, "{event}") { //nolint:staticcheck // Arg is a rank only in the steps that mention {event}
		line = strings.Replace(line, "{event}", next.describe(step.Arg), 1)
	}
	resolved := m.resolved(next, step.Node, &next.nodes[step.Node].memory)
	if resolved != 0 && resolved != m.resolved(s, step.Node, &s.nodes[step.Node].memory) {
		line += "; it has resolved " + next.describe(resolved)
	}
	return line
}

func (s *ReplicationState) describe(rank uint8) string {
	if rank == 0 {
		return "nothing"
	}
	e := s.at(rank)
	kinds := [...]string{put: "put", deletion: "delete", closing: "closed timestamp", admission: "minimum timestamp"}
	line := fmt.Sprintf("%s %d of %s", kinds[e.kind], rank, name(e.node))
	if e.isWrite() {
		line += fmt.Sprintf(" (key %d)", e.key)
	}
	return line
}
