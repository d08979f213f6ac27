package lesson

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hearsay/sim/lesson/play"
)

// votes returns the nodes that have counted for op, such as "W Virginia, W Oregon".
func votes(l *Lesson, op play.Operation) string {
	var all []string
	for _, v := range op.Quorum.Votes {
		all = append(all, v.Set+" "+l.Nodes[v.Node].Name)
	}
	return strings.Join(all, ", ")
}

// The explanations name these nodes.
func TestQuorumsOfTheLessons(t *testing.T) {
	const three = "W Virginia, W Oregon, W Frankfurt"
	for _, tt := range []struct {
		lesson, setting string
		want            []string // for each operation from time 0 on
	}{
		{"enough-replicas", "w3-r2", []string{three, "R Tokyo, R Seoul"}},
		{"enough-replicas", "w3-r3", []string{three, "R Tokyo, R Seoul, R Oregon"}},
		{"enough-replicas", "w2-r3", []string{"W Virginia, W Oregon", "R Tokyo, R Seoul, R Oregon"}},
		{"enough-replicas", "w5-r1", []string{three + ", W Tokyo, W Seoul", "R Tokyo"}},
		{"enough-replicas", "w1-r5", []string{"W Virginia", "R Tokyo, R Seoul, R Oregon, R Frankfurt, R Virginia"}},
		{"new-then-old", "quorum", []string{"W Virginia, W Ireland", "R Virginia, R Ireland", "R Frankfurt, R Ireland"}},
		{"new-then-old", "write-back", []string{"W Virginia, W Ireland", "R Virginia, R Ireland, W Virginia, W Ireland", "R Frankfurt, R Ireland"}},
	} {
		l := find(t, tt.lesson)
		for seed := range *seeds {
			r := mustPlay(t, l, play.Request{Seed: seed + 1, Setting: tt.setting})
			var got []string
			for _, op := range r.Operations[1:] {
				got = append(got, votes(l, op))
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("%s has the votes %q, want %q", r.Commands.Native, got, tt.want)
			}
			if last := r.Operations[len(r.Operations)-1]; r.Decisive.At != last.Returned {
				t.Errorf("%s stops at %v, want the end of Ken's read at %v", r.Commands.Native, r.Decisive.At, last.Returned)
			}
		}
	}
}

func TestJourneysOfAQuorumAreTrue(t *testing.T) {
	l := find(t, "enough-replicas")
	r := mustPlay(t, l, play.Request{Seed: 1, Setting: "w3-r3"})
	describe := func(op play.Operation) (all []string) {
		for _, j := range op.Journeys {
			text := fmt.Sprintf("%s>%s %s", l.Nodes[j.From].Name, l.Nodes[j.To].Name, j.Text)
			if j.Write != nil && r.Operations[*j.Write].Value != j.Text {
				t.Errorf("%s has the colour of %q", text, r.Operations[*j.Write].Value)
			}
			if least := lightTime(l, j.From, j.To); j.Arrives-j.Sent < least {
				t.Errorf("%s takes %v, but light takes %v", text, j.Arrives-j.Sent, least)
			}
			if j.Spare {
				text = "(" + text + ")"
			}
			all = append(all, text)
		}
		return all
	}

	write := []string{"Virginia>Virginia write", "Virginia>Virginia got it", "Oregon>Virginia got it", "Frankfurt>Virginia got it"}
	if got := describe(r.Operations[1]); !slices.Equal(got, write) {
		t.Errorf("the write has the journeys %q, want %q", got, write)
	}
	read := []string{
		"(Tokyo>Virginia read)", "(Tokyo>Frankfurt read)", "Tokyo>Oregon read", "Tokyo>Seoul read", "Tokyo>Tokyo read",
		"Tokyo>Tokyo old", "Seoul>Tokyo old", "Oregon>Tokyo new", "(Virginia>Tokyo new)", "(Frankfurt>Tokyo new)",
	}
	if got := describe(r.Operations[2]); !slices.Equal(got, read) {
		t.Errorf("the read has the journeys %q, want %q", got, read)
	}
}

// Under random requests and faults, mustPlay checks whatever the page marks as guaranteed.
func TestQuorumsGuaranteeNothingThatAPowerCutCanBreak(t *testing.T) {
	l := find(t, "sandbox")
	isGuaranteed := func(g play.GuaranteeResult) bool { return g.Guaranteed && g.ID != "no_lost_acked_write" }
	for seed := range *seeds {
		voids := func(a play.Action) bool { return a.Do == "proc.crash" || a.Do == "list" }
		actions := slices.DeleteFunc(harmlessActions(l, seed), voids)
		for _, added := range []string{"get", "proc.crash", "list"} {
			q := play.Request{Seed: seed, Setting: "quorum", Actions: append(slices.Clone(actions), play.Action{Do: added, Key: "a"})}
			r := mustPlay(t, l, q)
			if got := slices.ContainsFunc(r.Guarantees, isGuaranteed); got != (added == "get") {
				t.Errorf("with a further %s, seed %d guarantees something about reads: %t", added, seed, got)
			}
		}
	}
}

func TestBookmarkDoesNotDivertARequestFromItsQuorum(t *testing.T) {
	get := play.Action{Do: "get", At: 8000, Key: "page", Bookmark: true}
	r := mustPlay(t, find(t, "sandbox"), play.Request{Seed: 1, Setting: "quorum", Actions: []play.Action{get}})
	if op := r.Operations[len(r.Operations)-1]; op.Quorum == nil {
		t.Errorf("%s, want a quorum", op.Text)
	}
}

func TestVotesHaveTheAnswersOfTheirNodes(t *testing.T) {
	r := mustPlay(t, find(t, "enough-replicas"), play.Request{Seed: 1, Setting: "w3-r3"})
	var got []string
	for _, v := range r.Operations[2].Quorum.Votes {
		got = append(got, v.Value)
	}
	if want := []string{"old", "old", "new"}; !slices.Equal(got, want) {
		t.Errorf("Ken's votes have the values %q, want %q", got, want)
	}
}

func TestAnActionDoesNotEndTheFaultsOfTheScene(t *testing.T) {
	get := play.Action{Do: "get", At: 2900, Key: "page"}
	r := mustPlay(t, find(t, "enough-replicas"), play.Request{Seed: 1, Setting: "w1-r5", Actions: []play.Action{get}})
	if len(r.Faults) != 2 {
		t.Fatalf("the run has %d faults, want two slow links", len(r.Faults))
	}
	for _, f := range r.Faults {
		if f.At+*f.For < r.Duration || f.Ends != "" {
			t.Errorf("%q ends at %v, in a run of %v", f.Text, f.At+*f.For, r.Duration)
		}
	}
}

// The page offers no list under quorums, but a learner can add one under another model and switch.
func TestAListSaysThatItHasNoQuorum(t *testing.T) {
	list := play.Action{Do: "list", At: 8000, Key: "page"}
	r := mustPlay(t, find(t, "sandbox"), play.Request{Seed: 1, Setting: "quorum", Actions: []play.Action{list}})
	if why := r.Operations[len(r.Operations)-1].Why; !strings.HasPrefix(why, "A list has no quorum, so it asks only Virginia.") {
		t.Errorf("the list has the explanation %q", why)
	}
}
