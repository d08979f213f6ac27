package gossip_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/progress"
	"hearsay/store"
)

// misreportClock returns a net.lose that loses nothing, and makes the wall clock of the site id
// seem ahead by the given amount to all others.
func (n *net) misreportClock(id store.NodeID, ahead time.Duration) func(from, to store.NodeID, m gossip.Message) bool {
	return func(from, _ store.NodeID, m gossip.Message) bool {
		if status, ok := m.(*gossip.Status); ok && from == id && status.Wall > 0 {
			status.Wall = n.now.Wall + int64(ahead)
		}
		if probe, ok := m.(*gossip.ClockProbe); ok && from == id && probe.Wall > 0 {
			probe.Wall = n.now.Wall + int64(ahead)
		}
		return false
	}
}

// A node that the cluster has not admitted may have any time.
func TestOnlyMembersMoveTheClusterTime(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2")
	a := n.sites[0]
	n.lose = func(_, _ store.NodeID, m gossip.Message) bool { return isMembership(m) }
	n.join("a3")
	n.run(time.Second)

	resolved := clock.Timestamp{Wall: clock.TimeOf(n.now.Wall).Add(time.Hour)}
	closed := clock.Timestamp{Wall: resolved.Wall.Add(time.Second)}
	end := clock.LeadEnd(closed.Wall, n.now.Wall)
	for _, tt := range []struct {
		name   string
		from   store.NodeID
		report *progress.Report
		want   []clock.Time
	}{
		{"a node that is no member", "a3", nil, nil},
		{"a member", "a2", nil, []clock.Time{resolved.Wall}},
		{"a member with a report", "a2", &progress.Report{Closed: closed, Lags: []byte{0}}, []clock.Time{closed.Wall}},
	} {
		a.replica.followed = nil
		n.deliver(tt.from, "a1", &gossip.Status{Hash: anyHash, Facts: gossip.Facts{Resolved: resolved, LeadEnd: end}, Progress: tt.report})
		isWanted := func(got gossip.PeerTime, want clock.Time) bool { return got.Reached == want && got.LeadEnd == end }
		if !slices.EqualFunc(a.replica.followed, tt.want, isWanted) {
			t.Errorf("%s: the node follows %+v, want %v with a lead until %d", tt.name, a.replica.followed, tt.want, end)
		}
	}
}

func TestStatusNamesALeadUntilItIsResolved(t *testing.T) {
	n := newCluster(t, "a1", "a2")
	a, b := n.sites[0], n.sites[1]
	a.replica.lead = clock.Lead{From: n.now.Wall, End: n.now.Wall + int64(5*time.Second)}
	for _, want := range []int64{a.replica.lead.End, 0} {
		n.run(4 * time.Second)
		if got := b.replica.followed[len(b.replica.followed)-1].LeadEnd; got != want {
			t.Errorf("%v before the end of the lead, LeadEnd = %d, want %d", time.Duration(a.replica.lead.End-n.now.Wall), got, want)
		}
	}
}

// The receiver would otherwise take the sender's timestamps for more recent than they are.
func TestNodeThatRunsBehindResolvesLess(t *testing.T) {
	const behind = 2 * time.Second
	n := newCluster(t, "a1", "a2")
	a := n.sites[0]
	a.replica.behind = behind
	n.run(2 * behind)
	if lag := n.lag(a); lag < behind || lag > behind+3*n.cfg.StatusInterval {
		t.Errorf("the resolved timestamp is %v old, want little more than %v", lag, behind)
	}
}

// Values expire by the stable timestamp, so they must not be collected while some member's clock
// says that they are alive. All members have resolved the present here.
func TestStablePassesTheWallClockOfNoMember(t *testing.T) {
	const behind = 10 * time.Second
	n := newClusterWith(t, gcConfig(), "a1", "a2")
	a := n.sites[0]
	// Otherwise a2 would advance the stable timestamp by its true clock, and a1 would adopt that.
	n.sites[1].replica.behind = behind
	misreport := n.misreportClock("a2", -behind)
	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		if status, ok := m.(*gossip.Status); ok && from == "a2" {
			status.Facts.Resolved = clock.Timestamp{Wall: clock.TimeOf(n.now.Wall)}
		}
		return misreport(from, to, m)
	}
	n.run(2 * behind)
	if age := n.stableAge(a); age < behind || age > behind+2*time.Second {
		t.Errorf("the stable timestamp is %v old, want little more than %v", age, behind)
	}
}

func TestMajorityOfClocksCountsOnlyMembers(t *testing.T) {
	n := newNet(t, gossip.DefaultConfig(), "a1", "a2", "a3", "a4")
	a := n.sites[0]
	n.run(timeToReadClocks)
	if !a.MajorityAgrees(n.now) {
		t.Fatal("no majority agrees, although all clocks are correct")
	}

	third, fourth := n.misreportClock("a3", time.Hour), n.misreportClock("a4", time.Hour)
	n.lose = fourth
	n.run(timeToReadClocks)
	if !a.MajorityAgrees(n.now) {
		t.Error("three of four members are no majority")
	}

	n.lose = func(from, to store.NodeID, m gossip.Message) bool {
		return isMembership(m) || third(from, to, m) || fourth(from, to, m)
	}
	n.join("a5")
	n.join("a6")
	n.run(timeToReadClocks)
	if got := a.ClocksAgreeing(n.now); got != 3 {
		t.Fatalf("%d peers agree, want a2 and the two newcomers", got)
	}
	if a.MajorityAgrees(n.now) {
		t.Error("two of four members are a majority, together with nodes that are no members")
	}
}

// In a large region, a node hears only the clocks of its neighbors unless it asks.
func TestMajorityOfClocksIsFoundOnRequest(t *testing.T) {
	n := newClusterWith(t, gossip.DefaultConfig(), region(20)...)
	n.run(45 * time.Second) // until the grantors are agreed, and the first readings have expired
	i := slices.IndexFunc(n.sites, func(s *site) bool { return !s.MajorityAgrees(n.now) })
	if i < 0 {
		t.Fatal("every site knows the clocks of a majority without asking")
	}
	s := n.sites[i]
	s.SeekMajority(true)
	n.run(timeStep)
	if !s.MajorityAgrees(n.now) {
		t.Errorf("%d of 19 peers agree after a poll, want a majority", s.ClocksAgreeing(n.now))
	}
}
