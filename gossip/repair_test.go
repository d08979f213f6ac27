package gossip_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/repair"
	"hearsay/gossip/wire"
	"hearsay/store"
)

// newRepairing returns a cluster that compares replicas often. Every site holds that many entries.
func newRepairing(t *testing.T, entries int, names ...string) *net {
	t.Helper()
	cfg := gossip.DefaultConfig()
	cfg.RepairInterval = 500 * time.Millisecond
	cfg.Scrub = store.Buckets
	n := newUnclustered(t, cfg, names...)
	n.sites[0].Membership().Bootstrap()
	n.awaitAdmission()
	for i := range entries {
		n.write(n.sites[i%len(n.sites)], fmt.Sprint(i), 10)
	}
	n.run(5 * time.Second)
	return n
}

func (n *net) repairs() (count int) {
	for _, m := range n.sent {
		if _, ok := m.message.(*gossip.Repair); ok {
			count++
		}
	}
	return count
}

func (n *net) countEvents(event string) (count int) {
	for _, s := range n.sites {
		count += s.replica.count(event)
	}
	return count
}

// changed returns e as a bad disk might return it.
func changed(e *store.Entry) *store.Entry {
	c := *e
	c.Value = []byte("rotten")
	return &c
}

func TestDifferenceIsRepaired(t *testing.T) {
	tests := []struct {
		name     string
		spoil    func(r *replica, e *store.Entry)
		repaired bool
	}{
		{"lost", func(r *replica, e *store.Entry) { delete(r.entries, e.Key) }, true},
		{"older", func(r *replica, e *store.Entry) {
			c := changed(e)
			c.Version.Timestamp.Wall--
			r.entries[e.Key] = c
		}, true},
		{"changed, and found by Recount", func(r *replica, e *store.Entry) {
			r.entries[e.Key] = changed(e)
			r.badBuckets = map[int]bool{e.Key.Bucket(): true}
		}, true},
		{"changed, and not found by Recount", func(r *replica, e *store.Entry) { r.entries[e.Key] = changed(e) }, false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			n := newRepairing(t, 3000, "a1", "b1")
			if got := n.countEvents("replica_mismatch"); got != 0 {
				t.Fatalf("equal replicas differ %d times", got)
			}
			e, r := n.wrote[1234], n.sites[1].replica
			tt.spoil(r, e)
			n.run(3 * time.Second)
			if got := n.countEvents("replica_mismatch"); got == 0 {
				t.Error("the difference was not found")
			}
			for _, s := range n.sites {
				if got := s.replica.entries[e.Key]; (got == e) != tt.repaired && s == n.sites[1] || got != e && s == n.sites[0] {
					t.Errorf("%s holds %v, the entry itself: %v", s.peer.ID, got, got == e)
				}
			}
		})
	}
}

// A repair takes three and a half round trips.
func TestRepairTakesFewMessages(t *testing.T) {
	n := newRepairing(t, 3000, "a1", "b1")
	e := n.wrote[77]
	delete(n.sites[1].replica.entries, e.Key)
	n.sent = nil
	for n.sites[1].replica.entries[e.Key] == nil {
		n.run(10 * time.Millisecond)
	}
	if got := n.repairs(); got > 8 {
		t.Errorf("%d messages until the entry was back, want 7, or 8 with the first of another comparison", got)
	}
}

// A write that has not reached a site yet is not a mismatch.
func TestNewWriteIsNoDifference(t *testing.T) {
	n := newRepairing(t, 300, "a1", "b1", "c1")
	n.lose = func(_, to store.NodeID, m gossip.Message) bool { return to == "c1" && isLogBatch(m) }
	for i := range 300 {
		n.write(n.sites[i%2], fmt.Sprint(i), 10)
		n.run(10 * time.Millisecond)
	}
	if got := n.countEvents("replica_mismatch"); got != 0 {
		t.Errorf("%d mismatches were reported while a site lacked rows, want none", got)
	}
}

// An entry at or below the stable timestamp may be missing because it was collected.
func TestCollectedEntryIsNotRepaired(t *testing.T) {
	cfg := gossip.DefaultConfig()
	cfg.GCMinAge, cfg.GCStep, cfg.RepairInterval = time.Second, 100*time.Millisecond, 500*time.Millisecond
	n := newUnclustered(t, cfg, "a1", "b1")
	n.sites[0].Membership().Bootstrap()
	n.awaitAdmission()
	e := n.write(n.sites[0], "k", 10)
	for n.sites[1].Stable().Compare(e.Version.Timestamp) <= 0 {
		n.run(time.Second)
	}
	b := n.sites[1]
	delete(b.replica.entries, e.Key)
	n.run(20 * time.Second)
	if b.replica.entries[e.Key] != nil {
		t.Error("an entry came back that may have been collected")
	}
	if got := n.countEvents("replica_mismatch"); got == 0 {
		t.Error("the mismatch was not reported")
	}
}

