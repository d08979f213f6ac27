package lesson

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"hearsay/sim/consistency"
	"hearsay/sim/lesson/play"
)

// Verify plays a lesson that is not built in, with the seed that the web UI starts with. It returns
// an error if a run contradicts what the file claims. The error has the same form as that of
// Compile.
func (l *Lesson) Verify() error {
	c := &checker{source: l.source}
	if l.File != "" {
		c.verify(l)
	}
	return c.err()
}

// CheckNames returns such an error if two lessons have the same name.
func CheckNames(lessons []*Lesson) error {
	var errs []error
	var ids []string
	for _, l := range lessons {
		c := &checker{source: l.source}
		c.checkID("name", l.ID, ids)
		ids = append(ids, l.ID)
		errs = append(errs, c.err())
	}
	return errors.Join(errs...)
}

// topicNeeds describes, for each topic, the event that it narrates.
var topicNeeds = map[play.Topic]string{
	play.Spreading:   "a write after 0s",
	play.Repairing:   "a write whose message is lost after 0s",
	play.Clocks:      "a write after 0s",
	play.Tombstones:  "a delete after 0s",
	play.Staleness:   "a last step that reads successfully",
	play.Propagating: "a write after 0s, and a last step that reads its key at another node",
	play.Causality:   "two writes to the first key that is written after 0s",
	play.Siblings:    "a write after 0s, and a last step that reads it successfully",
	play.Counter:     "a last step that lists the counter's keys by their common beginning",
	play.Set:         "a last step that lists the set's keys by their common beginning",
}

// verify plays every run of l, and compares the results with what the file claims.
func (c *checker) verify(l *Lesson) {
	var played []*play.Recording
	for i, r := range l.runs() {
		recording, err := l.Play(r.request)
		if err != nil {
			c.reject(r.path, "cannot be played: %v", err)
			return
		}
		played = append(played, recording)
		switch {
		case recording.Violation != "":
			c.reject(r.path, "violates a guarantee of hearsay, which is a bug in hearsay: please report it with this file. %s",
				recording.Violation)
		case l.Topic != "" && i < len(l.Settings) && recording.Notes == nil && recording.Table == nil:
			c.reject("lesson.topic",
				"is %s, which needs %s, but the run of %s has none: change the script or the faults. This command prints the run: %s",
				l.Topic, topicNeeds[l.Topic], r.path, recording.Commands.Native)
			return
		case r.question == nil: // there is no answer to verify
		case len(recording.Operations) < len(r.Config.Script):
			c.reject("time.run", "ends before the script of %s does: make it longer", r.path)
		default:
			c.verifyAnswer(l, r, recording)
		}
	}

	var guarantees []string
	for _, g := range played[0].Guarantees {
		guarantees = append(guarantees, g.ID)
	}
	if l.Anomaly != "" {
		c.oneOf("lesson.anomaly", l.Anomaly, guarantees)
	}
	costs := c.costsOf(l, played[:len(l.Settings)])
	for i, task := range l.Tasks {
		path := fmt.Sprintf("lesson.tasks[%d]", i)
		c.allOf(path+".guarantee", task.Guarantee, guarantees)
		c.allOf(path+".keep", task.Keep, guarantees)
		c.allOf(path+".break", task.Break, guarantees)
	}
	if c.mistakes != nil {
		return // the following checks would only repeat them
	}

	if l.Kind == "lesson" && l.Slider == "" {
		if l.Anomaly != "" {
			c.verifyAnomaly(l.Anomaly, played[0], played[1:len(l.Settings)])
		}
		if l.Cost != nil && l.Topic == "" { // the cost of a topic is a measurement, which the second setting may also lower
			c.verifyCost(costs[0], costs[1])
		}
	}
	if l.Kind == "break" {
		c.verifySolution(l, "lesson.rules.solution", play.Solution{Actions: l.Rules.Solution}, func(r *play.Recording) play.Verdict {
			return *r.Verdict
		})
	}
	for i, task := range l.Tasks {
		c.verifySolution(l, fmt.Sprintf("lesson.tasks[%d].solution", i), task.Solution, func(r *play.Recording) play.Verdict {
			return r.Tasks[i]
		})
	}
}

