package live

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node/client"
	"hearsay/node/kv/profile"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

func TestOnlyForeignChangesDisturbARun(t *testing.T) {
	const id = "0123"
	const seenHash = 7 // of the value of v
	v := store.Version{Timestamp: clock.Timestamp{Wall: sim.TimeAt(2 * time.Second)}, Origin: store.Origin{Node: "a"}}
	accepted := client.Arrival{Namespace: id, Key: "k", Version: v.String(), Own: true, At: 2 * time.Second}
	received := accepted
	received.Own = false
	deletion := client.Arrival{Namespace: store.SystemPrefix + "deleted", Key: id, Version: v.String(), Tombstone: true, At: 2 * time.Second}
	otherDeletion := deletion
	otherDeletion.Key = "4567"
	put := func(outcome consistency.Outcome, key string, node uint32, at time.Duration) []consistency.Op {
		return []consistency.Op{{Kind: consistency.Put, Outcome: outcome, Key: key, Node: node, Hash: seenHash, Invoked: at}}
	}
	another := func(returned time.Duration) []consistency.Op {
		return []consistency.Op{{Kind: consistency.Put, Outcome: consistency.Info, Key: "k", Hash: 8, Returned: returned}}
	}
	setProfile := func(at time.Duration) client.Arrival {
		v := store.Version{Timestamp: clock.Timestamp{Wall: sim.TimeAt(at)}, Origin: v.Origin}
		return client.Arrival{Namespace: profile.Set(id, profile.Fast).Key.Namespace, Key: id, Version: v.String(), At: at}
	}
	const wroteKey = `at 2.0 s, somebody else wrote the key "k" of this run's namespace at a`

	for _, c := range []struct {
		name       string
		requests   []consistency.Op
		arrival    client.Arrival // at the node a
		hasCommand bool           // instead of a workload
		want       string
	}{
		{name: "a new key", arrival: accepted, want: wroteKey},
		{name: "beside a failure at another node", requests: put(consistency.Info, "k", 1, 0), arrival: accepted, want: wroteKey},
		{name: "beside a failure of another key", requests: put(consistency.Info, "l", 0, 0), arrival: accepted, want: wroteKey},
		{name: "before a failure", requests: put(consistency.Info, "k", 0, 3*time.Second), arrival: accepted, want: wroteKey},
		{name: "another value after a failure", requests: another(time.Second), arrival: accepted, want: wroteKey},
		{name: "another profile", arrival: setProfile(time.Second), want: "at 1.0 s, somebody else changed the profile of this run's namespace"},
		{name: "a deleted namespace", arrival: deletion, want: "at 2.0 s, somebody else deleted this run's namespace"},

		{name: "an acknowledged write", requests: []consistency.Op{{Kind: consistency.Put, Key: "k", Version: v}}, arrival: accepted},
		{name: "a write that timed out", requests: put(consistency.Info, "k", 0, time.Second), arrival: accepted},
		{name: "a refused write that took effect", requests: put(consistency.Fail, "k", 0, time.Second), arrival: accepted},
		{name: "a write that timed out and was damaged", requests: another(3 * time.Second), arrival: accepted},
		{name: "the run's profile at a second node", arrival: setProfile(0)},
		{name: "a value that no node has accepted", arrival: received},
		{name: "another deleted namespace", arrival: otherDeletion},
		{name: "a command that deletes its namespace", arrival: deletion, hasCommand: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			start := time.Unix(0, sim.RunStart)
			cluster := &Cluster{Nodes: []Node{{Name: "a"}, {Name: "b"}}}
			r := &run{
				cluster:     cluster,
				audit:       newAudit(cluster),
				namespaceID: id,
				hooks:       sim.Hooks{Record: func(consistency.Op) {}, Applied: func(int, store.Key, store.Version, time.Duration) {}},
				client:      recorder{start: start},
				nodes:       make([]observedNode, 2),
				arrivals:    newArrivalLog(2),
				seen:        map[content][]store.Version{{key: "k", hash: seenHash}: {v}},
				written:     map[store.Version]bool{},
			}
			if c.hasCommand {
				r.app = &applicationRun{}
			}
			for _, o := range c.requests {
				r.record(o)
			}
			r.arrived(0, client.ArrivalsPage{Arrivals: []client.Arrival{setProfile(0), c.arrival}}, 0)
			r.recordWrites()

			got := ""
			if d := r.audit.disturbance(); d != nil {
				got = d.describe(start)
			}
			if got != c.want {
				t.Errorf("the disturbance is %q, want %q", got, c.want)
			}
			if want := c.arrival == deletion; r.isDeleted != want {
				t.Errorf("the namespace counts as deleted: %v", r.isDeleted)
			}
		})
	}
}
