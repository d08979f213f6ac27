package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// lineWidth is the greatest width of the paragraphs and the tables of a sweep.
const lineWidth = 100

// String returns the summary with each metric, assertion and note on one line.
func (s *Summary) String() string { return s.Text(math.MaxInt) }

// Text returns the summary for a terminal with the given number of columns. Lines break only
// between words, and never within a value of a table or a command.
func (s *Summary) Text(columns int) string {
	limit := min(columns, lineWidth)
	heading := s.Name
	if len(s.Variants) == 1 && len(s.Variants[0].Settings) > 0 {
		heading += ", " + s.Variants[0].Settings.String()
	}
	if s.Digest != "" {
		heading += " (digest " + s.Digest + ")"
	}
	paragraphs := [][]string{append(hang(columns, heading), wrap(s.Question, limit)...)}
	for _, v := range s.Variants {
		if len(s.Variants) > 1 && v.Transcript != nil {
			paragraphs = append(paragraphs, []string{v.Settings.String() + ":"})
		}
		paragraphs = append(paragraphs, hang(columns, v.Transcript...))
	}
	var basis []string
	if rows := s.table(); rows != nil {
		if len(s.Variants) == 1 {
			paragraphs = append(paragraphs, align(breakLabels(rows[1:], columns)))
		} else {
			paragraphs = append(paragraphs, fit(rows, len(s.Variants[0].Settings), limit)...)
		}
		basis = wrap(s.Basis, limit)
	}
	paragraphs = append(paragraphs, append(basis, wrap(s.Defaults, limit)...))

	var checks []string
	for _, c := range s.Checks {
		checks = append(checks, c.Status.sign()+" "+c.line())
		if c.Note != "" {
			checks = append(checks, "  "+c.Note)
		}
	}
	for _, note := range s.Notes {
		checks = append(checks, "Note: "+note)
	}
	paragraphs = append(paragraphs,
		hang(columns, s.applicationLines()...),
		hang(columns, checks...),
		s.Failure.lines(columns),
		hang(columns, s.Verdict),
	)

	var text []string
	for _, lines := range paragraphs {
		if len(lines) > 0 {
			text = append(text, strings.Join(lines, "\n"))
		}
	}
	return strings.Join(text, "\n\n")
}

func (f *FailedRun) name() string {
	name := fmt.Sprintf("Seed %d", f.Seed)
	if len(f.Variant) > 0 {
		name += ", " + f.Variant.String()
	}
	return name
}

// Headline names the run, and says why it did not pass.
func (f *FailedRun) Headline() string { return f.name() + ": " + f.Message }

func (f *FailedRun) lines(columns int) []string {
	if f == nil {
		return nil
	}
	if f.Explanation == "" {
		return hang(columns, f.Headline())
	}
	return slices.Concat(hang(columns, f.name()+" fails, and still does when shrunk to "+f.Size+":"),
		wrap(f.Explanation, min(columns, lineWidth)), []string{"Replay: " + f.ReplayShrunk})
}

func (s Status) sign() string {
	return map[Status]string{Holds: "✓", Fails: "✗", NotSeen: "?", NotChecked: "?"}[s]
}

func (c *Check) line() string {
	result := c.Result
	if c.FailsIn != nil {
		result += ", with " + strings.Join(c.FailsIn, " and with ")
	}
	if result == "" {
		return c.Label
	}
	return c.Label + " [" + result + "]"
}

// table returns the estimates with a header, or nil if there are none. It has a row for each
// variant or, if there is only one variant, for each metric.
func (s *Summary) table() [][]string {
	metrics := slices.Concat(extremes(s.Metrics), s.rangesOverTime())
	if len(metrics) == 0 {
		return nil
	}
	text := func(e *Estimate) string {
		if e == nil {
			return "not measured"
		}
		return e.Text
	}
	if len(s.Variants) == 1 {
		rows := [][]string{{"Metric", "Value"}}
		for _, m := range metrics {
			rows = append(rows, []string{m.Title(), text(m.Estimates[0])})
		}
		return rows
	}
	rows := [][]string{s.parameters()}
	for _, v := range s.Variants {
		rows = append(rows, v.Settings.Values())
	}
	for _, m := range metrics {
		rows[0] = append(rows[0], m.Title())
		for i, e := range m.Estimates {
			rows[1+i] = append(rows[1+i], text(e))
		}
	}
	if s.hasDifferences() {
		rows = append(rows, s.differenceRow(metrics))
	}
	return rows
}