// costsOf returns the cost that l names, as each of the recordings has measured it.
func (c *checker) costsOf(l *Lesson, recordings []*play.Recording) (costs []play.Cost) {
	if l.Cost == nil {
		return nil
	}
	for _, r := range recordings {
		var ids []string
		for _, cost := range r.Costs {
			ids = append(ids, cost.ID)
		}
		if c.oneOf("lesson.cost.id", l.Cost.ID, ids) {
			costs = append(costs, r.Costs[slices.Index(ids, l.Cost.ID)])
		}
	}
	return costs
}

func (c *checker) verifyCost(without, with play.Cost) {
	if with.Value <= without.Value {
		c.reject("lesson.cost.id",
			"is %s, but the fix does not raise it (%q is %.4g without the fix and %.4g with it): choose the cost that the fix raises",
			with.ID, with.Label, without.Value, with.Value)
	}
}

func (c *checker) verifyAnswer(l *Lesson, r run, recording *play.Recording) {
	outcome := `"` + strings.Join(recording.Outcomes, `" and "`) + `"`
	choices := r.question.Choices
	switch {
	case slices.ContainsFunc(choices[recording.Answer+1:], recording.Confirms):
		c.reject(r.questionPath+".choices",
			"has several correct choices for the run of %s, which ends with %s: ask about only one of these results", r.path, outcome)
	case recording.Answer < 0:
		c.reject(r.questionPath+".choices",
			"has no choice for the run of %s, which ends with %s: add a choice with that under if, or change the script", r.path, outcome)
	case recording.Answer != r.Answer:
		c.reject(r.path+".answer", "is %d (%s), but the run ends with %s, which is choice %d (%s): "+
			"change the answer or the script. This command prints the run: %s",
			r.Answer, choices[r.Answer].Text, outcome, recording.Answer, choices[recording.Answer].Text, recording.Commands.Native)
	}
}

// verifyAnomaly checks that the run without a fix violates a guarantee, and that the fixed run, if
// there is one, keeps it.
func (c *checker) verifyAnomaly(id string, without *play.Recording, fixed []*play.Recording) {
	isBroken := func(g play.GuaranteeResult) bool { return g.Broken != nil }
	suitable := func(g play.GuaranteeResult) bool {
		return isBroken(g) && (len(fixed) == 0 || fixed[0].Breach(g.ID) == nil)
	}
	if without.Breach(id) == nil {
		var advice string
		switch i := slices.IndexFunc(without.Guarantees, suitable); {
		case id == string(consistency.NoLostUpdates) && hasBlindPut(without):
			advice = "let the writers read first, because only a put that follows a get of its key can lose an update"
		case i >= 0:
			advice = fmt.Sprintf("change the script, or name one that it violates, such as %s", without.Guarantees[i].ID)
		case slices.ContainsFunc(without.Guarantees, isBroken):
			advice = "the second setting restores none, so change the script or the variant"
		default:
			advice = "it violates none, so change the script"
		}
		c.reject("lesson.anomaly", "is %s, but the first setting does not violate that guarantee: %s", id, advice)
	}
	if len(fixed) == 0 {
		return
	}
	if b := fixed[0].Breach(id); b != nil {
		c.reject("lesson.settings[1]", "does not fix the anomaly %s: change its variant or the anomaly. %s", id, b.Text)
	}
}

// hasBlindPut reports whether somebody puts a key during the scene without having read it.
func hasBlindPut(r *play.Recording) bool {
	for i, op := range r.Operations {
		reads := func(o play.Operation) bool {
			return o.Do == consistency.Get && o.Person == op.Person && o.Key == op.Key
		}
		if op.Do == consistency.Put && op.Invoked >= 0 && !slices.ContainsFunc(r.Operations[:i], reads) {
			return true
		}
	}
	return false
}

// verifySolution plays a solution, and checks that it wins the verdict that verdictOf selects.
func (c *checker) verifySolution(l *Lesson, path string, s play.Solution, verdictOf func(*play.Recording) play.Verdict) {
	if r, err := l.Play(play.Request{Seed: firstSeed, Setting: s.Setting, Actions: s.Actions}); err != nil {
		c.reject(path, "is invalid: %v", err)
	} else if v := verdictOf(r); !v.Won {
		c.reject(path, "does not work: change it, or what it has to achieve. %s", v.Text)
	}
}
