package scenario_test

import (
	"fmt"
	"strings"
	"testing"

	"hearsay/sim/scenario"
	"hearsay/sim/yamlfile"
)

// In these files, ~ stands for an odd space.
func TestOddSpacesAreNamed(t *testing.T) {
	const head = "scenario: v1\nname: pasted\n"
	for name, c := range map[string]struct {
		text string
		line int
	}{
		"before a field":        {"topology:\n~~regions: [fra]\n", 4},
		"before items":          {"topology:\n~~regions:\n~~~~- id: fra\n~~~~~~nodes: 2\n", 4},
		"before an item alone":  {"topology:\n  regions:\n~~~~- fra\n", 5},
		"after ordinary spaces": {"topology:\n  regions:\n    ~- fra\n", 5},
		"before braces":         {"topology: {regions: [fra]}\nfaults:\n~~- {do: proc.crash, on: fra}\n", 5},
		"before a text":         {"doc: >\n~~What happens?\ntopology: {regions: [fra]}\n", 4},
		"after a colon":         {"time:~3s\ntopology: {regions: [fra]}\n", 3},
		"at the end of a line":  {"topology: {regions: [fra]}~\n", 3},
		"after a comma":         {"topology: {regions: [fra]}\ntime: {run: 3s,~warmup: 1s}\n", 4},
	} {
		for _, space := range []rune{'\u00a0', '\u2003', '\u3000'} {
			_, err := scenario.Parse([]byte(head + strings.ReplaceAll(c.text, "~", string(space))))
			got := fmt.Sprint(err)
			if !strings.HasPrefix(got, fmt.Sprint(c.line, ":")) || !strings.Contains(got, fmt.Sprintf("%U", space)) {
				t.Errorf("%s: the error is %q, want line %d and %U", name, got, c.line, space)
			}
		}
	}
}

// Lessons, plans, targets and accepted causes have readers of their own, which all begin here.
func TestOddIndentationIsNamedInAnyFile(t *testing.T) {
	_, err := yamlfile.Parse([]byte("nodes:\n\u00a0\u00a0- api: a\n\u00a0\u00a0\u00a0\u00a0admin: b\n"), scenario.MaxBytes)
	wantError(t, err, "2:1: the character U+00A0")
}

func TestTextMayHaveOddSpaces(t *testing.T) {
	f := parse(t, small+"doc: |\n  \u00a0Indented: 5\u00a0s\n  # \u3000\n")
	if !strings.Contains(f.Doc, "Indented: 5\u00a0s") {
		t.Errorf("the text is %q", f.Doc)
	}
}

func TestOddSpaceInATextIsNotBlamed(t *testing.T) {
	for text, want := range map[string]string{
		"doc: |\n  \u3000Indented\ntime: 1s\ntime: 2s\n":                              "already defined",
		"script: {steps: [{at: 0s, who: a, do: get, key: k, value: \"1\u00a0000\"}]}": "has no effect",
	} {
		_, err := scenario.Parse([]byte(small + text))
		if got := fmt.Sprint(err); !strings.Contains(got, want) || strings.Contains(got, "U+") {
			t.Errorf("the error is %q, want only %q", got, want)
		}
	}
}
