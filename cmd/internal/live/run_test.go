package live

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node/client"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// Without the version of the delete, the write that it removed would count as lost once the tombstone is collected.
func TestUnansweredDeleteGetsItsVersionFromAnArrival(t *testing.T) {
	var got consistency.Op
	r := &run{
		hooks:    sim.Hooks{Record: func(o consistency.Op) { got = o }, Applied: func(int, store.Key, store.Version, time.Duration) {}},
		client:   recorder{start: time.Unix(0, sim.RunStart)},
		arrivals: newArrivalLog(2),
		seen:     map[content][]store.Version{},
		written:  map[store.Version]bool{},
	}
	at := func(d time.Duration) store.Version {
		return store.Version{Timestamp: clock.Timestamp{Wall: sim.RunStart + int64(d)}, Origin: store.Origin{Node: "a"}}
	}
	r.record(consistency.Op{Kind: consistency.Delete, Key: "k", Outcome: consistency.Info, Invoked: 2 * time.Second}, 0)
	r.arrived(1, client.ArrivalsPage{Arrivals: []client.Arrival{
		{Key: "k", Version: at(1 * time.Second).String(), Tombstone: true}, // too early
		{Key: "k", Version: at(3 * time.Second).String()},                  // a put
		{Key: "k", Version: at(4 * time.Second).String(), Tombstone: true},
	}}, 0)
	r.recordWrites()
	if want := at(4 * time.Second); got.Version != want {
		t.Errorf("the delete has version %v, want %v", got.Version, want)
	}
}

// A write gets no response, no read sees its value, and it loses a conflict at the second node, which therefore
// does not report it. It counts as arrived there once that node's version vector includes it.
func TestUnansweredWriteThatLosesAConflictArrives(t *testing.T) {
	var got consistency.Op
	var arrived [2]time.Duration
	start := time.Unix(0, sim.RunStart)
	r := &run{client: recorder{start: start}, arrivals: newArrivalLog(2)}
	r.hooks.Record = func(o consistency.Op) { got = o }
	r.hooks.Applied = func(machine int, _ store.Key, _ store.Version, at time.Duration) { arrived[machine] = at }

	v := store.Version{Timestamp: clock.Timestamp{Wall: sim.RunStart}, Origin: store.Origin{Node: "a"}}
	r.record(consistency.Op{Kind: consistency.Put, Key: "k", Hash: 1, Outcome: consistency.Info}, 0)
	r.arrived(0, client.ArrivalsPage{Arrivals: []client.Arrival{{Key: "k", Version: v.String(), Seq: 5, Own: true, At: start.Add(1)}}}, 0)
	r.arrived(1, client.ArrivalsPage{Arrivals: []client.Arrival{
		{Origin: v.Origin.String(), Seq: 4, At: start.Add(10)},
		{Origin: v.Origin.String(), Seq: 7, At: start.Add(20)},
		{Origin: v.Origin.String(), Seq: 7, At: start.Add(30)}, // after a restart
	}}, 0)
	r.recordWrites()
	if got.Version != v {
		t.Errorf("the write has version %v, want %v", got.Version, v)
	}
	if want := [2]time.Duration{1, 20}; arrived != want {
		t.Errorf("the write arrived at the nodes at %v, want %v", arrived, want)
	}
}
