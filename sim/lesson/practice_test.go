package lesson

import (
	"slices"
	"testing"

	"hearsay/sim/lesson/play"
)

// A level is won by its solution, but not by doing nothing, by breaking the rules, or with one
// fault fewer. A level that allows two faults cannot be won by cutting a single link.
func TestSeedsOfBreakIt(t *testing.T) {
	for _, l := range all(t) {
		if l.Kind != "break" {
			continue
		}
		t.Run(l.ID, func(t *testing.T) {
			t.Parallel()
			solution := l.Rules.Solution
			losing := [][]play.Action{
				solution[1:],                          // without the first fault
				solution[:len(solution)-1],            // without the last
				slices.Concat(solution, solution[:1]), // with one too many
				{{Do: "net.isolate", Node: tokyo}},    // with a fault that the rules forbid
			}
			for from := range l.Nodes {
				for to := range l.Nodes {
					if from != to && l.Rules.Faults > 1 {
						losing = append(losing, []play.Action{{Do: "net.cut", Node: from, To: &to}})
					}
				}
			}
			for seed := range *seeds {
				// Each seed tries the solution, doing nothing, and two of the other attempts in
				// turn.
				turn := func(n uint64) []play.Action { return losing[n%uint64(len(losing))] }
				attempts := [][]play.Action{solution, nil, turn(2 * seed), turn(2*seed + 1)}
				for i, actions := range attempts {
					if r := mustPlay(t, l, play.Request{Seed: seed + 1, Actions: actions}); r.Verdict.Won != (i == 0) {
						t.Errorf("%s: %s Want only the solution to win.", r.Commands.Native, r.Verdict.Text)
					}
				}
			}
		})
	}
}

// Level 1 explains that repair needs both directions of a link. An open route from Virginia through
// Frankfurt to Tokyo is not enough.
func TestRepairNeedsBothDirections(t *testing.T) {
	for _, c := range []struct {
		from, to int
		want     string
	}{
		{from: frankfurt, to: tokyo, want: "old"},
		{from: tokyo, to: frankfurt, want: "old"},
		{from: virginia, to: frankfurt, want: "old"},
		{from: frankfurt, to: virginia, want: "new"},
		{from: tokyo, to: virginia, want: "new"},
	} {
		r := mustPlay(t, find(t, "break-it"), play.Request{Seed: 1, Actions: []play.Action{
			{Do: "net.cut", Node: virginia, To: new(tokyo)},
			{Do: "net.cut", Node: c.from, To: &c.to},
			{Do: "get", At: 100_000, Person: 1, Node: tokyo, Key: "page"},
		}})
		if last := r.Operations[len(r.Operations)-1]; last.Value != c.want {
			t.Errorf("%s: %s Want %q.", r.Commands.Native, last.Text, c.want)
		}
	}
}

// A task is solved by its solution, and not by the run with which the sandbox starts.
func TestSeedsOfTasks(t *testing.T) {
	for _, l := range all(t) {
		if l.Kind != "sandbox" {
			continue
		}
		t.Run(l.ID, func(t *testing.T) {
			t.Parallel()
			if len(l.Tasks) == 0 {
				t.Error("the sandbox has no task")
			}
			for seed := range fewSeeds() {
				untouched := mustPlay(t, l, play.Request{Seed: seed + 1})
				for i, task := range l.Tasks {
					if v := untouched.Tasks[i]; v.Won || v.Text == "" {
						t.Errorf("%s: the verdict on task %s is %+v, want a reason why it is not solved",
							untouched.Commands.Native, task.ID, v)
					}
					r := mustPlay(t, l, play.Request{Seed: seed + 1, Setting: task.Solution.Setting, Actions: task.Solution.Actions})
					if !r.Tasks[i].Won {
						t.Errorf("%s does not solve task %s: %s", r.Commands.Native, task.ID, r.Tasks[i].Text)
					}
					checkSpeeds(t, l, r)
				}
			}
		})
	}
}

// The hint counts these models, and the explanation says that Ken gets no page.
func TestOnlyModelsThatRefuseKenSolveTheTaskOnStaleness(t *testing.T) {
	l := find(t, "sandbox")
	task := slices.IndexFunc(l.Tasks, func(task play.Task) bool { return task.ID == "limit" })
	var solving []string
	for _, s := range l.Settings {
		r := mustPlay(t, l, play.Request{Seed: 1, Setting: s.ID})
		if !r.Tasks[task].Won {
			continue
		}
		solving = append(solving, s.ID)
		if read := r.Operations[len(r.Operations)-1]; read.Outcome == "ok" {
			t.Errorf("%s solves the task, although %s", s.ID, read.Text)
		}
	}
	if want := []string{"bounded-staleness", "quorum", "primary"}; !slices.Equal(solving, want) {
		t.Errorf("the task is solved by %q, want %q", solving, want)
	}
}

func TestTasksSayWhatIsMissing(t *testing.T) {
	l := find(t, "sandbox")
	for _, c := range []struct {
		task, setting string
		actions       []play.Action
		want          string
	}{
		{"sessions", "read-your-writes", nil, "“Your reads never go back in time” is not guaranteed."},
		{"sessions", "causal", []play.Action{{Do: "proc.crash", Node: 4}}, "“Every request is served” is violated."},
		{"limit", "all", nil, "Ken reads the key “page” in São Paulo and gets “Ken’s”."},
		{"sticky", "causal", nil, "“Every request is served” still holds."},
		{"sticky", "causal", []play.Action{{Do: "proc.crash", Node: 4}}, "This task does not allow proc.crash, only get, list."},
	} {
		i := slices.IndexFunc(l.Tasks, func(task play.Task) bool { return task.ID == c.task })
		if got := mustPlay(t, l, play.Request{Seed: 1, Setting: c.setting, Actions: c.actions}).Tasks[i]; got.Won || got.Text != c.want {
			t.Errorf("task %s under %s: got %+v, want %q", c.task, c.setting, got, c.want)
		}
	}
}
