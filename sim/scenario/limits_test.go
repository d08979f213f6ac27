package scenario

import (
	"fmt"
	"strings"
	"testing"
)

func TestLimitsOfFiles(t *testing.T) {
	const header = "scenario: v1\nname: x\n"
	repeat := strings.Repeat
	for _, tt := range []struct {
		want  string // part of the error above the limit
		limit int
		text  func(n int) string
	}{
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
				t.Errorf("Parse with %d = %.200v, want an error with %q only above %d", n, err, tt.want, tt.limit)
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

// A generated file may have any amount of punctuation.
func TestFileOfTheLargestSizeIsParsed(t *testing.T) {
	text := "scenario: v1\nname: x\ntopology: {regions: [{id: a, nodes: 3}]}\n# "
	if _, err := Parse([]byte(text + strings.Repeat("-", MaxBytes-len(text)))); err != nil {
		t.Error(err)
	}
}

func TestFileOfAnotherTypeIsNotParsed(t *testing.T) {
	if _, err := Parse([]byte("a.go: OK\n{ this is not YAML")); !strings.Contains(fmt.Sprint(err), wantVersion) {
		t.Errorf("Parse = %v, want %q", err, wantVersion)
	}
}

func TestSmallFilesDoNotExpand(t *testing.T) {
	pairs := "[" + strings.Repeat("a: 1,", 100) + "]"
	for text, want := range map[string]string{
		"time: " + pairs: "time is a list, want",
		"vary: " + pairs: "vary is a list, want",
	} {
		if _, err := Parse([]byte("scenario: v1\nname: x\n" + text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.20q: %.200v, want %q", text, err, want)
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
