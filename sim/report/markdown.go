package report

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/sim/consistency"
)

// Markdown returns the report for a terminal or a pull request.
func (r *Report) Markdown() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s\n\n", r.Name)
	if r.Question != "" {
		fmt.Fprintf(&b, "%s\n\n", r.Question)
	}
	passed := r.Omitted - r.OmittedFailed
	for _, run := range r.Runs {
		if run.Outcome == "passed" {
			passed++
		}
	}
	fmt.Fprintf(&b, "**%d of %d runs passed.**\n", passed, len(r.Runs)+r.Omitted)
	for _, text := range r.Missing {
		fmt.Fprintf(&b, "Never observed: `%s`\n", text)
	}
	for _, run := range r.Runs {
		run.markdown(&b)
	}
	return b.String()
}

func (r *Run) markdown(b *strings.Builder) {
	title := fmt.Sprintf("Seed %d", r.Seed)
	if v := r.variant(); v != "" {
		title += ", " + v
	}
	fmt.Fprintf(b, "\n## %s: %s\n\n", title, r.Outcome)
	if r.Message != "" {
		fmt.Fprintf(b, "%s\n\n", r.Message)
	}
	if r.Failure != nil && r.Failure.Sentence != "" {
		fmt.Fprintf(b, "%s\n\n", r.Failure.Sentence)
	}
	fmt.Fprintf(b, "`%s`", r.Replay)
	if r.Digest != "" {
		fmt.Fprintf(b, " (digest %s)", r.Digest)
	}
	b.WriteString("\n\n")
	for _, why := range r.Denied {
		fmt.Fprintf(b, "Refused: %s\n\n", why)
	}
	for _, note := range r.Notes {
		fmt.Fprintf(b, "Note: %s\n\n", note)
	}
	if len(r.Verdicts) > 0 {
		b.WriteString("| | assertion | result |\n|---|---|---|\n")
		for _, v := range r.Verdicts {
			fmt.Fprintf(b, "| %s | `%s` | %s |\n", v.sign(), cell(v.Text), cell(v.Message))
		}
		b.WriteByte('\n')
	}
	b.WriteString("| metric | |\n|---|--:|\n")
	for _, f := range r.Measurements {
		fmt.Fprintf(b, "| %s | %s |\n", f.Description, f.text())
	}
	if len(r.Refusals) > 0 {
		b.WriteString("\n| failed operations | |\n|---|--:|\n")
	}
	for _, refusal := range r.Refusals {
		fmt.Fprintf(b, "| %s in %s: %s | %d |\n", refusal.Kind, refusal.Region, cell(refusal.Reason), refusal.Count)
	}
	if r.Timeline != nil {
		fmt.Fprintf(b, "\n    operations %s\n", r.Timeline.sparkline(consistency.OK))
		fmt.Fprintf(b, "    failed     %s\n", r.Timeline.sparkline(consistency.Fail))
	}
}

// cell escapes a text for a table.
func cell(text string) string { return strings.ReplaceAll(text, "|", `\|`) }

func (v *Verdict) sign() string {
	switch {
	case v.Unchecked:
		return "not checked"
	case v.Verb == "measure" || v.Verb == "sometimes" && !v.Holds:
		return "·"
	case v.Holds:
		return "✓"
	}
	return "✗"
}

func (f *Measurement) text() string {
	switch f.Unit {
	case "s":
		return time.Duration(f.Value * 1e9).Round(10 * time.Microsecond).String()
	case "share":
		return fmt.Sprintf("%.4g %%", 100*f.Value)
	}
	return strings.TrimSpace(fmt.Sprintf("%.4g %s", f.Value, f.Unit))
}

// sparkline plots the number of operations with the given outcome, using one character for every two
// buckets. A dot stands for zero.
func (t *Timeline) sparkline(outcome consistency.Outcome) string {
	sums := make([]int, len(t.Buckets)/2)
	for i := range sums {
		sums[i] = t.Buckets[2*i].Outcomes[outcome] + t.Buckets[2*i+1].Outcomes[outcome]
	}
	blocks, line, most := []rune("▁▂▃▄▅▆▇█"), "", slices.Max(sums)
	for _, n := range sums {
		if n == 0 {
			line += "·"
		} else {
			line += string(blocks[(n*len(blocks)-1)/most])
		}
	}
	return line
}
