package report

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
)

// Markdown returns the summary for a pull request. Only the question may have markup of its own.
func (s *Summary) Markdown() string {
	var b strings.Builder
	fmt.Fprintf(&b, "# %s\n\n", escape(s.Name))
	if s.Question != "" {
		fmt.Fprintf(&b, "%s\n\n", s.Question)
	}
	for _, v := range s.Variants {
		if len(s.Variants) > 1 && v.Transcript != nil {
			fmt.Fprintf(&b, "%s:\n\n", escape(v.Settings.String()))
		}
		if v.Transcript != nil {
			fmt.Fprintf(&b, "    %s\n\n", lineBreak.ReplaceAllString(strings.Join(v.Transcript, "\n"), "\n    "))
		}
	}
	if rows := s.table(); rows != nil {
		for i, row := range rows {
			for _, text := range row {
				fmt.Fprintf(&b, "| %s ", escape(text))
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
		fmt.Fprintf(&b, "%s\n\n", CodeBlock(strings.Join(lines, "\n")))
	}
	for _, c := range s.Checks {
		fmt.Fprintf(&b, "- %s %s\n", c.Status.sign(), escape(c.line()))
		if c.Note != "" {
			fmt.Fprintf(&b, "  - %s\n", escape(c.Note))
		}
	}
	for _, note := range s.Notes {
		fmt.Fprintf(&b, "- Note: %s\n", escape(note))
	}
	fmt.Fprintf(&b, "\n**%s**\n", escape(s.Verdict))
	if f := s.Failure; f != nil {
		fmt.Fprintf(&b, "\n%s\n\n%s\n", escape(cmp.Or(f.Explanation, f.Message)), CodeBlock(f.Replay))
	}
	if s.scenario != "" {
		fmt.Fprintf(&b, "\n<details><summary>The scenario</summary>\n\n%s\n\n</details>\n", CodeBlock(s.scenario))
	}
	return b.String()
}

var lineBreak = regexp.MustCompile(`\r\n?|\n`)

// CodeBlock returns text as a block of Markdown. The block is indented instead of fenced, because
// the text may contain a fence.
func CodeBlock(text string) string {
	return "    " + lineBreak.ReplaceAllString(strings.TrimSpace(text), "\n    ")
}

// markup matches the characters that can begin markup within a line. An underscore within a word
// cannot, and a link needs a bracket or a parenthesis right after its text.
var markup = regexp.MustCompile("[\\\\`*~<&|#$]|\\b_+|_+\\b|][(\\[]")

// escape returns Markdown for one line that shows text as it is.
func escape(text string) string {
	return markup.ReplaceAllStringFunc(lineBreak.ReplaceAllString(text, " "), func(match string) string {
		return `\` + strings.Join(strings.Split(match, ""), `\`)
	})
}
