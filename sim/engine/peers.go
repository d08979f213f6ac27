package engine

import (
	"slices"
	"time"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// How long it takes until a node hears that a peer is gone, or there. This stands for a membership
// service: news comes late, in no common order, and is sometimes wrong.
const (
	suspicionMin, suspicionMax = 300 * time.Millisecond, 4 * time.Second
	discoveryMin, discoveryMax = 5 * time.Millisecond, 1500 * time.Millisecond
	// firstDiscoveryMax is for the start of a run, because figures should not be about that.
	firstDiscoveryMax = 100 * time.Millisecond
)

// notifyUp tells observer after a while that subject is there. Cause names the reason in draws.
func (w *World) notifyUp(observer, subject int, cause uint64) {
	most := discoveryMax
	if cause == bootCause {
		most = firstDiscoveryMax
	}
	after := sim.Between(w.noise("meeting", cause, uint64(observer), uint64(subject)), discoveryMin, most)
	w.schedule(event{at: w.now + after, kind: sim.PeerUp, machine: observer, other: subject, id: cause})
}

// notifyDown tells observer after a while that subject is gone.
func (w *World) notifyDown(observer, subject int, cause uint64) {
	after := sim.Between(w.noise("suspicion", cause, uint64(observer), uint64(subject)), suspicionMin, suspicionMax)
	w.schedule(event{at: w.now + after, kind: sim.PeerDown, machine: observer, other: subject, id: cause})
}

// deliverPeerNews delivers news of a peer, unless it is no longer true.
func (w *World) deliverPeerNews(e *event) {
	here := w.reachable(e.machine, e.other)
	if here && e.kind == sim.PeerUp && (!w.machines[e.machine].hasStarted() || !w.machines[e.other].hasStarted()) {
		later := *e // a node meets no peer before its start is on its disk
		later.at = w.now + discoveryMin
		w.schedule(later)
		return
	}
	if here == (e.kind == sim.PeerUp) {
		w.deliver(w.machines[e.machine], input{kind: e.kind, other: e.other})
	}
}

// reachable reports whether a and b can talk now, in both directions.
func (w *World) reachable(a, b int) bool {
	return w.machines[a].node != nil && w.machines[b].running() && !w.network.isBlocked(a, b) && !w.network.isBlocked(b, a)
}

// announce introduces m to all others and, if mutual, all others to m.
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

// eachCutPair visits the ordered pairs of machines that f cuts in one direction at least.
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

// connectPeer tells the node of m of a stream to other. It does not if m has one to a machine that
// runs as the same node, or rejects the disk of other.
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

// openStream tells the node of m of a stream to the machine whose disk it has verified, if that
// still runs as the same node.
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

// disconnectPeer tells the node of m that a stream is gone. It does not if m has one to another
// machine that runs as the same node.
func (w *World) disconnectPeer(m *machine, other int) {
	id := m.peerIDs[other]
	m.peerIDs[other] = ""
	if id != "" && !slices.Contains(m.peerIDs, id) {
		m.feed(node.PeerDown{ID: id})
	}
}

// recipient returns the machine to which m has a stream under id.
func (w *World) recipient(m *machine, id store.NodeID) (int, bool) {
	for _, duplicate := range w.copies {
		if m.peerIDs[duplicate.index] == id {
			return duplicate.index, true
		}
	}
	i, ok := w.byID[id]
	return i, ok
}
