package diagnosis

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"hearsay/node/client"
	"hearsay/store"
)

// healthy returns the statuses of a healthy cluster. The first letter of a node's name is its
// region.
func healthy(names ...string) (all []client.Status) {
	for _, name := range names {
		s := client.Status{ID: store.NodeID(name), Name: name, Region: name[:1]}
		s.Freshness = client.Freshness{Staleness: new(0.5), RegionStaleness: new(0.5), PropagationBound: 60}
		for _, other := range names {
			id := store.NodeID(other)
			s.Freshness.Members = append(s.Freshness.Members, client.Member{ID: id, Name: other, Region: other[:1]})
			if other != name {
				s.Peers = append(s.Peers, client.Peer{ID: id, Name: other, Region: other[:1], Connected: true})
			}
		}
		all = append(all, s)
	}
	return all
}

func TestOneSentenceDescribesAPartition(t *testing.T) {
	type isolation = map[string]Isolation
	for _, tt := range []struct {
		nodes, down string
		cuts        string // such as "ab ba", for a → b and b → a
		want        string
		cutOff      isolation
	}{
		{nodes: "a b c"},
		{nodes: "a b c", cuts: "ab", want: "a → b is cut, but writes take a detour."},
		{nodes: "a b c", cuts: "ab ba", want: "a ↔ b is cut, but writes take a detour."},
		{nodes: "a b c", cuts: "ab bc", want: "a → b and b → c are cut, and some writes have no detour."},
		{nodes: "a b c", cuts: "ab bc ca", want: "3 links are cut, and some writes have no detour."},
		{nodes: "a b c", cuts: "ab ac", want: "a cannot send.", cutOff: isolation{"a": CannotSend}},
		{nodes: "a b1 b2", cuts: "ab ba", want: "a is cut off.", cutOff: isolation{"a": CutOff}},
		{nodes: "a b", cuts: "ab ba", want: "The cluster is split into 2 sides.", cutOff: isolation{"a": CutOff, "b": CutOff}},
		{nodes: "a b", cuts: "ab", want: "a cannot send; b cannot receive.", cutOff: isolation{"a": CannotSend, "b": CannotReceive}},
		{nodes: "a b1 b2 c", down: "c", cuts: "ab ba", want: "a is cut off.", cutOff: isolation{"a": CutOff}},
		{nodes: "a b c1 c2 c3", cuts: "ac ca bc cb", want: "a and b are cut off together.", cutOff: isolation{"a": CutOff, "b": CutOff}},
		{nodes: "a b c1 c2", cuts: "ab ba ac ca bc cb", want: "a and b are cut off.", cutOff: isolation{"a": CutOff, "b": CutOff}},
		{nodes: "a b c", down: "c", cuts: "ac ca"},
	} {
		statuses := healthy(strings.Fields(tt.nodes)...)
		for i := range statuses {
			if statuses[i].Name == tt.down {
				statuses[i].State = client.Stopped
			}
		}
		var cuts []Cut
		for pair := range strings.FieldsSeq(tt.cuts) {
			cuts = append(cuts, Cut{From: pair[:1], To: pair[1:]})
		}
		got := Summarize(statuses, cuts)
		name := fmt.Sprintf("nodes %q with the cuts %q", tt.nodes, tt.cuts)
		if got.Partition != tt.want {
			t.Errorf("%s: Partition = %q, want %q", name, got.Partition, tt.want)
		}
		if !maps.Equal(got.CutOff, tt.cutOff) {
			t.Errorf("%s: CutOff = %v, want %v", name, got.CutOff, tt.cutOff)
		}
		if want := tt.cuts == ""; got.Healthy != want {
			t.Errorf("%s: Healthy = %v, want %v", name, got.Healthy, want)
		}
	}
}

func TestDetailsNameTheSidesOfTwoPartitions(t *testing.T) {
	var cuts []Cut
	for pair := range strings.FieldsSeq("ab ad cb cd ea eb ec ed") {
		cuts = append(cuts, Cut{From: pair[:1], To: pair[1:]}, Cut{From: pair[1:], To: pair[:1]})
	}
	got := Summarize(healthy("a", "b", "c", "d", "e"), cuts)
	if want := "The cluster is split into 3 sides."; got.Partition != want {
		t.Errorf("Partition = %q, want %q", got.Partition, want)
	}
	if want := "The sides are (a, c), (b, d) and (e)."; got.Details[0] != want {
		t.Errorf("the first detail is %q, want %q", got.Details[0], want)
	}
}

