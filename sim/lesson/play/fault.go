package play

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// A Fault is a fault on one node or link, injected by either the lesson or the learner.
type Fault struct {
	Action
	Text string `json:"text"`
	Ends string `json:"ends,omitempty"` // empty if the fault affects a single message or never heals
	// OnlyReplication is set for a delay that spares the requests of people.
	OnlyReplication bool `json:"onlyReplication,omitempty"`
}

// A faultKind describes one kind of fault that a lesson can have.
type faultKind struct {
	do      string // its name in an Action
	spec    fault.Spec
	link    bool // the fault affects a link, and not a node
	message bool // the fault lasts only for the instant in which one message is sent
	// text and ends narrate its beginning and its end. describeFault fills in $node, $to, $by and
	// $direction.
	text, ends string
}

func faultKinds() []faultKind {
	return []faultKind{
		{
			do:   "net.cut",
			spec: fault.NetCut{},
			link: true,
			text: "The link from $node to $to is down.",
			ends: "The link from $node to $to works again.",
		},
		{
			do:   "net.delay",
			spec: fault.NetDelay{},
			link: true,
			text: "Messages from $node to $to take $by longer.",
			ends: "Messages from $node to $to are fast again.",
		},
		{
			do:   "net.half_open",
			spec: fault.NetHalfOpen{},
			link: true,
			text: "Messages from $node to $to get lost.",
			ends: "Messages from $node to $to get through again.",
		},
		{
			do:      "hold",
			spec:    fault.NetDelay{},
			link:    true,
			message: true,
			text:    "A message from $node to $to is held back. Later ones wait behind it.",
		},
		{
			do:      "drop",
			spec:    fault.NetHalfOpen{},
			link:    true,
			message: true,
			text:    "A message from $node to $to is dropped.",
		},
		{
			do:   "net.isolate",
			spec: fault.NetIsolate{},
			text: "$node is partitioned from the other nodes.",
			ends: "$node can reach the others again.",
		},
		{
			do:   "proc.pause",
			spec: fault.ProcPause{},
			text: "$node is frozen.",
			ends: "$node runs again.",
		},
		{
			do:   "proc.crash",
			spec: fault.ProcCrash{Abrupt: true},
			text: "The power fails in $node.",
			ends: "The power is back in $node.",
		},
		{
			do:   "clock.step",
			spec: fault.ClockStep{},
			text: "The clock in $node jumps $by $direction.",
			ends: "The clock in $node is corrected.",
		},
	}
}

// FaultNames returns the faults that an Action can inject, which are also the only ones that a
// Recording can describe.
func FaultNames() (names []string) {
	for _, k := range faultKinds() {
		names = append(names, k.do)
	}
	return names
}

// instant is the duration of a fault that targets a single message. It extends from just before the
// send to just after it, because the order of events at the same time is not defined.
const instant = 2 * time.Nanosecond

func faultKindOf(do string) (faultKind, bool) {
	for _, k := range faultKinds() {
		if k.do == do {
			return k, true
		}
	}
	return faultKind{}, false
}

// fault converts a, which must be valid, to a simulator fault for a run that lasts until end.
func (a Action) fault(id uint64, at, end time.Duration) sim.Fault {
	k, _ := faultKindOf(a.Do)
	f := sim.Fault{ID: id, Spec: k.spec, At: at, For: end - at, On: []int{a.Node}}
	if a.For != nil {
		f.For = max(a.For.duration(), time.Microsecond) // it must not end before it begins
	}
	if k.link {
		f.On = nil
		f.From = []int{a.Node}
		f.To = []int{*a.To}
	}
	by := a.By.duration()
	if k.message {
		by = f.For // a message is held for the duration of the action
		f.At = at - instant/2
		f.For = instant
	}
	switch k.spec.(type) {
	case fault.NetDelay:
		f.Spec = fault.NetDelay{By: by}
	case fault.ClockStep:
		f.Spec = fault.ClockStep{By: by}
	}
	return f
}

// listFaults adds the faults of the run to the recording.
func (r *recorder) listFaults() {
	for rest := r.cfg.Faults; len(rest) > 0; rest = rest[1:] {
		f := rest[0]
		// A scenario isolates a node with two faults, one for each direction.
		cutsAll := fault.Is[fault.NetCut](f.Spec) && len(f.To) == len(r.lesson.Nodes)-1
		reverseFollows := len(rest) > 1 && rest[1].ID == f.ID+1 && slices.Equal(rest[1].From, f.To)
		if cutsAll && reverseFollows {
			f.Spec = fault.NetIsolate{}
			f.On = f.From
			f.From = nil
			f.To = nil
			rest = rest[1:]
		}
		r.out.Faults = append(r.out.Faults, r.describeFault(f)...)
	}
	slices.SortStableFunc(r.out.Faults, func(a, b Fault) int { return cmp.Compare(a.At, b.At) })
}

// describeFault converts a simulator fault to the form that the web UI shows, with one Fault for
// each node or link.
func (r *recorder) describeFault(f sim.Fault) (all []Fault) {
	var k faultKind
	for _, other := range faultKinds() {
		if other.spec.Kind() == f.Spec.Kind() && other.message == (f.For == instant) {
			k = other
		}
	}
	a := Action{Do: k.do, At: r.since(f.At), For: new(millis(f.For))}
	var onlyReplication bool
	switch s := f.Spec.(type) {
	case fault.NetDelay:
		a.By = millis(s.By)
		onlyReplication = s.OnlyReplication
		if onlyReplication {
			k.text = "Replication from $node to $to takes $by longer."
			k.ends = "Replication from $node to $to is fast again."
		}
	case fault.ClockStep:
		a.By = millis(s.By)
	}
	if k.message {
		a.At = r.since(f.At + instant/2)
		a.For = new(a.By)
		a.By = 0
	}
	if k.do == "drop" {
		*a.For = 0
	}

	direction := "ahead"
	if a.By < 0 {
		direction = "back"
	}
	if f.At+f.For >= r.cfg.For {
		k.ends = ""
	}
	fill := func(text string) string {
		if a.To != nil {
			text = strings.ReplaceAll(text, "$to", r.name(*a.To))
		}
		text = strings.ReplaceAll(text, "$by", a.By.abs().String())
		text = strings.ReplaceAll(text, "$direction", direction)
		return strings.ReplaceAll(text, "$node", r.name(a.Node))
	}

	for _, node := range slices.Concat(f.On, f.From) {
		a.Node = node
		if !k.link {
			all = append(all, Fault{Action: a, Text: fill(k.text), Ends: fill(k.ends)})
		}
		for _, to := range f.To {
			a.To = &to
			all = append(all, Fault{Action: a, Text: fill(k.text), Ends: fill(k.ends), OnlyReplication: onlyReplication})
		}
	}
	return all
}
