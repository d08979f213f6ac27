package engine

import (
	"errors"
	"fmt"
	"slices"

	"hearsay/gossip/bootcheck"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/sim"
	"hearsay/store"
)

// A diskPair identifies the disks of a message's sender and receiver. The message is dropped if
// either disk is replaced while it is in flight.
type diskPair struct{ from, to int }

func (w *World) diskPair(from, to int) diskPair {
	return diskPair{w.machines[from].faults.disksLost, w.machines[to].faults.disksLost}
}

// survivesLossOf reports whether the cluster can survive the loss of these machines' disks. At
// least one other machine must have every write up to the stable timestamp. In addition, every
// other machine must be a member, must know that it is, and must not be about to leave or be
// removed. A cluster that is split survives no further loss.
func (w *World) survivesLossOf(lost ...int) bool {
	if w.split != nil {
		return false
	}
	return slices.ContainsFunc(w.present, func(other *machine) bool {
		saved := sim.Must(node.ReadSavedState(other.disk)).Progress
		return !slices.Contains(lost, other.index) && !saved.NeedsSnapshot && saved.Resolved.Compare(w.latest.stable) >= 0
	}) && !slices.ContainsFunc(w.present, func(other *machine) bool {
		if slices.Contains(lost, other.index) {
			return false
		}
		hardState := sim.Must(node.ReadSavedState(other.disk)).Membership
		member := w.latest.isMember(other.peer.ID)
		_, knows := hardState.Epoch.Member(other.peer.ID)
		return !member || !knows || w.losesMajority(&hardState.Value, lost) ||
			other.peer.ID == other.faults.forgetID || other.faults.leave != nil || other.faults.leaveEpoch == w.latest.epoch.Number || w.waitsForOperator(other)
	})
}

// losesMajority reports whether the members of an epoch would be left without a majority if the
// machines in lost also lost their disks. The epoch is one that a node has voted for, so it may
// already have been decided.
func (w *World) losesMajority(accepted *membership.Epoch, lost []int) bool {
	left := 0
	for _, m := range accepted.Members {
		if !w.isLost(m.Node) && !slices.Contains(lost, w.byID[m.Node]) {
			left++
		}
	}
	return accepted.Number > 0 && left <= len(accepted.Members)/2
}

// archiveRemoved reports whether err says that the node of m was removed from the cluster. If so,
// it does what a server does: it saves the writes that only this disk has, and starts a new node on
// an empty disk.
func (w *World) archiveRemoved(m *machine, err error) bool {
	if !errors.Is(err, node.ErrRemoved) {
		return false
	}
	w.stats.DisksArchived++
	unshared := sim.Must(node.Unreplicated(m.disk))
	var unique []*store.Entry
	for _, key := range w.clients.keys {
		if e, err := m.disk.Get(key); err == nil && unshared(e) {
			unique = append(unique, e)
		}
	}
	w.backups.archive(m.index, unique)
	w.stats.UnsharedWrites += uint64(len(unique))
	cause := sim.Mix(sim.HashText(0, string(m.peer.ID)))
	if m.node != nil {
		m.faults.archived = true
		w.stop(m, &sim.Fault{ID: cause})
		m.faults.archived = false
	}
	w.newDisk(m)
	m.faults.crashes++
	w.restart(m, cause)
	return true
}

// wipe crashes m and replaces its disk. A new node with the same name starts when the fault ends.
func (w *World) wipe(m *machine, f *sim.Fault) {
	m.faults.crashes++
	if m.node != nil {
		m.faults.powerLoss = f
		w.powerOff(m)
	}
	w.newDisk(m)
}

// newDisk gives m an empty disk, and therefore a new node ID. The machine must be off.
func (w *World) newDisk(m *machine) {
	m.disk, m.bootHistory, m.faults.oldDisk, m.faults.copy = w.emptyDisk(), bootcheck.History{}, nil, nil
	m.faults.disksLost++
	w.copies = slices.DeleteFunc(w.copies, func(duplicate *machine) bool { return duplicate == m })
	m.peer.Name = string(w.cfg.Topology.NodeID(m.index))
	m.peer.ID = store.NodeID(fmt.Sprintf("%s.%d", m.peer.Name, m.faults.disksLost))
	w.byID[m.peer.ID] = m.index
	m.votes = sim.Votes{}
	w.observer.DiskReplaced(m)
}

func (w *World) isLost(id store.NodeID) bool { return w.machines[w.byID[id]].peer.ID != id }

// askToForget has an operator ask m to remove the machines of f.
func (w *World) askToForget(m *machine, f *sim.Fault) {
	if m.node == nil {
		w.deny(m, f.On, errDown)
	}
	w.deliver(m, input{kind: sim.ForgetRequest, others: f.On})
}

// forgetNodes passes an operator's request to remove other machines to the node of m, even if those
// machines are running. If a machine is being removed because its disk is outdated, the request
// also names all members whose disks are lost.
func (w *World) forgetNodes(m *machine, in *input) {
	var ids []store.NodeID
	for _, other := range in.others {
		id, err := m.node.Epoch().Find(w.machines[other].peer.Name)
		if err != nil {
			w.refused(m, in, fmt.Errorf("%w: %w", membership.ErrForget, err))
			return
		}
		ids = append(ids, id)
		for _, member := range m.node.Epoch().Members {
			if w.machines[other].faults.withOperator != nil && w.isLost(member.Node) {
				ids = append(ids, member.Node)
			}
		}
	}
	// The request states that the nodes are switched off only if the operator has stopped all of
	// their machines.
	off := !slices.ContainsFunc(in.others, func(other int) bool { return w.machines[other].faults.withOperator == nil })
	m.feed(node.ForgetRequest{Ticket: m.tickets.openRequest(in), IDs: ids, Force: true, SwitchedOff: off})
}
