package play_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"hearsay/node/kv/profile"
	"hearsay/sim"
	"hearsay/sim/lesson"
	"hearsay/sim/lesson/play"
)

const virginia, frankfurt, tokyo = 0, 1, 2

var seeds = flag.Uint64("seeds", 28, "number of random learners")

var compiled = sync.OnceValues(lesson.All)

func loadLesson(id string) *lesson.Lesson {
	all := sim.Must(compiled())
	return all[slices.IndexFunc(all, func(l *lesson.Lesson) bool { return l.ID == id })]
}

// mustPlay adds actions to a scene in which Ann replaces “old” by “new” in Virginia, at 100 ms.
func mustPlay(t *testing.T, actions ...play.Action) *play.Recording {
	t.Helper()
	return playIn(t, loadLesson("break-it"), play.Request{Seed: 1, Actions: actions})
}

func playIn(t *testing.T, l *lesson.Lesson, q play.Request) *play.Recording {
	t.Helper()
	r, err := l.Play(q)
	if err != nil {
		t.Fatal(err)
	}
	if r.Violation != "" {
		t.Fatalf("%s: %s", r.Commands.Native, r.Violation)
	}
	return r
}

func valueAt(r *play.Recording, node int, at play.Millis) (last play.ReplicaValue) {
	for _, v := range r.Values {
		if v.Node == node && v.At <= at {
			last = v
		}
	}
	return last
}

func TestHoldAndDropOneMessage(t *testing.T) {
	calm := mustPlay(t)
	i := valueAt(calm, tokyo, calm.Duration).Path[0]
	m := calm.Messages[i]
	a := play.Action{Do: "hold", At: m.Sent, Node: m.From, To: &m.To, For: new(play.Millis(50))}
	held := mustPlay(t, a)
	if late := held.Messages[i].Arrives - m.Arrives; late.String() != "50 ms" {
		t.Errorf("the held message is %v late, want 50 ms", late)
	}
	if got := held.Faults[0].Action; !reflect.DeepEqual(got, a) {
		t.Errorf("the recording has the fault %+v, want %+v", got, a)
	}

	a.Do = "drop"
	dropped := mustPlay(t, a)
	for j, m := range dropped.Messages {
		if m.Lost != (j == i) {
			t.Errorf("message %d is dropped, and message %d is %+v", i, j, m)
		}
	}
}

func TestWhyFollowsADetour(t *testing.T) {
	r := mustPlay(t, play.Action{Do: "net.cut", At: 99, Node: virginia, To: new(tokyo)})
	const why = "Virginia has sent “new”, but the message was lost. Tokyo still has “old”, which Ann wrote earlier."
	if v := valueAt(r, tokyo, 200); v.Value != "old" || !v.Stale || v.Why != why {
		t.Errorf("at first Tokyo has %+v, want the stale value with the reason %q", v, why)
	}
	v := valueAt(r, tokyo, r.Duration)
	if v.Stale || r.Operations[v.Write].Value != "new" {
		t.Errorf("in the end Tokyo has %+v, want the new value", v)
	}
	if len(v.Path) != 2 || r.Messages[v.Path[0]].To != frankfurt {
		t.Errorf("the value came with the messages %v, want two, of which the first goes to Frankfurt", v.Path)
	}
	if !strings.HasSuffix(v.Why, "by way of Frankfurt.") {
		t.Errorf("the reason is %q, want it to name Frankfurt", v.Why)
	}
}