func TestDetailsDoNotRepeatThemselves(t *testing.T) {
	statuses := healthy("a1", "a2", "b1", "b2", "b3", "c1", "c2")
	for _, s := range statuses {
		for i, m := range s.Freshness.Members {
			if (s.Region == "a") != (m.Region == "a") {
				s.Freshness.Members[i].Unreachable = new(9.0)
			}
		}
	}
	details := strings.Join(Summarize(statuses, nil).Details, "\n")
	for _, want := range []string{"5 nodes in b and c have not reached region a", "so the network is partitioned", "for about"} {
		if strings.Count(details, want) != 1 {
			t.Errorf("want %q once in:\n%s", want, details)
		}
	}
}

func TestCutsAreObserved(t *testing.T) {
	statuses := healthy("a1", "a2", "b1", "c1")
	for _, s := range statuses[:3] { // c1 has not noticed yet
		s.Freshness.Members[3].Unreachable = new(9.0)
	}
	if got, want := Summarize(statuses, ObservedCuts(statuses)).Trouble, "c is cut off."; got != want {
		t.Errorf("the trouble is %q, want %q", got, want)
	}
	if cuts := ObservedCuts(statuses[:3]); cuts != nil {
		t.Errorf("the cuts are %v, want none, because c1 may be down", cuts)
	}
}

func TestLineNamesTheTrouble(t *testing.T) {
	loseC := func(s []client.Status) {
		s[0].Freshness.Members[2].Unreachable = new(9.0)
		s[1].Freshness.Members[2].Unreachable = new(9.0)
	}
	for want, change := range map[string]func(s []client.Status){
		"3 of 3 nodes ready.":                                      func(s []client.Status) { s[0].Freshness.RegionStaleness = new(5.0) },
		"Writes may be delayed. 3 of 3 nodes ready.":               func(s []client.Status) { s[0].Freshness.RegionStaleness = new(5.1) },
		"Writes exceed the propagation bound. 3 of 3 nodes ready.": func(s []client.Status) { s[0].Freshness.RegionStaleness = new(60.1) },
		"A node reports a problem. 3 of 3 nodes ready.":            func(s []client.Status) { s[1].Disk.Damaged = true },
		"b is marking reads as stale. 3 of 3 nodes ready.":         func(s []client.Status) { s[1].Consistency = "stale" },
		"b is not ready. 2 of 3 nodes ready.":                      func(s []client.Status) { s[1].NotReady = "the disk is full" },
		"2 of 2 nodes ready.":                                      func(s []client.Status) { s[0].State = "removed" },
		"a and b cannot reach c. 3 of 3 nodes ready.":              loseC,
		"c is down. 2 of 3 nodes ready.": func(s []client.Status) {
			loseC(s)
			s[2].State = client.Stopped
		},
		"No node is running.": func(s []client.Status) {
			for i := range s {
				s[i].State = client.Stopped
			}
		},
	} {
		statuses := healthy("a", "b", "c")
		change(statuses)
		if got := Summarize(statuses, nil).Line; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSummaryOfOneNodeHasTheProblemsOfClusterStatus(t *testing.T) {
	one := healthy("a", "b", "c")[:1]
	one[0].Peers = one[0].Peers[:1]
	one[0].Freshness.Members[2].Unreachable = new(9.0)
	got := Summarize(one, nil)
	if want := "a cannot reach c. a is connected to 1 of 2 peers."; got.Line != want {
		t.Errorf("got %q, want %q", got.Line, want)
	}
	if want := MergeStatus(one).Problems; len(want) == 0 || !slices.Equal(got.Details[1:], want) {
		t.Errorf("the details are %q, want the bound and %q", got.Details, want)
	}
}

func TestBehindCountsEachMissingWriteOnce(t *testing.T) {
	statuses := healthy("a", "b", "c", "d")
	statuses[0].Vector = []client.Dot{{Node: "a", Seq: 5}, {Node: "b", Seq: 1}}
	statuses[1].Vector = []client.Dot{{Node: "a", Seq: 4}, {Node: "b", Seq: 3}}
	statuses[2].Vector = []client.Dot{{Node: "a", Seq: 1}}
	statuses[3].State = client.Stopped
	nodes := Summarize(statuses, nil).Nodes
	for i, want := range []uint64{2, 1, 7} {
		if got := *nodes[i].Behind; got != want {
			t.Errorf("%s is behind by %d, want %d", nodes[i].Name, got, want)
		}
	}
	if down := nodes[3]; down.Behind != nil || down.Staleness != nil {
		t.Errorf("a node that is down has figures: %+v", down)
	}
}
