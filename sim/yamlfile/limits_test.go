package yamlfile

import (
	"fmt"
	"strings"
	"testing"
)

// checkLimit checks that parsing text(n) gives an error with want if n exceeds limit, but not if n
// equals it.
func checkLimit(t *testing.T, limit int, want string, text func(n int) string) {
	t.Helper()
	if _, err := parse(text(limit)); strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("at the limit of %d, parse = %.200v", limit, err)
	}
	if _, err := parse(text(limit + 1)); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("above the limit of %d, parse = %.200v, want an error with %q", limit, err, want)
	}
}

// The list has some mistakes, the number 7, and one more mistake. The decoder reaches the 7 only if
// it has not stopped.
func TestDecoderStopsAtItsLimit(t *testing.T) {
	for mistakes, want := range map[int]int{MaxErrors - 1: 7, MaxErrors: 0} {
		root, err := parse("[" + strings.Repeat("a,", mistakes) + "7, a]")
		if err != nil {
			t.Fatal(err)
		}
		var d Decoder
		var numbers []int
		d.Decode(root, &numbers)
		if len(d.Errors) != MaxErrors {
			t.Errorf("%d mistakes and one more give %d errors, want %d", mistakes, len(d.Errors), MaxErrors)
		}
		if got := numbers[mistakes]; got != want {
			t.Errorf("the number after %d mistakes is %d, want %d", mistakes, got, want)
		}
	}
}

func TestNamesAboveAValueAreLimited(t *testing.T) {
	const want = "the name of this field is too long"
	name := func(n int) string { return strings.Repeat("k", n) }
	checkLimit(t, maxPath-1, want, func(n int) string { return "scenario: v1\n" + name(n) + ": [1]" })
	checkLimit(t, maxPath-102, want, func(n int) string { return "scenario: v1\n" + name(100) + ":\n  - " + name(n) + ": 1" })
	checkLimit(t, maxPath-102, want, func(n int) string { return "scenario: v1\n" + name(100) + ": [{" + name(n) + ": 1}]" })
}

func TestBlanksAreLimited(t *testing.T) {
	for _, layout := range [][3]string{
		{"faults:\n", "-\n", "name: x"},
		{"faults:\n", "  - # no. N\n", "name: x"},
		{"vary:\n", "  aN:\n", "name: x"},
		{"vary: {", "aN: ,", "b: 1}"},
		{"vary: {", "aN,", "b: 1}"},
	} {
		checkLimit(t, maxBlanks, "without a value", func(n int) string {
			text := "scenario: v1\n" + layout[0]
			for i := range n {
				text += strings.ReplaceAll(layout[1], "N", fmt.Sprint(i))
			}
			return text + layout[2]
		})
	}
}

func TestFieldsInLinesAreLimited(t *testing.T) {
	fields := func(n int, format string) string {
		var all strings.Builder
		for i := range n {
			fmt.Fprintf(&all, format, i)
		}
		return all.String()
	}
	const head, advice = "scenario: v1\nnetwork:\n  matrix_rtt_ms:", "matrix_rtt_ms: latencies.csv"
	checkLimit(t, maxFieldsInLines, advice, func(n int) string { return head + fields(n, "\n    a-b%d: 1") })

	// A long list is no such mapping, and has no blanks, whether or not it is indented.
	for _, text := range []string{
		head + " {" + fields(2*maxFieldsInLines, "a-b%d: 1, ") + "}",
		"faults:" + fields(2*maxFieldsInLines, "\n- id: %d\n  on:\n  - a"),
	} {
		if _, err := parse(text); err != nil {
			t.Errorf("%.50q: %v", text, err)
		}
	}
}
