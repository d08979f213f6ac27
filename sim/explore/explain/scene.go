package explain

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"hearsay/sim"
	"hearsay/store"
)

// Limits that keep a diagram readable.
const (
	maxLanes  = 5
	maxArrows = 30
	maxFaults = 4
	// maxIdleLanes limits the lanes if no machine sent the write.
	maxIdleLanes = 3
)

// A scene is the content of a diagram: the few machines, messages and faults that explain the
// failure.
type scene struct {
	lanes   []int // machines, in the order in which they received the write
	arrows  []delivery
	notes   []note // in order of time
	faults  []*sim.Fault
	moments []time.Duration // the times of all of the above, sorted
}

// A note is a text at one moment of a diagram.
type note struct {
	at     time.Duration
	lane   int // the index of a machine, or allMachines
	kind   noteKind
	client string // the subject of text, or empty
	text   string
}

// A noteKind is the CSS class of a note.
type noteKind string

const (
	wrote    noteKind = "wrote"
	observed noteKind = "observed"
	wrong    noteKind = "wrong"
	plain    noteKind = ""
)

func (t *story) scene() *scene {
	s := &scene{lanes: []int{t.machine}}
	if t.missing != nil {
		t.noteWrite(s)
		t.choosePath(s)
		t.chooseArrows(s)
	}
	t.noteFailure(s)
	t.orderLanes(s)
	t.chooseMoments(s)
	slices.SortStableFunc(s.notes, func(a, b note) int { return cmp.Compare(a.at, b.at) })
	return s
}

func (s *scene) addLane(machine int) {
	if !slices.Contains(s.lanes, machine) && len(s.lanes) < maxLanes {
		s.lanes = append(s.lanes, machine)
	}
}

func (s *scene) note(at time.Duration, lane int, kind noteKind, format string, args ...any) {
	s.noteClient(at, lane, kind, "", format, args...)
}

func (s *scene) noteClient(at time.Duration, lane int, kind noteKind, client, format string, args ...any) {
	if lane != allMachines {
		s.addLane(lane)
	}
	if lane == allMachines || slices.Contains(s.lanes, lane) {
		s.notes = append(s.notes, note{at: at, lane: lane, kind: kind, client: client, text: fmt.Sprintf(format, args...)})
	}
}

// noteWrite adds notes for the missing write, and for the operations through which the session
// learned of it.
func (t *story) noteWrite(s *scene) {
	if w := t.writeOf(t.newest()); w != nil {
		does := "writes"
		if w.deletes {
			does = "deletes"
		}
		s.noteClient(w.at, w.machine, wrote, sessionText(t.writer(w.version)), "%s %s", does, t.missing.Key.Name)
	}
	for _, r := range t.evidence() {
		who := sessionText(r.Session)
		switch sameKey := r.Key == t.missing.Key.Name; {
		case sameKey && !r.Kind.IsWrite():
			s.noteClient(r.Returned, int(r.Node), observed, who, "sees %s", t.newestText())
		case !sameKey && r.Kind.IsWrite():
			s.noteClient(r.Returned, int(r.Node), observed, who, "writes %s", r.Key)
		case !sameKey:
			s.noteClient(r.Returned, int(r.Node), observed, who, "reads this %s", r.Key)
		}
	}
}

func (t *story) noteFailure(s *scene) {
	if t.missing == nil {
		s.note(t.at, t.machine, wrong, "%s is violated", t.violated)
		return
	}
	key := t.missing.Key.Name
	found := "an older value"
	if t.missing.Found == (store.Version{}) {
		found = "nothing"
	}
	switch {
	case t.losesToOlder():
		s.noteClient(t.at, t.machine, wrong, sessionText(t.session), "writes %s: it loses", key)
	case t.read:
		s.noteClient(t.at, t.machine, wrong, sessionText(t.session), "reads %s: %s", key, found)
	default:
		s.note(t.at, t.machine, wrong, "shows %s for %s", found, key)
	}
}

