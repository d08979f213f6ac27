package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/experiment"
	"hearsay/sim/lesson"
	"hearsay/sim/scenario"
	"hearsay/sim/stage"
)

func newSimLesson() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "lesson [NAME]",
		Short: "Run a lesson from the web UI on the command line",
		Long: `Run one of the web UI's lessons. A lesson is a short simulated story that shows one effect of
replication, such as a stale read. Each lesson has settings, which are alternative ways to
configure the store or the app for the same story. For example, in near-and-far the setting
"eventual" acknowledges a write at once, and "all" waits for every node. Choose one with
--setting. Without a NAME, the command lists the lessons and their settings.

The run is exactly the same as in the browser, so both show the same digest (a hash of all
events). The web UI shows the command line that repeats each of its runs.

--do adds an action of your own to the story: an operation (get, put, delete, list) or a fault
(net.cut, net.delay, net.isolate, proc.pause, proc.crash, clock.step), written as JSON. Times
are in milliseconds, and the lesson's nodes and people (its clients) are numbered from 0.

--plan saves the run, so that you can repeat it with 'hearsay sim replay' or run it on real
nodes with 'hearsay chaos run'.`,
		Example: `  hearsay sim lesson near-and-far
  hearsay sim lesson near-and-far --setting all --plan lesson.yaml
  hearsay sim lesson sandbox --do '{"do":"net.cut","at":0,"node":0,"to":2}'`,
		ValidArgsFunction: func(*cobra.Command, []string, string) (names []string, _ cobra.ShellCompDirective) {
			all, _ := lesson.All() // running the command reports the error
			for _, l := range all {
				names = append(names, l.ID+"\t"+l.Title)
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
	}
	var q stage.Request
	cmd.Flags().Uint64Var(&q.Seed, "seed", 1, "seed for the random delays and clock offsets")
	cmd.Flags().StringVar(&q.Setting, "setting", "", "which of the lesson's alternative configurations to run; 'hearsay sim lesson' lists them (default the first)")
	cmd.Flags().BoolVar(&q.Check, "check", false, "instead of a setting, run the situation that the lesson's closing quiz question asks about")
	actions := cmd.Flags().StringArray("do", nil, "add this `ACTION`; may be repeated")
	planFile := cmd.Flags().String("plan", "", "also write the plan to this `FILE`")
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		all, err := lesson.All()
		if err != nil {
			return err
		}
		if len(names) == 0 {
			return printResult(cmd, course(all))
		}
		i := slices.IndexFunc(all, func(l *lesson.Lesson) bool { return l.ID == names[0] })
		if i < 0 {
			return usageError("there is no lesson %q; 'hearsay sim lesson' lists them", names[0])
		}
		q.Actions = make([]stage.Action, len(*actions))
		for i, text := range *actions {
			d := json.NewDecoder(strings.NewReader(text))
			d.DisallowUnknownFields()
			if err := d.Decode(&q.Actions[i]); err != nil {
				return usageError("--do %s: %w", text, err)
			}
		}
		return playLesson(cmd, all[i], q, *planFile)
	}
	return cmd
}

func playLesson(cmd *cobra.Command, l *lesson.Lesson, q stage.Request, planFile string) error {
	r, err := l.Play(q)
	if err != nil {
		return usageError("%w", err)
	}
	if planFile != "" {
		p, err := l.Plan(q)
		if err != nil {
			return err
		}
		p.Digest = r.Digest
		text, err := p.Text()
		if err != nil {
			return err
		}
		if err := os.WriteFile(planFile, text, 0o644); err != nil {
			return err
		}
	}
	if err := printResult(cmd, playedLesson{r}); err != nil || r.Violation == "" {
		return err
	}
	return experiment.Errorf(scenario.FailureCode(scenario.Contract), "%s", r.Violation)
}

type course []*lesson.Lesson

func (c course) String() string {
	rows := []string{row("NAME", "TITLE", "SETTINGS")}
	for _, l := range c {
		var settings []string
		for _, s := range l.Settings {
			settings = append(settings, s.ID)
		}
		rows = append(rows, row(l.ID, l.Title, strings.Join(settings, ", ")))
	}
	return table(rows)
}

type playedLesson struct{ *stage.Recording }

func (p playedLesson) String() string {
	type moment struct {
		at   stage.Millis
		text string
	}
	var moments []moment
	for _, f := range p.Faults {
		moments = append(moments, moment{f.At, f.Text})
		if f.Ends != "" {
			moments = append(moments, moment{f.At + *f.For, f.Ends})
		}
	}
	for _, op := range p.Operations {
		moments = append(moments, moment{op.Invoked, fmt.Sprintf("%s\n%12s%s", op.Text, "", op.Why)})
	}
	slices.SortStableFunc(moments, func(a, b moment) int { return cmp.Compare(a.at, b.at) })
	var text strings.Builder
	for _, m := range moments {
		fmt.Fprintf(&text, "%7.3fs  %s\n", m.at/1000, m.text)
	}
	var rows []string
	for _, b := range p.Badges {
		if b.Broken != nil {
			rows = append(rows, row("Violated: "+b.Term, b.Broken.Text))
		}
	}
	for _, price := range p.Prices {
		rows = append(rows, row(price.Label, strings.TrimSpace(fmt.Sprintf("%.0f %s", price.Value, price.Unit))))
	}
	if p.Verdict != nil {
		rows = append(rows, row("Verdict", p.Verdict.Text))
	}
	return text.String() + "\n" + table(append(rows, row("Digest", p.Digest)))
}
