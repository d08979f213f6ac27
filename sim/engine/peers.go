package engine

import (
	"slices"
	"time"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// These delays stand in for memberlist, the failure detector of real nodes. A node learns only
// after a delay that a peer has come or gone, each node learns it at a different time, and
// sometimes the information is wrong.
const (
	suspicionMin, suspicionMax = 300 * time.Millisecond, 4 * time.Second
	discoveryMin, discoveryMax = 5 * time.Millisecond, 1500 * time.Millisecond
	// firstDiscoveryMax applies at the start of a run. It is short so that startup does not
	// dominate the statistics.
	firstDiscoveryMax = 100 * time.Millisecond
)

// notifyUp tells observer after a random delay that subject is up. The delay is derived from cause,
// which is usually the ID of a fault.
func (w *World) notifyUp(observer, subject int, cause uint64) {
	most := discoveryMax
	if cause == bootCause {
		most = firstDiscoveryMax
	}
	after := sim.Between(w.noise("meeting", cause, uint64(observer), uint64(subject)), discoveryMin, most)
	w.schedule(event{at: w.now + after, kind: sim.PeerUp, machine: observer, other: subject, id: cause})
}

// notifyDown tells observer after a random delay that subject is down.
func (w *World) notifyDown(observer, subject int, cause uint64) {
	after := sim.Between(w.noise("suspicion", cause, uint64(observer), uint64(subject)), suspicionMin, suspicionMax)
	w.schedule(event{at: w.now + after, kind: sim.PeerDown, machine: observer, other: subject, id: cause})
}

// deliverPeerNews delivers a PeerUp or a PeerDown, unless it is no longer true.
func (w *World) deliverPeerNews(e *event) {
	reachable := w.reachable(e.machine, e.other)
	if reachable && e.kind == sim.PeerUp && (!w.machines[e.machine].hasStarted() || !w.machines[e.other].hasStarted()) {
		later := *e // a node connects to peers only after it has committed its first step
		later.at = w.now + discoveryMin
		w.schedule(later)
		return
	}
	if reachable == (e.kind == sim.PeerUp) {
		w.deliver(w.machines[e.machine], input{kind: e.kind, other: e.other})
	}
}

// reachable reports whether a and b can talk now, in both directions.
func (w *World) reachable(a, b int) bool {
	return w.machines[a].node != nil && w.machines[b].running() && !w.network.isBlocked(a, b) && !w.network.isBlocked(b, a)
}

// announce tells m that all other machines are up and, if mutual, tells them that m is up.
func (w *World) announce(m *machine, cause uint64, mutual bool) {
	for _, other := range w.present {
		if other == m {
			continue
		}
		w.notifyUp(m.index, other.index, cause)
		if mutual {
			w.notifyUp(other.index, m.index, cause)
		}
	}
}

func (w *World) suspect(m *machine, cause uint64) {
	for _, other := range w.present {
		if other != m {
			w.notifyDown(other.index, m.index, cause)
		}
	}
}

// eachCutPair calls visit for each ordered pair of machines that f partitions in at least one
// direction.
func (w *World) eachCutPair(f *sim.Fault, visit func(a, b int)) {
	if !f.IsPartition() {
		return
	}
	for _, m := range w.present {
		for _, other := range w.present {
			if a, b := m.index, other.index; a != b && (f.BlocksLink(a, b) || f.BlocksLink(b, a)) {
				visit(a, b)
			}
		}
	}
}

func (w *World) suspectFalsely(m *machine, f *sim.Fault) {
	for _, subject := range f.On {
		if subject != m.index {
			w.deliver(m, input{kind: sim.PeerDown, other: subject})
		}
	}
}

func (w *World) endFalseSuspicion(m *machine, f *sim.Fault) {
	for _, subject := range f.On {
		if subject != m.index {
			w.notifyUp(m.index, subject, f.ID)
		}
	}
}

// connectPeer begins to open a stream from m to other, by asking the node of m to check that the
// peer's disk is not outdated or a copy. It rejects other if m is connected to another machine that
// runs as the same node.
func (w *World) connectPeer(m, other *machine) {
	if other.peer.ID == m.peer.ID {
		return
	}
	if duplicate := w.otherDuplicate(m, other); duplicate != nil {
		if w.reachable(m.index, duplicate.index) {
			w.rejectPeer(m, other, errDuplicate)
			return
		}
		w.disconnectPeer(m, duplicate.index)
	}
	if m.peerIDs[other.index] != other.peer.ID {
		w.disconnectPeer(m, other.index)
	}
	ticket := m.tickets.openRequest(&input{kind: sim.PeerUp, other: other.index, from: other.peer.ID})
	m.feed(node.VerifyDisk{Ticket: ticket, ID: other.peer.ID, History: other.bootHistory})
}

// openStream tells the node of m that a peer whose disk it has verified is up, unless that machine
// has become another node in the meantime.
func (w *World) openStream(m *machine, in *input) {
	other := w.machines[in.other]
	if other.peer.ID == in.from {
		m.peerIDs[in.other] = in.from
		m.feed(node.PeerUp{Peer: other.peer})
	}
}

func (w *World) connectAll(m *machine) {
	for _, other := range w.present {
		if other != m && w.reachable(m.index, other.index) {
			w.connectPeer(m, other)
		}
	}
}

// disconnectPeer closes the stream from m to other. It tells the node unless m is still connected
// to another machine that runs as the same node.
func (w *World) disconnectPeer(m *machine, other int) {
	w.discardBuffered(link{m.index, other})
	id := m.peerIDs[other]
	m.peerIDs[other] = ""
	if id != "" && !slices.Contains(m.peerIDs, id) {
		m.feed(node.PeerDown{ID: id})
	}
}

// recipient returns the machine that receives what m sends to the node id.
func (w *World) recipient(m *machine, id store.NodeID) (int, bool) {
	for _, duplicate := range w.copies {
		if m.peerIDs[duplicate.index] == id {
			return duplicate.index, true
		}
	}
	i, ok := w.byID[id]
	return i, ok
}