func TestVerdictNamesALateFault(t *testing.T) {
	for at, want := range map[play.Millis]string{0: "gets “new”. Watch which route", 3000: "Your fault at 3.0 s came too late"} {
		r := mustPlay(t, play.Action{Do: "net.cut", At: at, Node: virginia, To: new(tokyo)})
		if got := r.Verdict.Text; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestListMissesAKey(t *testing.T) {
	r := mustPlay(t, play.Action{Do: "put", At: 500, Key: "b", Value: "x"}, play.Action{Do: "list", At: 540, Node: tokyo, Key: "a"})
	const want = "Ann lists the keys starting at “a” in Tokyo and finds page = “new”. But Ann wrote b = “x”"
	if b := r.Breach("read_your_writes"); b == nil || !strings.HasPrefix(b.Text, want) {
		t.Errorf("the breach is %+v, want %q", b, want)
	}
	if list := r.Operations[3]; !list.Stale {
		t.Errorf("the list is %+v, want it to be stale", list)
	}
}

func TestNarrationNamesTheKey(t *testing.T) {
	r := mustPlay(t,
		play.Action{Do: "put", At: 500, Key: "x", Value: "1"},
		play.Action{Do: "get", At: 510, Person: 1, Node: tokyo, Key: "x"},
		play.Action{Do: "list", At: 520, Key: "a"},
		play.Action{Do: "delete", At: 1000, Key: "x"},
		play.Action{Do: "get", At: 1010, Person: 1, Node: tokyo, Key: "x"},
		play.Action{Do: "list", At: 1020, Key: "x"},
		play.Action{Do: "get", At: 1030, Key: "x"},
	)
	var story string
	for _, op := range r.Operations {
		story += op.Text + " " + op.Why + "\n"
	}
	for _, want := range []string{
		"Ann writes “1” to the key “x” in Virginia",
		"Ken reads the key “x” in Tokyo and gets “not found”. Virginia has sent x = “1”, but",
		"Tokyo has no value for the key “x”.",
		"finds page = “new”, x = “1”.",
		"Virginia has sent the deletion of “x”, but",
		"Ann lists the keys starting at “x” in Virginia and finds nothing.",
		"Ann deleted the key “x” in Virginia.",
	} {
		if !strings.Contains(story, want) {
			t.Errorf("%q is missing from\n%s", want, story)
		}
	}
}

func TestPeopleAskOneThingAtATime(t *testing.T) {
	r := mustPlay(t, play.Action{Do: "proc.crash", At: 400, Node: tokyo},
		play.Action{Do: "put", At: 500, Key: "k", Value: "x", Model: sim.WriteAll}, play.Action{Do: "get", At: 600, Key: "k"})
	put, get := r.Operations[2], r.Operations[3]
	if put.Outcome != "unknown" || put.Returned != 2500 {
		t.Errorf("the put is %+v, want a timeout after 2 s", put)
	}
	if get.Invoked != 2500.001 {
		t.Errorf("the get begins at %g ms, want a microsecond after the timeout", get.Invoked)
	}
	if get.Value != "x" {
		t.Errorf("the get returns %q, want the value of the put", get.Value)
	}
}

func TestCutsAroundANodeAreOneFault(t *testing.T) {
	const text, ends = "Frankfurt is partitioned from the other nodes.", "Frankfurt can reach the others again."
	got := playIn(t, loadLesson("the-broken-cable"), play.Request{}).Faults
	if len(got) != 1 {
		t.Fatalf("got the faults %+v, want one", got)
	}
	if got[0].Text != text || got[0].Ends != ends {
		t.Errorf("the fault is narrated as %q and %q, want %q and %q", got[0].Text, got[0].Ends, text, ends)
	}
}

func TestTextOfTheLastOperation(t *testing.T) {
	for _, c := range []struct{ lesson, setting, want string }{
		{"the-shopping-list", "key-per-item", "Ann lists the keys starting at “buy” in Virginia and finds buy/tea = “tea”."},
		{"the-broken-cable", "max-staleness", "Ben reads the key “price” in Frankfurt, waits 2.0 s and gets an error."},
		{"the-photo", "cache", "Ken reads the key “photo” in Tokyo and gets “not found”."},
	} {
		ops := playIn(t, loadLesson(c.lesson), play.Request{Seed: 1, Setting: c.setting}).Operations
		if got := ops[len(ops)-1].Text; got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestReadOfAConflictNamesTheTimestamps(t *testing.T) {
	for _, tt := range []struct {
		lesson  string
		setting int
		lost    bool
	}{
		{lesson: "the-like-button", setting: 0, lost: true},
		{lesson: "the-like-button", setting: 1, lost: false},
		{lesson: "two-clocks", setting: 2, lost: true},
		{lesson: "two-clocks", setting: 3, lost: false},
	} {
		l := loadLesson(tt.lesson)
		r := playIn(t, l, play.Request{Seed: 1, Setting: l.Settings[tt.setting].ID})
		read := r.Operations[len(r.Operations)-1]
		if read.Lost != tt.lost {
			t.Errorf("%s: Lost is %t, want %t", r.Commands.Native, read.Lost, tt.lost)
		}
		if namesBoth := strings.Count(read.Why, " stamped ") == 2; namesBoth != tt.lost {
			t.Errorf("%s: the reason is %q, want both timestamps only if an update is lost", r.Commands.Native, read.Why)
		}
	}
}

func TestClockJumpsHaveADirection(t *testing.T) {
	const want = "The clock in Virginia jumps 200 ms back."
	if got := mustPlay(t, play.Action{Do: "clock.step", By: -200}).Faults[0]; got.Text != want || got.Ends != "" {
		t.Errorf("got %+v, want %q and no end", got, want)
	}
}

func TestPowerCutTakesAValueAtOnce(t *testing.T) {
	r := playIn(t, loadLesson("the-receipt"), play.Request{Seed: 1})
	if v := valueAt(r, virginia, r.Faults[1].At); v.Value != "unpaid" || !strings.Contains(v.Why, "failed before “paid” was on the disk") {
		t.Errorf("Virginia has %+v, want the older value and the power failure as the reason", v)
	}
}

func TestOnlyTheDiskKeepsTheReceipt(t *testing.T) {
	r := playIn(t, loadLesson("the-receipt"), play.Request{Seed: 1, Setting: "region"})
	read := r.Operations[len(r.Operations)-1]
	for node, want := range []string{"paid", "unpaid", "unpaid"} {
		if v := valueAt(r, node, read.Returned); v.Value != want {
			t.Errorf("got %+v, want %s", v, want)
		}
	}
}

func TestLimitsOfARequest(t *testing.T) {
	long := strings.Repeat("k", sim.MaxActionText)
	most := slices.Repeat([]play.Action{{Do: "put", Key: long, Value: long}}, play.MaxActions)
	most[0].At = play.MaxTime
	if got := len(mustPlay(t, most...).Operations); got != play.MaxActions+3 {
		t.Errorf("got %d operations, want %d and the 3 of the script", got, play.MaxActions)
	}
	for want, actions := range map[string][]play.Action{
		"at most 200":        append(most, most[0]),
		"want get, put":      {{Do: "burn"}},
		"times must be":      {{Do: "proc.crash", At: play.MaxTime + 1}},
		"from 0 to":          {{Do: "net.delay", To: new(1), By: -1}},
		"node is 3":          {{Do: "proc.crash", Node: 3}},
		"needs another node": {{Do: "net.cut"}},
		"person is 2":        {{Do: "get", Person: 2, Key: "k"}},
		"1 to 100 bytes":     {{Do: "get", Key: long + "k"}},
		"needs a value":      {{Do: "put", Key: "k"}},
		`"strong"`:           {{Do: "get", Key: "k", Model: "strong"}},
	} {
		if _, err := loadLesson("break-it").Play(play.Request{Actions: actions}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// A learner who clicks at random violates no guarantee, and never changes the past. Stepping back
// relies on that.
func TestRandomLearners(t *testing.T) {
	all := sim.Must(compiled())
	for seed := range *seeds {
		l := all[seed%uint64(len(all))]
		actions := randomActions(l, seed)
		half := len(actions) / 2
		before := playIn(t, l, play.Request{Seed: seed, Actions: actions[:half]})
		after := playIn(t, l, play.Request{Seed: seed, Actions: actions})
		if a, b := past(before, actions[half].At), past(after, actions[half].At); !slices.Equal(a, b) {
			t.Errorf("%s changes the past from\n%q to\n%q", after.Commands.Native, a, b)
		}
	}
}

func randomActions(l *lesson.Lesson, seed uint64) (all []play.Action) {
	kinds := strings.Fields(`get get get put put put put delete list
		net.cut net.delay hold drop net.isolate proc.pause proc.crash clock.step`)
	var at play.Millis
	for i := range uint64(30) {
		draw := func(what string, n int) int { return int(sim.Below(sim.Rand(seed, what, i), uint64(n))) }
		at += play.Millis(draw("at", 150))
		a := play.Action{
			Do:     kinds[draw("do", len(kinds))],
			At:     at,
			Node:   draw("node", len(l.Nodes)),
			Person: draw("person", len(l.People)),
			Key:    []string{l.Keys[0], "k"}[draw("key", 2)],
			Value:  fmt.Sprint("v", i),
			Model:  sim.Model(sim.Models()[draw("model", len(sim.Models()))]),
			By:     play.Millis(draw("by", 2000)),
		}
		if a.Model.HasQuorums() && l.Settings[0].Config.Profile != profile.Fast {
			a.Model = sim.Eventual // the other profiles exclude quorums
		}
		a.Bookmark = draw("bookmark", 2) == 0
		a.To = new((a.Node + 1 + draw("to", len(l.Nodes)-1)) % len(l.Nodes))
		if draw("ends", 4) > 0 {
			a.For = new(play.Millis(draw("for", 1500)))
		}
		all = append(all, a)
	}
	return all
}

// past returns the values and operations of a recording up to a time, as text.
func past(r *play.Recording, until play.Millis) (lines []string) {
	for _, v := range r.Values {
		if v.At < until {
			lines = append(lines, fmt.Sprintf("%#v", v))
		}
	}
	for _, op := range r.Operations {
		if op.Returned < until {
			lines = append(lines, string(sim.Must(json.Marshal(op))))
		}
	}
	return lines
}

func TestEqualTimestampsAreExplained(t *testing.T) {
	r := mustPlay(t, play.Action{Do: "put", At: 1000, Node: virginia, Key: "page", Value: "a"},
		play.Action{Do: "put", At: 1000, Person: 1, Node: tokyo, Key: "page", Value: "b"})
	if why := r.Operations[len(r.Operations)-1].Why; !strings.HasSuffix(why, "with 1000 ms. In a tie, the IDs of the nodes decide.") {
		t.Errorf("got %q, want it to explain the tie", why)
	}
}

// Ann's second write overtakes her first, whose message is lost.
func TestListShowsAnEffectWithoutItsCause(t *testing.T) {
	q := play.Request{Seed: 1, Setting: "causal", Actions: []play.Action{
		{Do: "put", At: 10010, Node: virginia, Key: "talk/1", Value: "Tea?"},
		{Do: "put", At: 10060, Node: virginia, Key: "talk/2", Value: "At four"},
		{Do: "list", At: 10130, Person: 1, Node: frankfurt, Key: "talk"},
	}}
	calm := playIn(t, loadLesson("sandbox"), q)
	i := slices.IndexFunc(calm.Values, func(v play.ReplicaValue) bool { return v.Node == frankfurt && v.Value == "Tea?" })
	first := calm.Messages[calm.Values[i].Path[0]]
	q.Actions = append(q.Actions, play.Action{Do: "drop", At: first.Sent, Node: first.From, To: &first.To})
	r := playIn(t, loadLesson("sandbox"), q)
	const want = "finds talk/2 = “At four”. The list misses talk/1 = “Tea?”"
	if b := r.Breach("causal_snapshot"); b == nil || !strings.Contains(b.Text, want) {
		t.Errorf("the breach of causal_snapshot is %+v, after %+v", b, r.Operations[len(r.Operations)-1])
	}
	if b := r.Breach("causal"); b != nil {
		t.Errorf("causal is violated: %s", b.Text)
	}
}
