package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
	"hearsay/node/client/diagnosis"
	"hearsay/node/server/version"
	"hearsay/store"
)

func mergeStatus(all []client.Status) clusterStatus {
	return clusterStatus{Status: diagnosis.MergeStatus(all)}
}

func TestClusterStatusShowsProblemsOfNodes(t *testing.T) {
	s := mergeStatus([]client.Status{{
		Name: "us-east-1", NotReady: "not ready: its clock is off",
		Peers: []client.Peer{{ID: "b", Name: "eu-west-2", DialError: "another version of the format"}},
	}})
	checkContains(t, s.String()+"\n",
		"us-east-1 is not ready: its clock is off.\n",
		"eu-west-2 has no connection from us-east-1: another version of the format.\n",
	)
}

func TestClusterStatusShowsALead(t *testing.T) {
	for _, tt := range []struct {
		name      string
		lead      float64
		notReady  string
		shown     string
		isProblem bool
	}{
		{name: "the skew of correct clocks", lead: 0.7},
		{name: "an hour", lead: 3600.2, shown: "1h0m0s"},
		{name: "years", lead: 1000 * 24 * 3600, shown: "1000 days", isProblem: true},
		{name: "a clock that is behind", lead: 24 * 3600, notReady: "not ready: its clock is off"},
	} {
		s := mergeStatus([]client.Status{
			{ID: "a", Name: "n1"},
			{ID: "b", Name: "n2", NotReady: tt.notReady, Freshness: client.Freshness{Lead: tt.lead}},
		})
		_, rest, _ := strings.Cut(s.String(), "Timestamps lead the clocks by ")
		shown, _, _ := strings.Cut(rest, ", because")
		isProblem := strings.Contains(strings.Join(s.Problems, " "), "Timestamps are ahead")
		if shown != tt.shown || isProblem != tt.isProblem {
			t.Errorf("%s: the status is\n%s\nwant the lead %q, and it to be a problem: %t", tt.name, s, tt.shown, tt.isProblem)
		}
	}
}

func TestClusterStatusShowsMismatches(t *testing.T) {
	out := mergeStatus([]client.Status{
		{ID: "a", Name: "n1", Mismatches: []client.Mismatch{{ID: "c", Name: "n3", EntriesHere: 3100, EntriesThere: 1968}}},
		{ID: "c", Name: "n3", Disk: client.Disk{Damaged: true}, Mismatches: []client.Mismatch{
			{ID: "a", Name: "n1", EntriesHere: 1968, EntriesThere: 3100},
			{ID: "b", Name: "n2", EntriesHere: 1968, EntriesThere: 3101},
		}},
	}).String()
	for want, count := range map[string]int{
		"n1 (3100 entries) and n3 (1968 entries) have different data": 1,
		"n3 (1968 entries) and n2 (3101 entries) have different data": 1,
		"have different data": 2,
		"n3 has a store that has lost or changed entries: to replace the node": 1,
		"has fewer entries; to replace the node":                               1,
	} {
		if strings.Count(out, want) != count {
			t.Errorf("the status is\n%s\nwant it to say %q %d times", out, want, count)
		}
	}
}

// A node's own figures replace those of the first node.
func TestClusterStatusPrefersANodesOwnStatus(t *testing.T) {
	old := 16.0 // seconds of staleness, as a last heard them
	own := 0.7  // as b reports them
	s := mergeStatus([]client.Status{
		{
			ID:     "a",
			Name:   "a",
			Vector: []client.Dot{{Node: "a", Seq: 5}, {Node: "b", Seq: 3}},
			Peers:  []client.Peer{{ID: "b", Name: "b", Staleness: &old}, {ID: "c", Name: "c", Staleness: &old}},
		},
		{
			ID:          "b",
			Name:        "b",
			Consistency: "stale",
			Vector:      []client.Dot{{Node: "a", Seq: 3}, {Node: "b", Seq: 4}},
			Freshness:   client.Freshness{Staleness: &own},
		},
	})
	b := harness.NodeIn(s.Status, "b")
	if b.Missing == nil || *b.Missing != 2 {
		t.Errorf("b = %+v, want it 2 writes behind", b)
	}
	if *b.Staleness != own {
		t.Errorf("b has the staleness %v, want its own figure of %v", *b.Staleness, own)
	}
	if b.Status.Consistency != "stale" {
		t.Errorf("b has the consistency %q, want stale", b.Status.Consistency)
	}
	if b.Self {
		t.Error("b is marked as the first node")
	}

	c := harness.NodeIn(s.Status, "c")
	if *c.Staleness != old {
		t.Errorf("c has the staleness %v, want %v, as a last heard it", *c.Staleness, old)
	}
	if c.Missing != nil || c.Status != nil {
		t.Errorf("c = %+v, want none of the figures that only c can report", c)
	}
}

