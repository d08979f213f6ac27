package backlog

import (
	"slices"
	"time"

	"hearsay/sim"
)

// Finish returns what the links had to carry. Call it once, after the run has ended.
func (m *Meter) Finish() Links {
	end := max(m.cluster.Now(), m.cfg.For+m.cfg.Settle)
	for _, w := range m.writes {
		m.closeRemainingGaps(w, end)
	}

	links := make([]link, m.cfg.Regions*m.cfg.Regions)
	for _, c := range m.crossings {
		if c.first == never { // the write is lost, the region had a newer one, or its machines are gone
			continue
		}
		l := &links[c.from*m.cfg.Regions+c.to]
		if l.transfers == nil {
			l.rate = m.cfg.Network.Rate
			l.outages = m.outages(c.from, c.to)
			l.delay = m.cfg.Network.Paths[c.from][c.to].Least
		}
		l.transfers = append(l.transfers, transfer{
			bytes:       c.bytes,
			needed:      c.needed,
			overwritten: c.overwritten,
			arrived:     c.last,
			undelivered: c.last == end,
		})
	}
	return links
}

// closeRemainingGaps lets w arrive at the time end on the machines that still lack it. It leaves
// out a machine that has stayed off in a run that converged, and a write that no disk has any
// longer.
func (m *Meter) closeRemainingGaps(w *write, end time.Duration) {
	for _, at := range m.cluster.Machines() {
		state := &m.machines[at.Index()]
		for _, g := range state.gaps[w.key] {
			if g.write != w || (at.Node() == nil && m.Violation() == nil) {
				continue
			}
			if _, exists := m.nearestHolder(w, m.regionOf(at)); exists {
				state.noteArrival(g, end)
			}
		}
	}
}

// outages returns the periods in which no running machine of one region was connected to a running
// machine of the other.
func (m *Meter) outages(from, to int) (all []period) {
	senders := m.cfg.Topology.Machines(from)
	receivers := m.cfg.Topology.Machines(to)
	changes := []time.Duration{0, m.cfg.For}
	for _, f := range m.cfg.Faults {
		changes = append(changes, f.At, f.At+f.For)
	}
	for _, machine := range slices.Concat(senders, receivers) {
		for _, p := range m.machines[machine].running {
			changes = append(changes, p.from, min(p.until, m.cluster.Now()))
		}
	}
	slices.Sort(changes)
	changes = slices.Compact(changes)

	for i, t := range changes[:len(changes)-1] {
		works := slices.ContainsFunc(senders, func(a int) bool {
			return slices.ContainsFunc(receivers, func(b int) bool { return m.connected(a, b, t) })
		})
		if !works {
			all = append(all, period{from: t, until: changes[i+1]})
		}
	}
	return all
}

// connected reports whether two machines were running at the time t, and no partition separated
// them in either direction.
func (m *Meter) connected(a, b int, t time.Duration) bool {
	separates := func(f sim.Fault) bool {
		active := period{from: f.At, until: min(f.At+f.For, m.cfg.For)}
		return active.contains(t) && (f.BlocksLink(a, b) || f.BlocksLink(b, a))
	}
	running := m.machines[a].ranThroughout(t, t) && m.machines[b].ranThroughout(t, t)
	return running && !slices.ContainsFunc(m.cfg.Faults, separates)
}
