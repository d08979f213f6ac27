// Package trace prints a run line by line, for selected nodes and keys. Diff finds the point where
// two runs diverge. Start at New.
package trace

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"hearsay/gossip"
	"hearsay/sim"
	"hearsay/store"
)

// A Tracer converts the steps of a run to lines.
type Tracer struct {
	names    []string
	nodes    []int    // selected nodes
	keys     []string // selected keys; everything if both are empty
	inFlight map[arrival]message
	faults   []sim.Fault
}

type arrival struct {
	from, to int
	at       time.Duration
}

type message struct {
	text  string
	about bool // it concerns a selected key
}

// New returns a tracer for a run of cfg. about selects nodes and keys, as node:NAME or key:NAME.
// Without any, everything is selected.
func New(cfg sim.Config, about ...string) (*Tracer, error) {
	t := &Tracer{names: cfg.NodeIDs(), inFlight: map[arrival]message{}, faults: cfg.Faults}
	if t.faults == nil {
		t.faults = cfg.Plan()
	}
	for _, text := range about {
		what, name, _ := strings.Cut(text, ":")
		switch {
		case what == "key" && name != "":
			t.keys = append(t.keys, name)
		case what == "node":
			i := slices.Index(t.names, name)
			if i < 0 {
				return nil, fmt.Errorf("unknown node %q, want one of %s", name, strings.Join(t.names, ", "))
			}
			t.nodes = append(t.nodes, i)
		default:
			return nil, fmt.Errorf("%q: want node:NAME or key:NAME", text)
		}
	}
	return t, nil
}

// A Line describes a step.
type Line struct {
	Number uint64 // of the event
	At     time.Duration
	Where  string // the node, or empty for all
	What   string
}

func (l Line) String() string {
	return fmt.Sprintf("%8d %14v  %-16s %s", l.Number, l.At, l.Where, l.What)
}

// MarshalJSON writes the time in seconds.
func (l Line) MarshalJSON() ([]byte, error) {
	return json.Marshal(map[string]any{"event": l.Number, "at_seconds": l.At.Seconds(), "where": l.Where, "what": l.What})
}

// Line describes a step, and reports whether it is selected. Call it for every step in order.
func (t *Tracer) Line(s sim.Step) (Line, bool) {
	l := Line{s.Number, s.At, t.names[s.Machine], s.Kind.String()}
	m := t.describe(&s)
	selected := t.selects(s.Machine)
	switch s.Kind {
	case sim.Sent, sim.Lost:
		l.What += fmt.Sprintf(" to %s: %s", t.names[s.Other], m.text)
		if s.Kind == sim.Sent {
			t.inFlight[arrival{s.Machine, s.Other, s.At + s.Delay}] = m
			l.What += fmt.Sprintf(", for %v", s.Delay)
		}
		selected = selected || t.selects(s.Other)
	case sim.Arrived:
		route := arrival{s.Other, s.Machine, s.At}
		var known bool
		if m, known = t.inFlight[route]; !known {
			m.text = "a copy"
		}
		delete(t.inFlight, route)
		l.What += fmt.Sprintf(" from %s: %s", t.names[s.Other], m.text)
		selected = selected || t.selects(s.Other)
	case sim.PeerUp, sim.PeerDown:
		l.What += ": " + t.names[s.Other]
		selected = selected || t.selects(s.Other)
	case sim.FaultBegan, sim.FaultEnded:
		f := &t.faults[slices.IndexFunc(t.faults, func(f sim.Fault) bool { return f.ID == s.ID })]
		l.Where, l.What = "", l.What+": "+f.Describe(t.names)
		machines := slices.Concat(f.On, f.From, f.To, f.By)
		selected = len(machines) == 0 && len(t.nodes) > 0 || slices.ContainsFunc(machines, t.selects)
	case sim.Healed, sim.Probed:
		l.Where = ""
	case sim.SessionRequest, sim.SessionRetry:
		l.What = fmt.Sprintf("request of session %d, operation %d", s.Other, s.ID)
	default:
		if m.text != "" {
			l.What += ": " + m.text
		}
	}
	return l, selected || m.about || len(t.nodes)+len(t.keys) == 0
}

func (t *Tracer) selects(machine int) bool { return slices.Contains(t.nodes, machine) }

// Entries returns the entries that a message carries.
func Entries(m any) []*store.Entry {
	switch m := m.(type) {
	case *gossip.LogBatch:
		return m.Entries
	case *gossip.SnapshotPage:
		return m.Entries
	case *gossip.Repair:
		return m.Entries
	}
	return nil
}

// Describe describes a message, or an event with its name, and reports whether it is about one of the keys.
func Describe(name string, what any, keys []string) (text string, about bool) {
	m := (&Tracer{keys: keys}).describe(&sim.Step{Detail: name, Payload: what})
	return m.text, m.about
}

// describe describes the payload of a step.
func (t *Tracer) describe(s *sim.Step) message {
	switch m := s.Payload.(type) {
	case gossip.Message:
		return t.describeMessage(m)
	case gossip.Event:
		text := fmt.Sprintf("%+v", m)
		text = text[1 : len(text)-1] // without braces
		// Events contain the names of their keys.
		about := slices.ContainsFunc(t.keys, func(key string) bool { return strings.Contains(text+" ", "/"+key+" ") })
		return message{s.Detail + " " + strings.Map(printable, text), about}
	case *store.Entry:
		if s.Kind != sim.Read || s.Key == (store.Key{}) {
			break
		}
		found := "nothing"
		if m != nil {
			found = fmt.Sprint(m.Version)
		}
		return message{fmt.Sprintf("%s, finds %s", s.Key.Name, found), slices.Contains(t.keys, s.Key.Name)}
	}
	return message{text: s.Detail}
}

func (t *Tracer) describeMessage(m gossip.Message) message {
	text := strings.ToLower(strings.TrimPrefix(fmt.Sprintf("%T", m), "*gossip."))
	switch m := m.(type) {
	case *gossip.LogBatch:
		text = fmt.Sprintf("writes %d to %d of %s", m.From+1, m.Through(), m.Origin.Node)
	case *gossip.SnapshotPage:
		text = "a page of a snapshot"
	}
	var keys []string
	for _, e := range Entries(m) {
		keys = append(keys, e.Key.Name)
	}
	about := slices.ContainsFunc(t.keys, func(key string) bool { return slices.Contains(keys, key) })
	const most = 8
	if len(keys) > most {
		keys = append(keys[:most], fmt.Sprintf("and %d more", len(keys)-most))
	}
	if keys != nil {
		text += ": " + strings.Join(keys, ", ")
	}
	return message{text, about}
}

// printable keeps the bytes of values from disturbing a terminal, or grep.
func printable(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return '.'
}
