package scenario

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLimitsOfFiles(t *testing.T) {
	const header = "scenario: v1\nname: x\n"
	repeat := strings.Repeat
	for _, tt := range []struct {
		want  string // part of the error above the limit
		limit int
		text  func(n int) string
	}{
		{want: "250000 punctuation marks", limit: maxMarks, text: func(n int) string { return "#" + repeat(",", n) }},
		{want: "250000 punctuation marks", limit: maxMarks, text: func(n int) string { return "#" + repeat("%", n) }},
		{want: "1000 fields", limit: maxFields, text: func(n int) string {
			return "list:\n" + repeat("- a: 1\n", 2*n) + repeat("b:\n- c\n", n-1)
		}},
		{want: "256 bytes", limit: maxPath, text: func(n int) string {
			return "other: 1\na:\n- b: {other: 1, " + repeat("c", n-len(".a.b.")) + ": 1}"
		}},
		{want: "4 MiB", limit: maxSubstituted >> 16, text: func(n int) string {
			return header + "vary: {a: [" + repeat("x", 1<<16) + "]}\ntime:\n  run: " + repeat("${a}", n)
		}},
		{want: "names, want at most 64", limit: maxVariables, text: func(n int) string {
			text := header + "vary:\n"
			for i := range n {
				text += fmt.Sprintf("  v%d: [1]\n", i)
			}
			return text
		}},
	} {
		for _, n := range []int{tt.limit, tt.limit + 1} {
			if _, err := Parse([]byte(tt.text(n))); strings.Contains(fmt.Sprint(err), tt.want) != (n > tt.limit) {
				t.Errorf("%d with a limit of %s: %.200v", n, tt.want, err)
			}
		}
	}
}

func TestVariablesAreSubstitutedOnce(t *testing.T) {
	_, err := Parse([]byte(`{scenario: v1, name: x, vary: {a: ["{a}{a}$$"]}, time: {run: "${a}{a}"}}`))
	if want := `time.run is "{a}{a}$${a}"`; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("Parse = %v, want %s", err, want)
	}
}

func TestParsingTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, delay := range []time.Duration{maxParseTime + 1, maxParseTime - 1} {
			_, err := parseInTime(func() (Field, error) {
				<-time.After(delay)
				return Field{}, nil
			})
			if strings.Contains(fmt.Sprint(err), "time limit of 10s") != (delay > maxParseTime) {
				t.Errorf("after %v: %v", delay, err)
			}
		}
	})
}

func TestSmallFilesDoNotExpand(t *testing.T) {
	pairs := "[" + strings.Repeat("a: 1,", 100) + "]"
	for text, want := range map[string]string{
		"time: " + pairs: "time is a list, want",
		"vary: " + pairs: "vary is a list, want",
		"? name\n- a":    "question mark",
	} {
		if _, err := Parse([]byte("scenario: v1\nname: x\n" + text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.20q: %.200v, want %q", text, err, want)
		}
	}
	// Only marks are counted before the text is split, so no other character may make a token of its own.
	for c := range rune(128) {
		if strings.ContainsRune(tokenMarks, c) {
			continue
		}
		for _, unit := range []string{"%c", "%c ", "%[1]c%[1]c%[1]c "} {
			if tokens, _ := tokenize(strings.Repeat(fmt.Sprintf(unit, c), 100)); len(tokens) > 2 {
				t.Errorf("a run of %q has %d tokens", c, len(tokens))
			}
		}
	}
}

func TestDecoderStopsAtItsLimit(t *testing.T) {
	for mistakes, want := range map[int]int{MaxErrors - 1: 7, MaxErrors: 0} {
		root, err := parseYAML("[" + strings.Repeat("a,", mistakes) + "7, a]")
		if err != nil {
			t.Fatal(err)
		}
		var d Decoder
		var numbers []int
		d.Decode(root, &numbers)
		if len(d.Errors) != MaxErrors || numbers[mistakes] != want {
			t.Errorf("got %d errors, and %d after %d mistakes, want %d and %d", len(d.Errors), numbers[mistakes], mistakes, MaxErrors, want)
		}
	}
}
