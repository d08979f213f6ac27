package bootcheck_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"hearsay/clock"
	"hearsay/gossip/bootcheck"
	"hearsay/gossip/membership"
	"hearsay/store"
)

func historyOf(nonces ...uint64) (h bootcheck.History) {
	for _, n := range nonces {
		h = h.Next(n)
	}
	return h
}

func epochOf(ids ...store.NodeID) *membership.Epoch {
	e := &membership.Epoch{Number: 1, Cluster: 7}
	for _, id := range ids {
		e.Members = append(e.Members, membership.Member{Node: id, Since: clock.Timestamp{Wall: 1}})
	}
	return e
}

func TestHistoryContainsItsBoots(t *testing.T) {
	long := bootcheck.History{}
	for n := range uint64(bootcheck.MaxBoots + 8) {
		long = long.Next(100 + n)
	}
	tests := []struct {
		name    string
		history bootcheck.History
		boot    bootcheck.Boot
		want    bool
	}{
		{"the last boot", historyOf(7, 8), bootcheck.Boot{Number: 2, Nonce: 8}, true},
		{"an earlier boot", historyOf(7, 8), bootcheck.Boot{Number: 1, Nonce: 7}, true},
		{"the last boot of a copy", historyOf(7, 8), bootcheck.Boot{Number: 2, Nonce: 9}, false},
		{"a boot of a copy that has fallen behind", historyOf(7, 8, 9), bootcheck.Boot{Number: 2, Nonce: 9}, false},
		{"a boot after the last one", historyOf(7, 8), bootcheck.Boot{Number: 3, Nonce: 9}, false},
		{"the oldest boot that is remembered", long, bootcheck.Boot{Number: 9, Nonce: 108}, true},
		{"an equally old boot of a copy", long, bootcheck.Boot{Number: 9, Nonce: 1}, false},
		{"a boot that is too old to be remembered", long, bootcheck.Boot{Number: 8, Nonce: 1}, true},
		{"the zero boot", historyOf(7), bootcheck.Boot{}, true},
	}
	for _, tt := range tests {
		if got := tt.history.Contains(tt.boot); got != tt.want {
			t.Errorf("%s: Contains(%v) = %v, want %v", tt.name, tt.boot, got, tt.want)
		}
	}
}

// A check passes when every other member has answered and this node has all of its own writes that
// the member has.
func TestCheckNeedsEachMember(t *testing.T) {
	members := epochOf("a", "b", "c").Members
	c := bootcheck.NewCheck("a", clock.Timestamp{Wall: 10}, true)
	c.Confirm("b") // it has not answered yet
	if got := c.Missing(members); !slices.Equal(got, []store.NodeID{"b", "c"}) || c.Trusts("b") || c.TrustsMajority(3) {
		t.Errorf("at the start Missing() = %v, want b and c, and neither is trusted", got)
	}
	if err := c.Answer("b", clock.Timestamp{Wall: 10}); err != nil {
		t.Fatal(err)
	}
	if !c.Trusts("b") || c.Trusts("c") || !c.TrustsMajority(3) {
		t.Errorf("after b has answered, Trusts(b), Trusts(c) and TrustsMajority are %v, %v and %v, want true, false and true",
			c.Trusts("b"), c.Trusts("c"), c.TrustsMajority(3))
	}
	c.Confirm("b")
	if got := c.Missing(members); !slices.Equal(got, []store.NodeID{"c"}) {
		t.Errorf("after b is confirmed, Missing() = %v, want c", got)
	}
	if err := c.Answer("c", clock.Timestamp{}); err != nil {
		t.Fatal(err)
	}
	c.Confirm("c")
	if got := c.Missing(members); len(got) > 0 || c.Pending() {
		t.Errorf("after both are confirmed, Missing() = %v and Pending() = %v, want none and false", got, c.Pending())
	}
	if got := c.Missing(epochOf("a", "b", "c", "d").Members); len(got) > 0 {
		t.Errorf("after the check has passed, Missing() for a later epoch = %v, want none", got)
	}
}

func TestOldDiskFailsTheCheck(t *testing.T) {
	c := bootcheck.NewCheck("a", clock.Timestamp{Wall: 10}, true)
	if err := c.Answer("b", clock.Timestamp{Wall: 11}); !errors.Is(err, bootcheck.ErrOtherDisk) {
		t.Errorf("Answer past the bound = %v, want ErrOtherDisk", err)
	}
	fresh := bootcheck.NewCheck("a", clock.Timestamp{}, false)
	if err := fresh.Answer("b", clock.Timestamp{Wall: 11}); err != nil {
		t.Errorf("Answer to a node that was no member = %v, want nil", err)
	}
}

// A member has to come back with its disk, until an epoch removes it.
func TestCopyOfMemberIsRejected(t *testing.T) {
	epoch := epochOf("a", "b")
	d := bootcheck.NewDisks(nil, 3)
	if err := d.Verify(epoch, "b", historyOf(1, 2)); err != nil {
		t.Fatal(err)
	}
	known, changed := d.Save()
	if !changed || len(known) != 1 || known[0].Boot != historyOf(1, 2).Last() {
		t.Fatalf("Save() = %v, %v, want the boot that was accepted", known, changed)
	}
	d = bootcheck.NewDisks(known, 3) // after a restart
	if err := d.Verify(epoch, "b", historyOf(1, 3)); !errors.Is(err, bootcheck.ErrOtherDisk) {
		t.Errorf("Verify of a copy = %v, want ErrOtherDisk", err)
	}
	if err := d.Verify(epoch, "b", historyOf(1, 2, 4)); err != nil {
		t.Errorf("Verify of the next boot = %v, want nil", err)
	}
	d.SetEpoch(epochOf("a"))
	if err := d.Verify(epochOf("a"), "b", historyOf(1, 3)); err != nil {
		t.Errorf("Verify of a removed node = %v, want nil", err)
	}
}

func TestNewMemberKeepsItsDisk(t *testing.T) {
	d := bootcheck.NewDisks(nil, 3)
	if err := d.Verify(epochOf("a"), "b", historyOf(1)); err != nil {
		t.Fatal(err)
	}
	d.SetEpoch(epochOf("a", "b"))
	if err := d.Verify(epochOf("a", "b"), "b", historyOf(2)); !errors.Is(err, bootcheck.ErrOtherDisk) {
		t.Errorf("Verify of a copy of a former newcomer = %v, want ErrOtherDisk", err)
	}
}

// Nodes of other clusters are never evicted, so their number must be limited.
func TestForeignNodesAreBounded(t *testing.T) {
	epoch := epochOf("a")
	d := bootcheck.NewDisks(nil, 2)
	for i := range 4 {
		if err := d.Verify(epoch, store.NodeID(fmt.Sprint("newcomer", i)), historyOf(1)); err != nil {
			t.Fatalf("Verify of newcomer %d: %v", i, err)
		}
	}
	for i := range 3 {
		id := store.NodeID(fmt.Sprint("foreign", i))
		err := d.SetCluster(epoch.Cluster, id, 8)
		if known := d.IsForeign(epoch.Cluster, id); (err == nil) != (i < 2) || known != (i < 2) {
			t.Errorf("foreign node %d: SetCluster = %v, IsForeign = %v; want only the first two recorded", i, err, known)
		}
	}
	if d.IsForeign(0, "foreign0") {
		t.Error("IsForeign = true at a node without a cluster, want false")
	}
}
