package play_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/lesson/play"
)

// Every topic copes with whatever a learner does, and leaves the run as it is.
func TestTopicsOnlyObserve(t *testing.T) {
	t.Parallel()
	l := *loadLesson("near-and-far")
	narrated := map[play.Topic]bool{}
	for seed := range *seeds {
		l.Topic = ""
		q := play.Request{Seed: seed, Actions: randomActions(&l, seed)}
		plain := playIn(t, &l, q)
		l.Topic = play.Topics()[seed%uint64(len(play.Topics()))]
		r := playIn(t, &l, q)
		narrated[l.Topic] = narrated[l.Topic] || len(r.Notes) > len(plain.Notes)
		for _, n := range r.Notes {
			if n.At < 0 || n.At > r.Duration {
				t.Errorf("%s: the note %q is at %v, outside the run", r.Commands.Native, n.Text, n.At)
			}
		}

		// Apart from what the topic adds, the two recordings must be equal.
		r.Notes = plain.Notes
		r.Table = nil
		r.Costs = plain.Costs
		r.Outcomes = plain.Outcomes
		r.Stamps = nil
		r.Decisive = plain.Decisive
		r.Graph = nil
		r.Composite = nil
		r.Spread = nil
		r.Repair = nil
		r.Ordering = nil
		r.Deletion = nil
		r.Bound = nil
		r.Propagation = nil
		if !reflect.DeepEqual(r, plain) {
			t.Errorf("%s: the topic %s changes the recording", r.Commands.Native, l.Topic)
		}
	}
	for topic, some := range narrated {
		if !some {
			t.Errorf("no run has a note about the topic %s", topic)
		}
	}
}

// A lesson may name a topic although its script lacks what the topic is about.
func TestTopicWithoutItsOperation(t *testing.T) {
	l := *loadLesson("near-and-far")
	setting := l.Settings[0]
	setting.Config.Script = []sim.Action{{At: setting.Config.Warmup, Operation: consistency.List, Key: "a", Model: sim.Eventual}}
	l.Settings = []play.Setting{setting}
	for _, topic := range play.Topics() {
		l.Topic = topic
		if r := playIn(t, &l, play.Request{Seed: 1}); r.Notes != nil || r.Table != nil {
			t.Errorf("the topic %s explains %v and %v, want nothing", l.Topic, r.Notes, r.Table)
		}
	}
}

// A topic must stay truthful when a run differs from the one that its lesson was written for.
func TestCaptionsOfChangedScenes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, lesson, setting string
		action                play.Action
		want                  string // a part of the caption, or an outcome
	}{
		{
			name: "the node has seen a write, but the author has not", lesson: "two-people-one-cart", setting: "in-turn",
			action: play.Action{Do: "put", At: 850, Key: "cart", Value: "jam, milk, tea"},
			want:   "merged eggs, jam, milk, tea",
		},
		{
			name: "a pushed write loses to a concurrent one", lesson: "pass-it-on", setting: "broadcast",
			action: play.Action{Do: "put", At: 30, Person: 1, Node: 8, Key: "headline", Value: "Rain"},
			want:   "all pushed",
		},
		{
			name: "a conflict is resolved only after the read", lesson: "the-shopping-list",
			action: play.Action{Do: "net.isolate", For: new(play.Millis(600))},
			want:   "{milk, tea}. No update is lost",
		},
		{
			name: "a write replaces the tombstone", lesson: "the-deleted-post",
			action: play.Action{Do: "put", At: 500, Key: "post", Value: "Sorry"},
			want:   "replaced",
		},
		{
			name: "timestamps tie", lesson: "two-clocks",
			action: play.Action{Do: "put", At: 233, Node: 2, Key: "day", Value: "Sunday"},
			want:   "In a tie",
		},
		{
			name: "the highest timestamp does not arrive", lesson: "two-clocks",
			action: play.Action{Do: "net.isolate"},
			want:   "it does not reach Frankfurt",
		},
	} {
		r := playIn(t, loadLesson(c.lesson), play.Request{Seed: 1, Setting: c.setting, Actions: []play.Action{c.action}})
		if !strings.Contains(r.Decisive.Text, c.want) && !slices.Contains(r.Outcomes, c.want) {
			t.Errorf("%s: got %q and %q, want %q", c.name, r.Decisive.Text, r.Outcomes, c.want)
		}
	}
}
