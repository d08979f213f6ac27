package lesson

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/fault"
	"hearsay/node/kv/profile"
	"hearsay/sim"
	"hearsay/sim/lesson/play"
)

// primaryLesson compiles a sandbox with a primary, given the number of nodes in Virginia and
// further sections.
func primaryLesson(t *testing.T, nodes int, sections ...string) *Lesson {
	t.Helper()
	const text = `scenario: v1
name: mine
doc: Everybody asks Virginia.
time: {run: 1s}
topology:
  regions:
    - {id: us-east, name: Virginia, at: [38.9, -77.5], nodes: %d}
    - {id: eu-central, name: Frankfurt, at: [50.1, 8.7]}
    - {id: ap-northeast, name: Tokyo, at: [35.7, 139.7]}
script:
  model: primary
  steps:
    - {at: -500ms, who: Ann, node: us-east-1, do: put, key: a, value: old}
    - {at: -400ms, who: Ben, node: us-east-1, do: get, key: a}
    - {at: -300ms, who: Ken, node: us-east-1, do: get, key: a}
lesson: {kind: sandbox, title: Mine, settings: [{id: primary, label: Primary, explanation: One node serves.}]}
%s
`
	l, err := compile("mine.yaml", fmt.Appendf(nil, text, nodes, strings.Join(sections, "\n")))
	if err != nil {
		t.Fatal(err)
	}
	return l
}

func claimsLinearizability(r *play.Recording) bool {
	return slices.ContainsFunc(r.Guarantees, func(g play.GuaranteeResult) bool { return g.ID == "linearizable" && g.Guaranteed })
}

func TestJourneysAreRecordedAndExplained(t *testing.T) {
	t.Parallel()
	const stores, storesNot = "Virginia stores the write", "The write has no effect"
	l := primaryLesson(t, 1)
	for name, c := range map[string]struct {
		fault     play.Action
		lost      []bool // for each journey
		why, fate string
	}{
		"the person's own node is down": {
			fault: play.Action{Do: "proc.crash", Node: tokyo},
			lost:  []bool{false, false}, why: "travelled to Virginia",
		},
		"the request is lost": {
			fault: play.Action{Do: "net.cut", Node: tokyo, To: new(virginia)},
			lost:  []bool{true}, why: "request is lost", fate: storesNot,
		},
		"the request is late": {
			fault: play.Action{Do: "net.delay", Node: tokyo, To: new(virginia), By: 2500},
			lost:  []bool{true}, why: "does not reach Virginia within 2 s", fate: storesNot,
		},
		"the response is lost": {
			fault: play.Action{Do: "net.cut", Node: virginia, To: new(tokyo)},
			lost:  []bool{false, true}, why: "response is lost", fate: stores,
		},
		"the response is late": {
			fault: play.Action{Do: "net.delay", Node: virginia, To: new(tokyo), By: 2500},
			lost:  []bool{false, true}, why: "not back within 2 s", fate: stores,
		},
		"the primary is frozen": {
			fault: play.Action{Do: "proc.pause", Node: virginia},
			lost:  []bool{false}, why: "does not complete it", fate: "cannot know whether",
		},
		"the primary is down": {
			fault: play.Action{Do: "proc.crash", Node: virginia},
			lost:  []bool{false, false}, why: "Virginia cannot serve it",
		},
	} {
		r := mustPlay(t, l, play.Request{Seed: 1, Actions: []play.Action{
			c.fault,
			{Do: "put", At: 10, Person: 0, Node: tokyo, Key: "a", Value: "new"},
			{Do: "get", At: 20, Person: 1, Node: tokyo, Key: "a"},
			{Do: "list", At: 30, Person: 2, Node: tokyo, Key: "a"},
		}})
		for _, op := range r.Operations[len(r.Operations)-3:] {
			var lost []bool
			for _, j := range op.Journeys {
				lost = append(lost, j.Lost)
				if j.Sent < op.Invoked || j.Arrives <= j.Sent || op.Returned < j.Arrives {
					t.Errorf("%s: the journey %+v is not within %+v", name, j, op)
				}
			}
			if op.From != tokyo || op.Node != virginia || !slices.Equal(lost, c.lost) {
				t.Errorf("%s: got %+v, want journeys between Tokyo and Virginia with the losses %v", name, op, c.lost)
			}
			if !strings.Contains(op.Why, c.why) || (op.Do.IsWrite() && !strings.Contains(op.Why, c.fate)) {
				t.Errorf("%s: a %v is explained by %q, want %q and for a write %q", name, op.Do, op.Why, c.why, c.fate)
			}
		}
	}
}

