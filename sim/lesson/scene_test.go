package lesson

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"hearsay/sim/lesson/play"
)

// This file has the helpers with which tests check what the texts of lessons claim.

// The nodes of most lessons.
const virginia, frankfurt, tokyo = 0, 1, 2

// A scene is the recording of one setting or question of a lesson, with methods that check claims
// about it.
type scene struct {
	*play.Recording
	t *testing.T
}

// eachSeed plays all settings of a lesson and its last question for every seed. It passes them to
// check by the ID of the setting, or as "check".
func eachSeed(t *testing.T, id string, check func(map[string]scene)) {
	t.Helper()
	t.Parallel()
	l := find(t, id)
	for seed := range *seeds {
		scenes := map[string]scene{}
		for i, q := range requests(l, seed+1) {
			s := scene{Recording: mustPlay(t, l, q), t: t}
			setting, _ := l.Setting(q)
			if i == 0 || q.Check {
				s.claim(s.Answer == setting.Answer, "the answer is %d, but the outcomes are %v", setting.Answer, s.Outcomes)
			}
			s.claim(len(s.Notes) > 0, "the run is narrated")
			s.claim(s.cost(l.Cost.ID) >= 0, "the run has a cost")
			s.claim(slices.Contains(s.Notes, s.Decisive), "the topic chooses the decisive moment, not %v", s.Decisive)
			if q.Check {
				q.Setting = "check"
			}
			scenes[q.Setting] = s
		}
		check(scenes)
	}
}

// claim fails the test unless a claim holds. The format states the claim.
func (s scene) claim(holds bool, format string, args ...any) {
	s.t.Helper()
	if !holds {
		s.t.Errorf("%s: want: %s", s.Commands.Native, fmt.Sprintf(format, args...))
	}
}

func (s scene) cost(id string) play.Millis {
	s.t.Helper()
	i := slices.IndexFunc(s.Costs, func(c play.Cost) bool { return c.ID == id })
	if i < 0 {
		s.t.Fatalf("%s has no cost %q", s.Commands.Native, id)
	}
	return play.Millis(s.Costs[i].Value)
}

// messages returns the messages from time 0 on that have the given kind.
func (s scene) messages(kind play.MessageKind) []play.Message {
	return slices.DeleteFunc(slices.Concat(s.Messages, s.Protocol), func(m play.Message) bool { return m.Kind != kind || m.Sent < 0 })
}

// write returns the index of the put of a value, or of the delete if value is empty.
func (s scene) write(value string) int {
	return slices.IndexFunc(s.Operations, func(op play.Operation) bool { return op.Do.IsWrite() && op.Value == value })
}

// stored returns the entry with which a node stored a write. Its time is infinite if there is none.
func (s scene) stored(node, write int) play.Entry {
	entries := s.NodeStates[node].Entries
	if i := slices.IndexFunc(entries, func(e play.Entry) bool { return e.Write == write }); i >= 0 {
		return entries[i]
	}
	return play.Entry{At: play.Millis(math.Inf(1))}
}

func (s scene) lastRead() play.Operation { return s.Operations[len(s.Operations)-1] }

// says checks that the caption of the decisive moment contains a text.
func (s scene) says(format string, args ...any) {
	s.t.Helper()
	text := fmt.Sprintf(format, args...)
	s.claim(strings.Contains(s.Decisive.Text, text), "%q in the caption %q", text, s.Decisive.Text)
}

// lastStored returns the write that a node has stored last at the decisive moment, or -1 if it has
// no entry.
func (s scene) lastStored(node int) int {
	write := -1
	for _, e := range s.NodeStates[node].Entries {
		if e.At <= s.Decisive.At {
			write = e.Write
		}
	}
	return write
}

// versionVector returns the version vector of one of three nodes at the decisive moment.
func (s scene) versionVector(node int) (v [3]uint64) {
	for _, d := range s.NodeStates[node].Vector {
		if d.At <= s.Decisive.At {
			v[d.Node] = d.Seq
		}
	}
	return v
}