// Two sites compare only writes that both have resolved, and only if their epochs and stable
// timestamps are equal.
func TestRepairNeedsEqualScope(t *testing.T) {
	n := newRepairing(t, 100, "a1", "b1")
	a := n.sites[0]
	epoch := a.Membership().Epoch().Number
	for _, tt := range []struct {
		name     string
		message  gossip.Repair
		answered bool
	}{
		{"equal", gossip.Repair{Epoch: epoch, Stable: a.Stable(), Through: a.Resolved()}, true},
		{"another epoch", gossip.Repair{Epoch: epoch + 1, Stable: a.Stable(), Through: a.Resolved()}, false},
		{"another stable timestamp", gossip.Repair{Epoch: epoch, Stable: clock.Timestamp{Wall: 1}, Through: a.Resolved()}, false},
		{"beyond its resolved timestamp", gossip.Repair{Epoch: epoch, Stable: a.Stable(), Through: a.Resolved().Next()}, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			m := tt.message
			m.Step, m.Sums = repair.Sums, make([]uint64, 16)
			n.sent = nil
			n.deliver(sent{"b1", "a1", &m})
			n.settle()
			if got := n.repairs() > 0; got != tt.answered {
				t.Errorf("a comparison was answered: %v, want %v", got, tt.answered)
			}
		})
	}
}

// repairOne deletes one of that many entries at one of two sites. It returns the bytes and messages
// until the entry is back. They include other comparisons that began meanwhile.
func repairOne(t testing.TB, keys int) (bytes, messages int) {
	t.Helper()
	cfg := gossip.DefaultConfig()
	cfg.RepairInterval = 500 * time.Millisecond
	n := newUnclustered(t, cfg, "a1", "b1")
	n.sites[0].Membership().Bootstrap()
	n.awaitAdmission()
	o := store.Origin{Node: "c", Incarnation: store.Incarnation{Start: clock.Timestamp{Wall: 1}}}
	digest, buckets := make([]store.Bucket, store.Buckets), map[int][]*store.Entry{}
	for i := range keys {
		e := &store.Entry{
			Key: store.Key{Namespace: "ns", Name: fmt.Sprint("user:", i)}, Value: make([]byte, 64),
			Version: store.Version{Timestamp: clock.Timestamp{Wall: n.now.Wall - int64(time.Minute) + int64(i)}, Origin: o}, Seq: uint64(i + 1),
		}
		digest[e.Key.Bucket()].Replace(nil, e)
		buckets[e.Key.Bucket()] = append(buckets[e.Key.Bucket()], e)
		for _, s := range n.sites {
			s.replica.entries[e.Key] = e
		}
	}
	for _, in := range buckets {
		slices.SortFunc(in, func(a, b *store.Entry) int { return cmp.Compare(a.Key.Hash(), b.Key.Hash()) })
	}
	for _, s := range n.sites {
		s.replica.digest, s.replica.buckets = slices.Clone(digest), buckets
	}
	n.run(5 * time.Second)
	lost, r := store.Key{Namespace: "ns", Name: fmt.Sprint("user:", keys/3)}, n.sites[1].replica
	r.digest[lost.Bucket()].Replace(r.entries[lost], nil)
	delete(r.entries, lost)
	n.sent = nil
	for range 1000 {
		if n.run(10 * time.Millisecond); r.entries[lost] != nil {
			break
		}
	}
	encoder := wire.NewEncoder()
	for _, m := range n.sent {
		if _, ok := m.message.(*gossip.Repair); !ok {
			continue
		}
		frame, err := encoder.Append(nil, m.message)
		if err != nil {
			t.Fatal(err)
		}
		bytes, messages = bytes+len(frame), messages+1
	}
	return bytes, messages
}

func TestRepairIsCheap(t *testing.T) {
	if bytes, messages := repairOne(t, 10_000); bytes > 4000 || messages > 8 {
		t.Errorf("a lost entry of 10,000 was back after %d bytes and %d messages, want 4000 and 8 at most", bytes, messages)
	}
}

// BenchmarkRepairOne measures what the repair of one lost entry costs.
func BenchmarkRepairOne(b *testing.B) {
	for _, keys := range []int{10_000, 1_000_000} {
		b.Run(fmt.Sprint(keys), func(b *testing.B) {
			for range b.N {
				bytes, messages := repairOne(b, keys)
				b.ReportMetric(float64(bytes), "wire-bytes")
				b.ReportMetric(float64(messages)/2, "round-trips")
			}
		})
	}
}

// A large value that a disk lost is fetched again.
func TestLargeValueIsRepaired(t *testing.T) {
	for _, passed := range []bool{false, true} {
		cfg := gossip.DefaultConfig()
		cfg.GCMinAge, cfg.GCStep, cfg.RepairInterval = time.Hour, time.Second, 500*time.Millisecond
		if passed {
			cfg.GCMinAge = time.Second
		}
		n := newUnclustered(t, cfg, "a1", "b1", "c1")
		n.sites[0].Membership().Bootstrap()
		n.awaitAdmission()
		e := n.large(n.sites[0], "k", 3)
		same := store.Key{Namespace: "n"} // a bucket without entries is not checked
		for i := 0; same.Bucket() != e.Key.Bucket(); i++ {
			same.Name = fmt.Sprint(i)
		}
		n.write(n.sites[0], same.Name, 10)
		n.run(6 * time.Second)
		r := n.sites[1].replica
		if r.entries[e.Key] != e {
			t.Fatal("the large value did not come in the first place")
		}
		delete(r.entries, e.Key)
		r.badBuckets = map[int]bool{e.Key.Bucket(): true}
		n.run(10 * time.Second)
		if r.entries[e.Key] != e {
			t.Errorf("stable timestamp has passed it: %v; the large value is not back", passed)
		}
	}
}