func TestTimeoutDoesNotHideTheRoundTrip(t *testing.T) {
	s := scene{Recording: mustPlay(t, find(t, "sandbox"), play.Request{Seed: 1, Setting: "primary"}), t: t}
	s.claim(s.cost("read") == 2000, "the slowest read is the one that timed out")
	for _, id := range []string{"served-read", "served-write"} {
		s.claim(140 < s.cost(id) && s.cost(id) < 300, "%s is a round trip from Tokyo, not %v", id, s.cost(id))
	}
}

// A primary guarantees causal consistency and fails a read, but that must not solve the task about
// causal sessions.
func TestPrimarySolvesOnlyTheTaskAboutStaleness(t *testing.T) {
	l := find(t, "sandbox")
	for i, verdict := range mustPlay(t, l, play.Request{Seed: 1, Setting: "primary"}).Tasks {
		if id := l.Tasks[i].ID; verdict.Won != (id == "limit") {
			t.Errorf("the task %s has the verdict %+v", id, verdict)
		}
	}
}

func TestBookmarkDoesNotBypassThePrimary(t *testing.T) {
	read := play.Action{Do: "get", At: 5000, Node: tokyo, Key: "page", Bookmark: true}
	for setting, want := range map[string]int{"primary": virginia, "eventual": tokyo} {
		s := scene{Recording: mustPlay(t, find(t, "sandbox"), play.Request{Setting: setting, Actions: []play.Action{read}}), t: t}
		s.claim(s.lastRead().Node == want, "node %d serves the read", want)
	}
}

func TestPrimaryClaimsNothingThatItMayBreak(t *testing.T) {
	t.Parallel()
	inject := func(spec fault.Spec) func(*sim.Config) {
		return func(cfg *sim.Config) {
			cfg.Faults = []sim.Fault{{ID: 1, Spec: spec, At: cfg.Warmup, For: time.Second / 2, On: []int{virginia}}}
		}
	}
	for name, change := range map[string]func(*sim.Config){
		"a step with another model": func(cfg *sim.Config) { cfg.Script[1].Model = sim.Eventual },
		"delayed syncs":             func(cfg *sim.Config) { cfg.SyncInterval = 100 * time.Millisecond },
		"lists that lag":            func(cfg *sim.Config) { cfg.Profile = profile.WorkersKV },
		"a wrong clock":             inject(fault.ClockStep{By: time.Second}),
		"a fault that lessons lack": inject(fault.ProcWipe{}),
	} {
		l := primaryLesson(t, 1)
		change(&l.Settings[0].Config)
		if claimsLinearizability(mustPlay(t, l, play.Request{Seed: 1})) {
			t.Errorf("linearizability is marked as guaranteed despite %s", name)
		}
	}
}

// Each seed draws a lecturer's settings and a learner's actions. mustPlay checks whatever is marked
// as guaranteed.
func TestSeedsOfPrimary(t *testing.T) {
	t.Parallel()
	for seed := range *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			pick := func(choices ...string) string {
				return choices[sim.Below(sim.Rand(seed, choices[0]), uint64(len(choices)))]
			}
			l := primaryLesson(t, 1+int(seed%3),
				pick("noise: true", ""),
				pick("machines: {clock_error: 125ms}", "machines: {disk_latency: 30ms}", ""),
				pick("network: {loss: {p: 5%}}", "network: {transport: datagram, loss: {p: 5%}}", ""),
				pick("store: {gc_min_age: 1s, gc_step: 100ms}", "store: {max_skew: 1m}", "store: {bound: 5s, propagation: batched}", ""),
			)
			r := mustPlay(t, l, play.Request{Seed: seed, Actions: harmlessActions(l, seed)})
			if !claimsLinearizability(r) {
				t.Errorf("%s does not guarantee linearizability", r.Commands.Native)
			}
		})
	}
}

// harmlessActions returns random requests, and faults of every kind but clock.step. Most faults
// affect the primary.
func harmlessActions(l *Lesson, seed uint64) (all []play.Action) {
	requests := []string{"get", "get", "put", "put", "delete", "list"}
	faults := slices.DeleteFunc(play.FaultNames(), func(do string) bool { return do == "clock.step" })
	for i := range uint64(80) {
		draw := func(what string, n int) int { return int(sim.Below(sim.Rand(seed, what, i), uint64(n))) }
		a := play.Action{At: play.Millis(draw("at", 6000)), Node: draw("node", len(l.Nodes))}
		if i%10 == 0 {
			a.Do = faults[draw("do", len(faults))]
			if draw("primary", 2) == 0 {
				a.Node = virginia
			}
			a.To = new((a.Node + 1 + draw("to", len(l.Nodes)-1)) % len(l.Nodes))
			a.For = new(play.Millis(draw("for", 2500)))
			a.By = play.Millis(draw("by", 2500))
		} else {
			a.Do = requests[draw("do", len(requests))]
			a.Person = draw("person", len(l.People))
			a.Key = []string{"a", "b"}[draw("key", 2)]
			a.Value = fmt.Sprint("v", i)
		}
		all = append(all, a)
	}
	return all
}