// rangesOverTime returns one metric for each series of s.OverTime. Its estimates have only a Text,
// with the lowest and the highest mean of any period.
func (s *Summary) rangesOverTime() (all []Metric) {
	for _, m := range s.OverTime {
		if slices.ContainsFunc(all, func(other Metric) bool { return other.Title() == m.Title() }) {
			continue
		}
		series := Metric{Label: m.Label, Part: m.Part, Unit: m.Unit}
		for variant := range s.Variants {
			series.Estimates = append(series.Estimates, s.rangeOf(&series, variant))
		}
		all = append(all, series)
	}
	return all
}

// rangeOf returns an estimate for rangesOverTime, or nil if no period has a value.
func (s *Summary) rangeOf(series *Metric, variant int) *Estimate {
	var periods []*Estimate
	for _, m := range s.OverTime {
		if m.Title() == series.Title() && m.Estimates[variant] != nil {
			periods = append(periods, m.Estimates[variant])
		}
	}
	if periods == nil {
		return nil
	}
	text := func(e *Estimate) string {
		if e.Censored {
			return "> " + formatEstimate(e.Mean, nil, series.Unit)
		}
		return formatEstimate(e.Mean, nil, series.Unit)
	}
	byMean := func(a, b *Estimate) int { return cmp.Compare(a.Mean, b.Mean) }
	lowest := text(slices.MinFunc(periods, byMean))
	highest := text(slices.MaxFunc(periods, byMean))
	if lowest == highest {
		return &Estimate{Text: "always " + lowest}
	}
	return &Estimate{Text: lowest + " to " + highest}
}

// parameters returns the names that the scenario varies.
func (s *Summary) parameters() (names []string) {
	for _, setting := range s.Variants[0].Settings {
		names = append(names, setting.Name)
	}
	return names
}

const (
	columnGap   = 3
	headerWidth = 20 // a header is wrapped at this width, unless its column is wider
)

// A column is one column of a table, ready to be laid out.
type column struct {
	header []string // wrapped into lines
	cells  []string
	width  int
}

// fit wraps the header of a table, and splits the table into as many as it takes to stay within
// limit. Each of them repeats the first keys columns.
func fit(rows [][]string, keys, limit int) (tables [][]string) {
	columns := columnsOf(rows)
	for rest := columns[keys:]; len(rest) > 0; {
		picked := slices.Clone(columns[:keys])
		for len(rest) > 0 && (len(picked) == keys || usedWidth(picked)+rest[0].width <= limit) {
			picked = append(picked, rest[0])
			rest = rest[1:]
		}
		tables = append(tables, layOut(picked))
	}
	return tables
}

// columnsOf returns the columns of a table whose first row is the header.
func columnsOf(rows [][]string) (columns []column) {
	for i, header := range rows[0] {
		var c column
		for _, row := range rows[1:] {
			c.cells = append(c.cells, row[i])
			c.width = max(c.width, width(row[i]))
		}
		c.header = wrap(header, max(c.width, headerWidth))
		for _, line := range c.header {
			c.width = max(c.width, width(line))
		}
		columns = append(columns, c)
	}
	return columns
}

// usedWidth returns the width of columns, including the gap after each.
func usedWidth(columns []column) (total int) {
	for _, c := range columns {
		total += c.width + columnGap
	}
	return total
}

// layOut returns the lines of a table, with a rule between the header and the cells.
func layOut(columns []column) []string {
	headerLines := 0
	for _, c := range columns {
		headerLines = max(headerLines, len(c.header))
	}
	table := make([][]string, headerLines+1+len(columns[0].cells))
	for _, c := range columns {
		padding := make([]string, headerLines-len(c.header)) // aligns the last lines of the headers
		rule := []string{strings.Repeat("-", c.width)}
		for line, text := range slices.Concat(padding, c.header, rule, c.cells) {
			table[line] = append(table[line], text)
		}
	}
	return align(table)
}

// maxColumn limits the width to which cells are padded, so that one long name cannot enlarge every
// line.
const maxColumn = 256

