package gossip_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"hearsay/gossip/clonecheck"
	"hearsay/store"
)

// duplicates are two nodes on copies of one disk. Each other site is connected to one of them.
type duplicates struct {
	*net
	id          store.NodeID // the ID that the duplicates share
	both        [2]*site
	ended       [2]bool // the duplicate has been refused and has shut down
	histories   [2]clonecheck.History
	connected   map[store.NodeID]int // for each other site, the index of the duplicate that it is connected to
	partitioned bool                 // the other sites cannot reach each other
}

// connectTo connects peer to a duplicate in place of the other one, if peer accepts its disk.
func (d *duplicates) connectTo(peer *site, i int) {
	if d.ended[i] {
		return
	}
	if err := peer.VerifyDisk(d.both[i].peer.ID, d.histories[i]); err != nil {
		d.ended[i] = true
		return
	}
	d.connected[peer.peer.ID] = i
	peer.PeerUp(d.now, d.both[i].peer)
	d.both[i].PeerUp(d.now, peer.peer)
}

func (d *duplicates) run(span time.Duration) {
	d.t.Helper()
	for end := d.now.Mono + span; d.now.Mono < end; {
		d.advanceClocks()
		for arrived := true; arrived; {
			arrived = d.sendOnce()
		}
		d.check()
	}
}

// sendOnce makes each site send once, and reports whether anything arrived.
func (d *duplicates) sendOnce() bool {
	d.t.Helper()
	arrived := false
	send := func(s *site, route func(to store.NodeID) *site) {
		if err := s.Tick(d.now); err != nil {
			d.t.Fatal(err)
		}
		s.replica.save(s.peer.ID, s.Engine)
		out, err := s.TakeMessages()
		if err != nil {
			d.t.Fatal(err)
		}
		for _, env := range out {
			to := route(env.To)
			if to == nil {
				continue
			}
			arrived = true
			if err := to.Receive(d.now, s.peer.ID, env.Message); errors.Is(err, clonecheck.ErrOtherDisk) {
				d.ended[slices.Index(d.both[:], to)] = true
			} else if err != nil {
				d.t.Fatal(err)
			}
		}
	}
	for i, s := range d.both {
		if !d.ended[i] {
			send(s, func(to store.NodeID) *site {
				if j, up := d.connected[to]; !up || j != i {
					return nil
				}
				return d.site(to)
			})
		}
	}
	for _, s := range d.sites {
		send(s, func(to store.NodeID) *site {
			if to != d.id {
				if d.partitioned {
					return nil
				}
				return d.site(to)
			}
			if i, up := d.connected[s.peer.ID]; up && !d.ended[i] {
				return d.both[i]
			}
			return nil
		})
	}
	return arrived
}

// check fails the test if a site's resolved timestamp passes a write that only another site holds.
func (d *duplicates) check() {
	d.t.Helper()
	for _, s := range d.sites {
		for _, e := range d.wrote {
			held := func(s *site) bool { return s.replica.vector.At(e.Version.Origin) >= e.Seq }
			if e.Version.Timestamp.Compare(s.Resolved()) <= 0 && !held(s) && slices.ContainsFunc(d.sites, held) {
				d.t.Fatalf("at %v Resolved of %s is %v and passes write %d of %v, stamped %v",
					d.now.Mono, s.peer.ID, s.Resolved(), e.Seq, e.Version.Origin, e.Version.Timestamp)
			}
		}
	}
}

// newDuplicates returns a cluster in which a1 has been stopped, and started again on two copies of
// its disk. Neither copy is connected yet.
func newDuplicates(t *testing.T) *duplicates {
	t.Helper()
	d := &duplicates{net: newCluster(t, "a1", "a2", "b1"), id: "a1", connected: map[store.NodeID]int{}}
	original := d.site(d.id)
	d.write(original, "before", 10)
	d.net.run(2 * time.Second)
	d.sites = d.sites[1:]
	for _, s := range d.sites {
		if err := s.VerifyDisk(d.id, historyOf(1)); err != nil {
			t.Fatal(err)
		}
		s.PeerDown(d.now, d.id)
	}

	for i := range d.both {
		r := newReplica(d.net)
		r.vector = original.replica.vector.Clone()
		r.hardState = original.replica.hardState
		r.last = original.replica.last
		r.progress = original.replica.progress
		r.rows = cloneRows(original.replica.rows)
		r.entries = maps.Clone(original.replica.entries)

		nonce := 100 * (i + 1) // each copy draws its own, for its origin and for its boot
		d.both[i] = &site{replica: r, peer: original.peer}
		d.both[i].origin.Incarnation.Nonce = uint32(nonce)
		d.start(d.both[i])
		d.histories[i] = historyOf(1, uint64(nonce))
	}
	return d
}

// writeForASecond lets each duplicate that is still running write five keys.
func (d *duplicates) writeForASecond() {
	d.t.Helper()
	for k := range 5 {
		for i, s := range d.both {
			if !d.ended[i] {
				d.write(s, fmt.Sprint("key", i, k), 10)
			}
		}
		d.run(200 * time.Millisecond)
	}
}

// Two nodes run on copies of one disk, made while its node was down. The other two members take
// turns at connecting to one of the copies. The test tries every order, with and without a
// partition between those members.
func TestTwoCopiesKeepResolvedCorrect(t *testing.T) {
	const connections = 5
	for _, partitioned := range []bool{false, true} {
		for order := range 1 << connections { // bit i says which copy gets connection i
			d := newDuplicates(t)
			d.partitioned = partitioned
			for i := range connections {
				d.connectTo(d.sites[i%2], order>>i&1)
				if i == connections-1 {
					d.partitioned = false
				}
				d.writeForASecond()
			}

			// In the end, both members meet both copies.
			for i := range d.both {
				for _, s := range d.sites {
					d.connectTo(s, i)
				}
				d.writeForASecond()
			}
			if !slices.Contains(d.ended[:], true) {
				t.Errorf("order %05b, partitioned %v: both copies keep running", order, partitioned)
			}
		}
	}
}

func cloneRows(rows map[store.Origin]map[uint64]store.Row) map[store.Origin]map[uint64]store.Row {
	all := map[store.Origin]map[uint64]store.Row{}
	for o, r := range rows {
		all[o] = maps.Clone(r)
	}
	return all
}