// The status explains why reads are stale.
func TestClusterStatusShowsMissingGrantors(t *testing.T) {
	s := client.Status{
		ID: "a", Name: "a", Region: "r", Consistency: "stale", Peers: []client.Peer{{ID: "b", Connected: true}, {ID: "c"}},
		Freshness: client.Freshness{Members: []client.Member{{ID: "a"}, {ID: "b"}, {ID: "c", Name: "us-east-3"}}},
	}
	for _, tt := range []struct {
		grantors []store.NodeID
		want     string
	}{
		{nil, ""},
		{[]store.NodeID{"a", "b", "c"}, "a serves stale reads, because it has no lease"},
		{[]store.NodeID{"a", "c"}, "a serves stale reads, because it does not reach us-east-3."},
		{[]store.NodeID{"a", "b", "c", "d"}, "a serves stale reads, because it does not reach us-east-3 and d (just removed)."},
	} {
		s.Freshness.Grantors = tt.grantors
		out := mergeStatus([]client.Status{s}).String()
		checkContains(t, out, tt.want)
		if !strings.Contains(tt.want, "does not reach") {
			checkLacks(t, out, "does not reach")
		}
	}
}

func TestClusterStatusShowsNetworkProblems(t *testing.T) {
	cutOff := client.Status{
		ID: "a", Name: "a", Region: "r", Consistency: "stale",
		Freshness: client.Freshness{Members: []client.Member{{ID: "a"}, {ID: "c", Name: "c"}}, Grantors: []store.NodeID{"a", "c"}},
	}
	for _, tt := range []struct {
		network client.Network
		want    string
	}{
		{client.Network{}, "a serves stale reads, because it does not reach c."},
		{client.Network{Isolated: 8}, "a has reached no other member for 8s: either its own network has failed"},
		{client.Network{Unreachable: "10.0.0.1:8702"}, "no node reaches it at 10.0.0.1:8702"},
		{client.Network{Lossy: []string{"c"}}, "a loses large messages to c, small ones arrive: check the MTU"},
		{client.Network{Foreign: []string{"x", "y"}}, "a sees x and y of another cluster with the same name"},
	} {
		cutOff.Network = tt.network
		out := mergeStatus([]client.Status{cutOff}).String()
		if !strings.Contains(out, tt.want) {
			t.Errorf("with %+v the status is\n%s\nwant %q", tt.network, out, tt.want)
		}
	}
}

// The summary claims that writes arrive in time only if every node confirms it.
func TestClusterStatusBound(t *testing.T) {
	fresh := client.Freshness{RegionStaleness: new(0.7), PropagationBound: 60, MaxSkew: 0.5, Members: []client.Member{{ID: "a"}, {ID: "b"}}}
	for _, tt := range []struct {
		change func(*client.Freshness)
		want   string
	}{
		{
			change: func(*client.Freshness) {},
			want:   "writes arrive within the bound of 60 s.",
		},
		{
			change: func(f *client.Freshness) { f.RegionStaleness = new(10.5) },
			want:   "writes of the last 10 s may be missing",
		},
		{
			change: func(f *client.Freshness) { f.RegionStaleness = nil },
			want:   "it is unknown whether writes reach b",
		},
		{
			change: func(f *client.Freshness) { f.RegionStaleness = new(3600.5) },
			want:   "writes exceed the bound of 60 s, and those of the last 3600 s may be missing.",
		},
		{
			change: func(f *client.Freshness) { f.ExceededSince = time.Unix(0, 0).UTC() },
			want:   "writes exceed the bound of 60 s since 1970-01-01T00:00:00Z at b.",
		},
		{
			change: func(f *client.Freshness) {
				f.RegionStaleness = new(21.5)
				f.Members = []client.Member{{ID: "a", Unreachable: new(9.0)}, {ID: "b"}}
			},
			want: "writes of the last 21 s may be missing; the bound of 60 s is not exceeded so far.",
		},
	} {
		second := client.Status{ID: "b", Name: "b", Freshness: fresh}
		tt.change(&second.Freshness)
		first := client.Status{ID: "a", Name: "a", Freshness: fresh}
		checkContains(t, mergeStatus([]client.Status{first, second}).String(), tt.want)
	}
}

