package main

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/experiment"
	"hearsay/node/io/bounded"
	"hearsay/sim/lesson"
	"hearsay/sim/lesson/play"
	"hearsay/sim/scenario"
)

func newSimLesson() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "lesson [LESSON]",
		Short: "Run a lesson on the command line, or write and publish your own",
		Long: `Run one of the web UI's lessons. A lesson is a short simulated story that shows one effect of
replication, such as a stale read. Each lesson has settings, which are alternative ways to
configure the store or the app for the same story. For example, in near-and-far the setting
"eventual" acknowledges a write at once, and "all" waits for every node. Choose one with
--setting. Without a LESSON, the command lists the lessons and their settings.

LESSON is the name of a built-in lesson, or a file of your own. The commands init, serve and
build help you to write and publish such files, and docs/teaching.md describes them. A mistake
in the file ends the command with exit code 16.

The run is exactly the same as in the browser, so both show the same digest (a hash of all
events). The web UI shows the command line that repeats each of its runs.

--do adds an action of your own to the story: an operation (get, put, delete, list) or a fault
(net.cut, net.delay, net.isolate, proc.pause, proc.crash, clock.step), written as JSON. Times
are in milliseconds, and the lesson's nodes and people (its clients) are numbered from 0.

--plan-file saves the run, so that you can repeat it with 'hearsay sim run' or run it on real
nodes with 'hearsay chaos run'.`,
		Example: `  hearsay sim lesson near-and-far
  hearsay sim lesson near-and-far --setting all --plan-file plan.yaml
  hearsay sim lesson mine.yaml
  hearsay sim lesson sandbox --do '{"do":"net.cut","at":0,"node":0,"to":2}'`,
		ValidArgsFunction: completeLesson,
	}
	cmd.AddCommand(newLessonInit(), newLessonServe(), newLessonBuild())
	var request play.Request
	cmd.Flags().Uint64Var(&request.Seed, "seed", 1, "seed for the random delays and clock offsets")
	cmd.Flags().StringVar(&request.Setting, "setting", "",
		"which of the lesson's alternative configurations to run; 'hearsay sim lesson' lists them (default the first)")
	cmd.Flags().BoolVar(&request.Check, "check", false,
		"instead of a setting, run the situation that the lesson's closing quiz question asks about")
	actions := cmd.Flags().StringArray("do", nil, "add this `ACTION`; may be repeated")
	planFile := cmd.Flags().String("plan-file", "", "also write the plan to this `FILE`")
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		if len(names) == 0 {
			all, err := builtInLessons()
			if err != nil {
				return err
			}
			return printResult(cmd, course(all))
		}
		l, err := readLesson(names[0])
		if err != nil {
			return err
		}
		if isSameFile(l.File, *planFile) {
			return usageError("--plan-file %s would replace the lesson; choose another name", *planFile)
		}
		if request.Actions, err = parseActions(*actions); err != nil {
			return err
		}
		// The run is printed even if it contradicts the file, because it shows the author why.
		if err := playLesson(cmd, l, request, *planFile); err != nil {
			return err
		}
		return verifyLesson(cmd.ErrOrStderr(), l)
	}
	return cmd
}

// parseActions decodes the values of --do.
func parseActions(texts []string) ([]play.Action, error) {
	actions := make([]play.Action, len(texts))
	for i, text := range texts {
		d := json.NewDecoder(strings.NewReader(text))
		d.DisallowUnknownFields()
		if err := d.Decode(&actions[i]); err != nil {
			return nil, usageError("--do %s: %w", text, err)
		}
	}
	return actions, nil
}

// verifyLesson returns the mistakes in a lesson. If there are none, it writes its warnings to log.
func verifyLesson(log io.Writer, l *lesson.Lesson) error {
	if err := l.Verify(); err != nil {
		return invalidLesson(err)
	}
	for _, warning := range l.Warnings() {
		fmt.Fprintln(log, "warning:", warning)
	}
	return nil
}

func isSameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// builtInLessons compiles the course once.
var builtInLessons = sync.OnceValues(lesson.All)

func completeLesson(*cobra.Command, []string, string) (names []string, _ cobra.ShellCompDirective) {
	all, _ := builtInLessons() // running the command reports the error
	for _, l := range all {
		names = append(names, l.ID+"\t"+l.Concept)
	}
	return names, cobra.ShellCompDirectiveDefault
}

func builtInLesson(name string) (*lesson.Lesson, error) {
	all, err := builtInLessons()
	if err != nil {
		return nil, err
	}
	names := []string{"init", "serve", "build"}
	for _, l := range all {
		if l.ID == name {
			return l, nil
		}
		names = append(names, l.ID)
	}
	return nil, usageError("there is no lesson %q; 'hearsay sim lesson' lists them%s", name, didYouMean(similar(name, names)))
}

var errDirectory = fmt.Errorf("%w, only a directory", fs.ErrNotExist)

// readLessonFile returns the text of the file that an argument names. It returns fs.ErrNotExist for
// the name of a directory, so that one cannot hide the built-in lesson of that name.
func readLessonFile(name string) lessonFile {
	if info, err := os.Stat(name); err == nil && info.IsDir() {
		return lessonFile{name: name, err: errDirectory}
	}
	text, err := bounded.ReadText(name, scenario.MaxBytes)
	return lessonFile{name: name, text: text, err: err}
}

