package report

import (
	"cmp"
	"fmt"
	"strings"
)

// Markdown returns the summary for a pull request.
func (s *Summary) Markdown() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s\n\n", s.Name)
	if s.Question != "" {
		fmt.Fprintf(&b, "%s\n\n", s.Question)
	}
	if rows := s.table(); rows != nil {
		for i, row := range rows {
			for _, text := range row {
				fmt.Fprintf(&b, "| %s ", cell(text))
			}
			b.WriteString("|\n")
			if i == 0 {
				fmt.Fprintf(&b, "%s|\n", strings.Repeat("|---", len(row)))
			}
		}
		fmt.Fprintf(&b, "\n%s\n\n", s.Basis)
	}
	if s.Defaults != "" {
		fmt.Fprintf(&b, "%s\n\n", s.Defaults)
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
	if s.scenario != "" { // indented instead of fenced, because the file may contain a fence
		indented := strings.ReplaceAll(strings.TrimSpace(s.scenario), "\n", "\n    ")
		fmt.Fprintf(&b, "\n<details><summary>The scenario</summary>\n\n    %s\n\n</details>\n", indented)
	}
	return b.String()
}

// cell escapes a text for a table.
func cell(text string) string { return strings.ReplaceAll(text, "|", `\|`) }