// The first node knows the staleness of a peer whose admin port is silent.
func TestClusterStatusHeadlineAgreesWithItsTable(t *testing.T) {
	fresh := client.Freshness{RegionStaleness: new(0.7), PropagationBound: 60, MaxSkew: 0.5, Members: []client.Member{{ID: "a"}, {ID: "b"}}}
	behind := client.Peer{ID: "b", Name: "b", Connected: true, RegionStaleness: new(90.5)}
	out := mergeStatus([]client.Status{{ID: "a", Name: "a", Freshness: fresh, Peers: []client.Peer{behind}}}).String()
	checkContains(t, out, "writes exceed the bound of 60 s, and those of the last 90 s may be missing")
}

// The command to run for lost members depends on whether a majority remains.
func TestClusterStatusAdviceForLostMembers(t *testing.T) {
	for lost, want := range map[int]string{2: "'hearsay cluster forget n5 n6'", 3: "'hearsay cluster recover --lost n4,n5,n6'"} {
		s := client.Status{ID: "n1", Name: "n1"}
		for i := 1; i <= 6; i++ {
			m := client.Member{ID: store.NodeID(fmt.Sprint("n", i)), Name: fmt.Sprint("n", i)}
			if i > 6-lost {
				m.Unreachable = new(30.0)
			}
			s.Freshness.Members = append(s.Freshness.Members, m)
		}
		out := mergeStatus([]client.Status{s}).String()
		checkContains(t, out, want)
		if n := strings.Count(out, "'hearsay "); n != 1 {
			t.Errorf("with %d of 6 members lost the status suggests %d commands, want 1:\n%s", lost, n, out)
		}
	}
}

func TestClusterStatusShowsNodesThatTheFirstDoesNotKnow(t *testing.T) {
	out := mergeStatus([]client.Status{{ID: "a", Name: "a"}, {ID: "x", Name: "unknown"}}).String()
	checkContains(t, out, "unknown is ready, but a does not know it as a member")
}

// memberStatus returns the status of a node whose cluster has the members ids, of which those in
// unreachable are unreachable. A name is the first two characters of an id.
func memberStatus(id, cluster string, epoch uint64, ids, unreachable string) client.Status {
	s := client.Status{ID: store.NodeID(id), Name: id[:2], ClusterID: cluster, State: "active"}
	s.Freshness.Epoch = epoch
	for _, member := range strings.Fields(ids) {
		m := client.Member{ID: store.NodeID(member), Name: member[:2]}
		if slices.Contains(strings.Fields(unreachable), member) {
			m.Unreachable = new(30.0)
		}
		s.Freshness.Members = append(s.Freshness.Members, m)
	}
	return s
}

// The views of nodes outside the cluster must not lead to advice against its healthy members.
func TestClusterStatusOfNodesOutsideTheCluster(t *testing.T) {
	healthy := memberStatus("n1", "new", 7, "n1 n2b n3", "")
	yielded := memberStatus("n2a", "old", 4, "n1 n2a n3", "n1 n3")
	yielded.State = "recovering"
	yielded.Network.Foreign = []string{"n1"}
	yielded.NotReady = "not ready: back it up and wipe it"
	for _, tt := range []struct {
		name     string
		statuses []client.Status
		want     string
	}{
		{
			name:     "a lost member has returned",
			statuses: []client.Status{healthy, memberStatus("n2a", "old", 4, "n1 n2a n3", "n3")},
			want:     "n2 (other cluster) serves clients",
		},
		{
			name:     "a node that has given way to the new cluster is asked alone",
			statuses: []client.Status{yielded},
			want:     "back it up and wipe it",
		},
		{
			name:     "a removed member has returned",
			statuses: []client.Status{healthy, memberStatus("n2a", "new", 4, "n1 n2a n3", "n3")},
			want:     "n2 (removed) was removed",
		},
		{
			name:     "a member has left in a recovery",
			statuses: []client.Status{memberStatus("n1", "old", 4, "n1 n2 n3", "n3"), memberStatus("n3", "new", 5, "n3", "")},
			want:     "n3 left this cluster in a recovery",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			out := mergeStatus(tt.statuses).String()
			checkContains(t, out, tt.want)
			checkLacks(t, out, "(new)", "cluster forget", "cluster recover", "is partitioned")
		})
	}
}