// A lessonFile is the result of reading a file once.
type lessonFile struct {
	name string
	text []byte
	err  error
}

// version changes whenever the file does.
func (f lessonFile) version() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendln(nil, len(f.text), string(f.text), f.err)))
}

func readLesson(name string) (*lesson.Lesson, error) { return readLessonFile(name).compile() }

// compile returns the lesson in f or, if there is no such file, the built-in lesson of that name.
func (f lessonFile) compile() (*lesson.Lesson, error) {
	name, err := f.name, f.err
	switch {
	case errors.Is(err, fs.ErrNotExist) && !strings.ContainsAny(name, "./"):
		return builtInLesson(name)
	case errors.Is(err, errDirectory):
		return nil, usageError("%s is a directory; name the files of its lessons instead", name)
	case errors.Is(err, fs.ErrNotExist):
		return nil, usageError("there is no file %s; 'hearsay sim lesson init' writes one to start from", name)
	case err != nil:
		return nil, err
	}
	l, err := lesson.Compile(name, f.text)
	return l, invalidLesson(err)
}

// invalidLesson gives an error about a lesson's file its exit code. It returns nil for nil.
func invalidLesson(err error) error {
	if err == nil {
		return nil
	}
	return experiment.Errorf(scenario.InvalidScenario, "%w", err)
}

func playLesson(cmd *cobra.Command, l *lesson.Lesson, request play.Request, planFile string) error {
	r, err := l.Play(request)
	if err != nil {
		return usageError("%w", err)
	}
	if planFile != "" {
		p, err := l.Plan(request)
		if err != nil {
			return err
		}
		p.Digest = r.Digest
		if err := experiment.WritePlan(planFile, p); err != nil {
			return errors.Join(lessonError(r.Violation), fmt.Errorf("--plan-file: %w", err))
		}
	}
	return errors.Join(lessonError(r.Violation), printResult(cmd, playedLesson{r}))
}

// lessonError returns the verdict of a run with this violation, which is empty if it has passed.
func lessonError(violation string) error {
	if violation == "" {
		return nil
	}
	return experiment.Errorf(scenario.FailureCode(scenario.Contract), "%s", violation)
}

type course []*lesson.Lesson

func (c course) String() string {
	rows := []string{row("NAME", "CONCEPT", "SETTINGS")}
	for _, l := range c {
		var settings []string
		for _, s := range l.Settings {
			settings = append(settings, s.ID)
		}
		rows = append(rows, row(l.ID, l.Concept, strings.Join(settings, ", ")))
	}
	return table(rows)
}

type playedLesson struct{ *play.Recording }

func (p playedLesson) String() string { return p.story() + p.lessonTable() + "\n" + p.outcome() }

// story returns the faults, the operations and the notes in the order of their times.
func (p playedLesson) story() string {
	type moment struct {
		at   play.Millis
		text string
	}
	var moments []moment
	for _, f := range p.Faults {
		moments = append(moments, moment{at: f.At, text: f.Text})
		if f.Ends != "" {
			moments = append(moments, moment{at: f.At + *f.For, text: f.Ends})
		}
	}
	for _, op := range p.Operations {
		moments = append(moments, moment{at: op.Invoked, text: fmt.Sprintf("%s\n%12s%s", op.Text, "", op.Why)})
	}
	for _, n := range p.Notes {
		moments = append(moments, moment{at: n.At, text: n.Text})
	}
	slices.SortStableFunc(moments, func(a, b moment) int { return cmp.Compare(a.at, b.at) })

	var text strings.Builder
	for _, m := range moments {
		fmt.Fprintf(&text, "%7.3fs  %s\n", m.at/1000, m.text)
	}
	return text.String()
}

// lessonTable returns the table with which some lessons show their mechanism, or "" if there is
// none.
func (p playedLesson) lessonTable() string {
	t := p.Table
	if t == nil {
		return ""
	}
	var rows []string
	for _, cells := range slices.Concat([][]string{t.Columns}, t.Rows, [][]string{t.Result}) {
		rows = append(rows, strings.Join(cells, "\t"))
	}
	return fmt.Sprintf("\n%s\n%s\n", t.Title, strings.TrimSpace(table(rows)))
}

// outcome returns the violated guarantees, the costs, the verdict and the digest.
func (p playedLesson) outcome() string {
	var rows []string
	for _, g := range p.Guarantees {
		if g.Broken != nil {
			rows = append(rows, row("Violated: "+g.Term, g.Broken.Text))
		}
	}
	for _, cost := range p.Costs {
		amount := fmt.Sprintf("%.0f", cost.Value)
		if cost.Unit == "ms" {
			amount = play.Millis(cost.Value).String()
		}
		if cost.Unfinished {
			amount = "not yet, after " + amount
		}
		rows = append(rows, row(cost.Label, amount))
	}
	if p.Verdict != nil {
		rows = append(rows, row("Verdict", p.Verdict.Text))
	}
	return table(append(rows, row("Digest", p.Digest)))
}
