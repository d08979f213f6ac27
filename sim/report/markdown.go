package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"hearsay/sim/consistency"
)

// Markdown returns the summary for a pull request. If verbose is set, each run gets a section too.
func (r *Report) Markdown(verbose bool) string {
	var b strings.Builder
	s := r.Summarize()
	fmt.Fprintf(&b, "# %s\n\n", s.Name)
	if s.Question != "" {
		fmt.Fprintf(&b, "%s\n\n", s.Question)
	}
	if rows := s.table(); rows != nil {
		for i, row := range rows {
			for _, text := range row {
				fmt.Fprintf(&b, "| %s ", cell(text))
			}
			if b.WriteString("|\n"); i == 0 {
				fmt.Fprintf(&b, "%s|\n", strings.Repeat("|---", len(row)))
			}
		}
		fmt.Fprintf(&b, "\n%s\n\n", s.Basis)
	}
	if lines := s.applicationLines(); lines != nil {
		fmt.Fprintf(&b, "    %s\n\n", strings.Join(lines, "\n    "))
	}
	for _, c := range s.Checks {
		fmt.Fprintf(&b, "- %s %s\n", c.Status.sign(), c.line())
	}
	for _, note := range s.Notes {
		fmt.Fprintf(&b, "- Note: %s\n", note)
	}
	fmt.Fprintf(&b, "\n**%s**\n", s.Verdict)
	if f := s.Failure; f != nil {
		fmt.Fprintf(&b, "\n%s\n\n`%s`\n", cmp.Or(f.Explanation, f.Message), f.Replay)
	}
	if verbose {
		for _, run := range r.Runs {
			run.markdown(&b)
		}
	}
	return b.String()
}

func (r *Run) markdown(b *strings.Builder) {
	title := fmt.Sprintf("Seed %d", r.Seed)
	if v := r.Variant.String(); v != "" {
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
		fmt.Fprintf(b, "| %s | %s |\n", f.Description, formatEstimate(f.Value, nil, f.Unit))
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