func TestClusterStatusReportsADetourOnlyIfWritesArrive(t *testing.T) {
	for _, tt := range []struct {
		name             string
		age, unreachable float64 // in seconds, of n2 as n1 sees it
		detour           bool
	}{
		{"writes keep arriving", 2, 30, true},
		{"writes stopped when the link was cut", 4, 4, false},
		{"the detour has broken too", 20, 60, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			n1 := memberStatus("n1", "c", 4, "n1 n2 n3", "n2")
			n1.Freshness.Members[1].CompleteAge = &tt.age
			n1.Freshness.Members[1].Unreachable = &tt.unreachable
			n2 := memberStatus("n2", "c", 4, "n1 n2 n3", "n1")
			n2.Freshness.Members[0].CompleteAge = new(2.0)
			for _, asked := range [][]client.Status{{n1}, {n1, n2}} {
				out := mergeStatus(asked).String()
				if tt.detour {
					checkContains(t, out, "Writes take a detour")
					checkLacks(t, out, "cluster forget")
				} else {
					checkLacks(t, out, "Writes take a detour")
				}
			}
		})
	}
}

func TestClusterStatusShowsPendingRemoval(t *testing.T) {
	s := memberStatus("n1", "c", 4, "n1 n2 n3", "n3")
	s.Freshness.Members[2].Forgetting = true
	checkContains(t, mergeStatus([]client.Status{s}).String(), "n1 is still trying to remove n3")
}

func TestClusterStatusAsksAnAdminPort(t *testing.T) {
	c := startDev(t, 1, 1)
	out := must(t, "cluster", "status", "--admin", c.URL())
	checkContains(t, out, "us-east-1  active  itself", version.String(), "within the bound of 2 s")
	api := c.Endpoints().Regions[0].Nodes[0].API
	if r := hearsay(t, "cluster", "status", "--admin", api); !r.exited(exitFailed, "check --admin") {
		t.Errorf("cluster status at a client port: exit code %d, %q; want %d and advice", r.code, r.stderr, exitFailed)
	}
	if r := hearsay(t, "cluster", "status", "--admin", "http://127.0.0.1:1"); r.code != exitNoResponse {
		t.Errorf("cluster status where nothing listens: exit code %d, want %d", r.code, exitNoResponse)
	}
}

func TestOtherServerIsNotAHealthyCluster(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte("{}")) }))
	defer other.Close()
	for _, command := range []string{"ready", "status", "conflicts"} {
		if r := hearsay(t, "cluster", command, "--admin", other.URL); !r.exited(exitFailed, "--admin") {
			t.Errorf("cluster %s at a server that is not a node: exit code %d, %q and %q", command, r.code, r.stdout, r.stderr)
		}
	}
}

func TestClusterStatusNamesADoubtedClock(t *testing.T) {
	for offset, want := range map[float64]string{0.2: "", -0.2: "", 3600.1: "stepped by 1h0m0s", -40: "stepped by -40s"} {
		s := mergeStatus([]client.Status{{ID: "a", Name: "n1", Freshness: client.Freshness{MaxSkew: 0.5, ClockOffset: offset}}})
		got := strings.Join(s.Problems, " ")
		if strings.Contains(got, "clock") != (want != "") || !strings.Contains(got, want) {
			t.Errorf("with an offset of %v s, the problems are %q, want %q", offset, got, want)
		}
	}
}
