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
		{want: "500000 punctuation marks", limit: maxMarks, text: func(n int) string { return "#" + repeat(",", n) }},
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
