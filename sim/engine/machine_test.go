package engine

import (
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/store"
)

// healthyWorld returns a world without faults.
func healthyWorld(seed uint64) *World {
	return newWorld(sim.Config{Seed: seed, Nodes: 3, For: 5 * time.Second, Faults: []sim.Fault{}})
}

// untilWritten runs w until machine 0 has a write in an open step, and returns its key.
func untilWritten(t *testing.T, w *World) store.Key {
	t.Helper()
	m := w.fleet.machines[0]
	for w.Step() {
		if m.step.open {
			for _, p := range m.tickets.writes {
				return p.Key // the only one: this is the machine's first write
			}
		}
	}
	t.Fatal("machine 0 never has a write in an open step")
	return store.Key{}
}

func TestCrashInOpenStep(t *testing.T) {
	var survived, dropped int
	for id := range uint64(40) {
		w := healthyWorld(1)
		replied := map[uint64]bool{} // by ticket
		w.hooks.Trace = func(s sim.Step) { replied[s.ID] = replied[s.ID] || (s.Kind == sim.Replied && s.Machine == 0) }
		untilWritten(t, w)
		m := w.fleet.machines[0]
		ticket := m.tickets.last
		before, err := m.disk.VersionVector()
		if err != nil {
			t.Fatal(err)
		}
		w.injector.processes.kill(m, &sim.Fault{ID: id, Spec: fault.ProcCrash{}, On: []int{0}})
		after, err := m.disk.VersionVector()
		if err != nil {
			t.Fatal(err)
		}
		own := func(vector store.VersionVector) (seq uint64) {
			for _, dot := range vector {
				if dot.Origin.Node == m.peer.ID {
					seq += dot.Seq
				}
			}
			return seq
		}
		if own(after) == own(before) {
			dropped++
		} else {
			survived++
		}
		if replied[uint64(ticket)] {
			t.Fatalf("fault %d: the write of the open step was acknowledged", id)
		}
		w.supervisor.restart(m, id)
		if v := w.Run().Violation; v != nil {
			t.Errorf("fault %d: %v", id, v)
		}
	}
	if survived == 0 || dropped == 0 {
		t.Errorf("the open step survived %d and was lost %d times of 40, want some of both", survived, dropped)
	}
}

func TestReadDuringOpenStep(t *testing.T) {
	w := healthyWorld(1)
	key := untilWritten(t, w)
	m := w.fleet.machines[0]
	now := m.clocks.read(w.now)
	if e, err := node.Read(now, m.readView, key); err == nil {
		t.Errorf("read of %v during the step that writes it = %v, want nothing before the sync", key, e)
	}
	for m.step.open && w.Step() {
	}
	if e, err := m.readView.Entries.Get(key); err != nil || e.Version.Origin.Node != m.peer.ID {
		t.Errorf("after the sync %v holds %v (%v), want the write", key, e, err)
	}
}

func TestInboxBound(t *testing.T) {
	w := healthyWorld(1)
	m := w.fleet.machines[0]
	for m.readView == nil {
		w.Step()
	}
	m.power.pause()
	for i := range uint64(maxInbox + 10) {
		w.clients.writer.submit(m, new(w.cfg.operation(0, 1_000_000+i)))
	}
	if got := len(m.inbox.inputs); got > maxInbox {
		t.Errorf("inbox holds %d inputs, want at most %d", got, maxInbox)
	}
	if w.stats.LostAtFullInbox < 10 {
		t.Errorf("%d inputs found the inbox full, want 10 at least", w.stats.LostAtFullInbox)
	}
	full := len(m.inbox.inputs)
	for range 3 {
		w.connections.tell(m, sim.PeerDown, 1)
		w.connections.tell(m, sim.PeerUp, 1)
	}
	if got := len(m.inbox.inputs); got > full+1 || m.inbox.inputs[got-1].kind != sim.PeerUp {
		t.Errorf("three PeerDown and PeerUp for one peer add %d inputs, want only the last PeerUp", got-full)
	}
	if w.verdict.violation != nil {
		t.Error(w.verdict.violation)
	}
}
