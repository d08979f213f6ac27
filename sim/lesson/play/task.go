package play

import (
	"fmt"
	"slices"
	"strings"
)

// A Task is an exercise in a sandbox. A run solves it if the run meets all of its conditions.
// Guarantee, Keep and Break list the IDs of guarantees.
type Task struct {
	ID   string `json:"id"`
	Text string `json:"text"`
	Hint string `json:"hint"`
	// Explanation is shown once the task is solved.
	Explanation string `json:"explanation,omitempty"`

	Guarantee []string `json:"guarantee,omitempty"` // the model must rule out a violation of these
	Keep      []string `json:"keep,omitempty"`      // these must hold, if only by luck
	Break     []string `json:"break,omitempty"`     // these must be violated
	// Outcomes lists the results of which the run must have one; see Recording.Outcomes. By default
	// any will do.
	Outcomes []string `json:"if,omitempty"`
	// Allowed lists the kinds of action that the learner may add. By default all are allowed.
	Allowed []string `json:"allowed,omitempty"`
	// Setting is the ID of the only setting in which the task can be solved. By default any will
	// do.
	Setting string `json:"setting,omitempty"`

	Solution Solution `json:"solution"`
}

// A Solution is a setting and the actions that solve a task.
type Solution struct {
	Setting string   `json:"setting"`
	Actions []Action `json:"actions,omitempty"`
}

// checkTask returns whether the run solves t, and otherwise the first condition that it misses.
func (r *recorder) checkTask(t *Task, s *Setting, actions []Action) Verdict {
	for _, a := range actions {
		if t.Allowed != nil && !slices.Contains(t.Allowed, a.Do) {
			text := fmt.Sprintf("This task does not allow %s, only %s.", a.Do, strings.Join(t.Allowed, ", "))
			return Verdict{Text: text, Forbidden: a.Do}
		}
	}
	for _, g := range r.out.Guarantees {
		if slices.Contains(t.Guarantee, g.ID) && !g.Guaranteed {
			return Verdict{Text: quote(g.Label) + " is not guaranteed."}
		}
	}
	if t.Setting != "" && t.Setting != s.ID {
		return Verdict{Text: "This task is not about the model " + quote(s.Label) + "."}
	}
	var proof []string
	if t.Outcomes != nil {
		last := r.out.Operations[r.lastScripted().index].Text
		if !r.out.Confirms(Choice{Outcomes: t.Outcomes}) {
			return Verdict{Text: last}
		}
		proof = append(proof, last)
	}
	for _, g := range r.out.Guarantees {
		switch mustBreak := slices.Contains(t.Break, g.ID); {
		case mustBreak && g.Broken == nil:
			return Verdict{Text: quote(g.Label) + " still holds."}
		case mustBreak:
			proof = append(proof, g.Broken.Text)
		case g.Broken != nil && slices.Contains(t.Keep, g.ID):
			return Verdict{Text: quote(g.Label) + " is violated."}
		}
	}
	return Verdict{Won: true, Text: strings.Join(proof, " ")}
}