// choosePath adds a lane for each machine on the write's path to the failing machine.
func (t *story) choosePath(s *scene) {
	w := t.writeOf(t.newest())
	first := t.firstDelivery(t.machine)
	for msg := first; msg != nil; msg = t.firstDelivery(msg.from) {
		if len(s.lanes) >= maxLanes || slices.Contains(s.lanes, msg.from) {
			break
		}
		s.addLane(msg.from)
		if w != nil && w.machine == msg.from {
			break
		}
	}
	for _, msg := range t.deliveries {
		if msg.to == t.machine && (msg.lost() || msg.chunk) {
			s.addLane(msg.from)
		}
	}
	if first != nil {
		return
	}
	// No machine sent the write, so show those that could have.
	for m := range t.names {
		if len(s.lanes) < maxIdleLanes && t.holdsAt(m, t.at) {
			s.addLane(m)
		}
	}
}

// firstDelivery returns the first message that brought the write to machine m, or nil.
func (t *story) firstDelivery(m int) *delivery {
	var first *delivery
	for i := range t.deliveries {
		msg := &t.deliveries[i]
		if msg.to == m && !msg.lost() && !msg.chunk && (first == nil || msg.arrives < first.arrives) {
			first = msg
		}
	}
	return first
}

// isWorthAnArrow reports whether msg is the first message that brought the write to a machine, or
// else a lost message or a chunk that was sent to the failing machine before the failure.
func (t *story) isWorthAnArrow(msg *delivery) bool {
	if msg == t.firstDelivery(msg.to) {
		return true
	}
	return msg.to == t.machine && msg.sent <= t.at && (msg.lost() || msg.chunk)
}

// chooseArrows adds the arrows between the lanes of s, and notes about those that lead to the
// failing machine.
func (t *story) chooseArrows(s *scene) {
	notedLoss := false
	for i := range t.deliveries {
		msg := &t.deliveries[i]
		hasLanes := slices.Contains(s.lanes, msg.from) && slices.Contains(s.lanes, msg.to)
		repairsLoss := notedLoss && msg.sent > t.at // the loss is the explanation, so the diagram ends at the failure
		if repairsLoss || !hasLanes || !t.isWorthAnArrow(msg) || len(s.arrows) == maxArrows {
			continue
		}
		s.arrows = append(s.arrows, *msg)
		switch {
		case msg.to != t.machine || msg.chunk || (msg.lost() && notedLoss):
		case msg.lost():
			notedLoss = true
			s.note(msg.sent, allMachines, plain, "the message with the write is lost%s", t.because(" to", t.lossCause(msg)))
		case msg.arrives > t.at:
			s.note(msg.arrives, msg.to, plain, "the write arrives %s too late", formatDuration(msg.arrives-t.at))
		case msg.large:
			s.note(msg.arrives, msg.to, plain, "the manifest of a large value arrives")
		default:
			s.note(msg.arrives, msg.to, plain, "the message with the write arrives")
		}
	}
	if had, last := t.chunks(); 0 < had && had < t.chunkCount {
		s.note(last, t.machine, plain, "only %d of %d chunks have arrived", had, t.chunkCount)
	}
}

// orderLanes sorts the machines by when they received the write. The failing machine comes last.
func (t *story) orderLanes(s *scene) {
	since := func(m int) time.Duration {
		switch {
		case m == t.machine:
			return never
		case len(t.holds[m]) == 0:
			return never - 1
		}
		return t.holds[m][0].from
	}
	slices.SortStableFunc(s.lanes, func(a, b int) int { return cmp.Compare(since(a), since(b)) })
}

// chooseMoments collects the times of all notes and messages, and adds the faults that were active
// during that period.
func (t *story) chooseMoments(s *scene) {
	for _, n := range s.notes {
		s.moments = append(s.moments, n.at)
	}
	for _, msg := range s.arrows {
		s.moments = append(s.moments, msg.sent, max(msg.arrives, msg.sent))
	}
	from, to := slices.Min(s.moments), slices.Max(s.moments)
	faults := t.faultsOf(from, s.lanes)
	s.faults = faults[:min(len(faults), maxFaults)]
	for _, f := range s.faults {
		s.note(max(f.At, from), allMachines, plain, "%v, %s to %s", f.Spec.Kind().Name, t.moment(f.At), t.moment(f.At+f.For))
		s.moments = append(s.moments, max(f.At, from), min(f.At+f.For, to))
	}
	clamp := func(at time.Duration) time.Duration { return min(max(at, from), to) }
	for _, m := range s.lanes {
		for _, p := range t.holds[m] {
			s.moments = append(s.moments, clamp(p.from), clamp(p.until))
		}
	}
	slices.Sort(s.moments)
	s.moments = slices.Compact(s.moments)
}