// align pads the cells of each column to the same width.
func align(rows [][]string) (lines []string) {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, text := range row {
			widths[i] = max(widths[i], min(width(text), maxColumn))
		}
	}
	for _, row := range rows {
		var b strings.Builder
		for i, text := range row {
			fmt.Fprintf(&b, "%-*s%*s", widths[i], text, columnGap, "")
		}
		lines = append(lines, strings.TrimRight(b.String(), " "))
	}
	return lines
}

func width(text string) int { return utf8.RuneCountInString(text) }

// wrap breaks text into lines of at most limit characters, or of one longer word.
func wrap(text string, limit int) (lines []string) {
	for _, word := range strings.Fields(text) {
		if last := len(lines) - 1; last >= 0 && width(lines[last])+1+width(word) <= limit {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// hang breaks each of the lines that is wider than limit, and indents its continuations. Unlike
// wrap, it keeps the spaces that align a line.
func hang(limit int, lines ...string) (broken []string) {
	for _, line := range lines {
		if width(line) <= limit {
			broken = append(broken, line)
			continue
		}
		text := strings.TrimLeft(line, " ")
		indent := strings.TrimSuffix(line, text)
		words := strings.Split(text, " ")
		row := indent + words[0]
		used := width(row)
		for _, word := range words[1:] {
			if word != "" && used+1+width(word) > limit {
				broken = append(broken, strings.TrimRight(row, " "))
				row = indent + " "
				used = width(row)
			}
			row += " " + word
			used += 1 + width(word)
		}
		broken = append(broken, row)
	}
	return broken
}

// BreakLine breaks a line between words, as Summary.Text does.
func BreakLine(line string, columns int) string { return strings.Join(hang(columns, line), "\n") }

// breakLabels takes rows of a label and a value. It continues a label on further rows if it would
// push any value beyond limit.
func breakLabels(rows [][]string, limit int) (broken [][]string) {
	room := limit
	for _, row := range rows {
		room = min(room, limit-columnGap-width(row[1]))
	}
	for _, row := range rows {
		for _, line := range hang(max(room, headerWidth), row[0]) {
			broken = append(broken, []string{line, ""})
		}
		broken[len(broken)-1][1] = row[1]
	}
	return broken
}

// Scale returns the unit in which a value of the given unit reads best, such as "ms" for 0.03 s,
// and the factor that converts to it. The thresholds are the values that round to 1000 with three
// digits.
func Scale(value float64, unit string) (name string, factor float64) {
	switch {
	case unit == "share":
		return "%", 100
	case unit == "s" && value < 0.9995:
		return "ms", 1e3
	case unit == "B" && value >= 999_500:
		return "MB", 1e-6
	case unit == "B" && value >= 999.5:
		return "kB", 1e-3
	}
	return unit, 1
}

// formatEstimate formats a mean with three significant digits, or with as many as it takes to tell
// a fraction from 100 %. If mean ± margin includes impossible values, it shows the limits of the
// interval instead of the margin. margin may be nil.
func formatEstimate(mean float64, margin *float64, unit string) string {
	name, factor := Scale(mean, unit)
	scaled := mean * factor
	decimals := decimalsFor(scaled)
	if unit == "share" && scaled > 99 && scaled < 100 {
		decimals = min(1-magnitude(100-scaled), maxDecimals)
	}
	if exact := margin == nil || *margin == 0; exact && scaled == math.Trunc(scaled) {
		decimals = 0
	}

	number := func(v float64) string { return strconv.FormatFloat(v*factor, 'f', decimals, 64) }
	text := strings.TrimSpace(number(mean) + " " + name)
	if margin == nil {
		return text
	}
	if in := newInterval(mean, *margin, unit); in.Low > mean-*margin || in.High < mean+*margin {
		return fmt.Sprintf("%s (%s to %s)", text, number(in.Low), number(in.High))
	}
	return strings.TrimSpace(number(mean) + " ± " + number(*margin) + " " + name)
}

const maxDecimals = 4

// decimalsFor returns how many decimals show three significant digits of v.
func decimalsFor(v float64) int {
	if v <= 0 {
		return 0
	}
	return min(max(2-magnitude(v), 0), maxDecimals)
}

func magnitude(v float64) int { return int(math.Floor(math.Log10(v))) }
