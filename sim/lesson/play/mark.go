package play

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// A Verdict is the result of a game or a task.
type Verdict struct {
	Won  bool   `json:"won"`
	Text string `json:"text"`
	// Forbidden is the kind of an action that is against the rules. The web UI then replaces Text,
	// because its buttons have other names for the kinds than a file.
	Forbidden string `json:"forbidden,omitempty"`
}

// mark determines the correct answer to the question from what happened in the run, and the
// verdicts on a game or on tasks.
func (r *recorder) mark(s *Setting, q Request) {
	question := r.lesson.Question
	switch {
	case q.Check:
		question = &r.lesson.Check.Question
	case r.lesson.Opening != nil && q.Setting == r.lesson.Opening.ID:
		question = &r.lesson.Opening.Question
	case r.lesson.Kind == "break":
		r.out.Verdict = r.checkGame(q.Actions)
	}
	r.addOutcome(r.outcome())
	for _, task := range r.lesson.Tasks {
		r.out.Tasks = append(r.out.Tasks, r.checkTask(&task, s, q.Actions))
	}
	r.out.Answer = -1
	if question != nil {
		r.out.Answer = slices.IndexFunc(question.Choices, r.out.Confirms)
	}
}

// Confirms reports whether one of the outcomes that make c correct has happened.
func (r *Recording) Confirms(c Choice) bool {
	return slices.ContainsFunc(c.Outcomes, func(outcome string) bool { return slices.Contains(r.Outcomes, outcome) })
}

// outcome returns the result of the script's last step; see Recording.Outcomes.
func (r *recorder) outcome() string {
	last := r.lastScripted()
	if last.records == nil {
		return ""
	}
	switch op := r.out.Operations[last.index]; {
	case op.Outcome != succeeded:
		return "error"
	case op.Do.IsWrite():
		return "ok"
	default:
		return cmp.Or(op.Value, "nothing")
	}
}

// checkGame returns the verdict on a game of kind "break".
func (r *recorder) checkGame(actions []Action) *Verdict {
	rules := r.lesson.Rules
	breach := r.out.Breach(r.lesson.Anomaly)
	for _, a := range actions {
		if !slices.Contains(rules.Allowed, a.Do) {
			text := fmt.Sprintf("The rules do not allow %s, only %s.", a.Do, strings.Join(rules.Allowed, ", "))
			return &Verdict{Text: text, Forbidden: a.Do}
		}
	}
	switch {
	case len(actions) > rules.Faults:
		return &Verdict{Text: fmt.Sprintf("You used %d faults. The rules allow %d.", len(actions), rules.Faults)}
	case breach == nil:
		return &Verdict{Text: r.whyNotBroken(actions)}
	}
	return &Verdict{Won: true, Text: breach.Text}
}

// whyNotBroken explains why the player's faults did not affect the script's last step, which must
// be a read.
func (r *recorder) whyNotBroken(actions []Action) string {
	read := r.out.Operations[r.lastScripted().index]
	shown := slices.IndexFunc(r.out.Values, func(v ReplicaValue) bool {
		return v.Node == read.Node && v.Key == read.Key && v.Value == read.Value
	})
	for _, a := range actions {
		if shown >= 0 && read.Value != "" && a.At >= r.out.Values[shown].At {
			return fmt.Sprintf("%s Your fault at %v came too late: %s had %s at %v. Undo it, and rewind.",
				read.Text, a.At, r.name(read.Node), quote(read.Value), r.out.Values[shown].At)
		}
	}
	return read.Text + " Watch which route the write takes."
}
