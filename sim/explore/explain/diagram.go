package explain

import (
	"slices"
	"time"

	"hearsay/sim"
	"hearsay/sim/report"
)

// diagram converts the scene to the form that a report draws.
func (t *story) diagram(s *scene) *report.Diagram {
	d := &report.Diagram{}
	lane := func(machine int) int { return slices.Index(s.lanes, machine) }
	since := func(at time.Duration) float64 { return (at - t.workloadStart).Seconds() }
	const commit = 20 * time.Millisecond // a machine shows a write only once it is on its disk
	first := s.moments[0]
	last := s.moments[len(s.moments)-1] + commit
	add := func(list *[]report.DiagramPeriod, machine int, p period, label string) {
		if p.until < first || p.from > last {
			return
		}
		shown := report.DiagramPeriod{Node: lane(machine), Label: label}
		if p.from >= first {
			shown.From = new(since(p.from))
		}
		if p.until <= last {
			shown.Until = new(since(p.until))
		}
		*list = append(*list, shown)
	}

	for _, m := range s.lanes {
		d.Nodes = append(d.Nodes, t.names[m])
		for _, p := range t.holds[m] {
			add(&d.Holds, m, p, "")
		}
		for _, f := range s.faults {
			if concerns(f, m) {
				add(&d.Faults, m, period{from: f.At, until: f.At + f.For}, f.Spec.Kind().Name)
			}
		}
	}
	for _, msg := range s.arrows {
		d.Messages = append(d.Messages, report.DiagramMessage{
			From:    lane(msg.from),
			To:      lane(msg.to),
			Sent:    since(msg.sent),
			Arrives: since(max(msg.arrives, msg.sent)),
			Lost:    msg.lost(),
			Chunk:   msg.chunk,
		})
	}
	for _, n := range s.notes {
		d.Notes = append(d.Notes, report.DiagramNote{
			At:     since(n.at),
			Node:   lane(n.lane),
			Kind:   string(n.kind),
			Client: n.client,
			Text:   n.text,
		})
	}
	return d
}

// concerns reports whether f is drawn on the lane of a machine. A fault that names no machine
// affects the whole network.
func concerns(f *sim.Fault, machine int) bool {
	named := f.Machines()
	return len(named) == 0 || slices.Contains(named, machine)
}
