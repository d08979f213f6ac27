package scenario

import (
	"strings"
	"testing"
)

const scripted = `scenario: v1
name: scripted
time: {run: 1s}
vary: {power: [stays, fails]}
topology: {regions: [{id: a, at: [50, 8]}, {id: b, at: [40, -74]}, {id: c, at: [35, 139]}]}
script:
  steps:
    - {at: -1s, who: Ann, node: a-1, do: put, key: k, value: v}
    - {after: 1ms, who: Ann, node: b-1, do: get, key: k}
    - {at: 500ms, who: Ben, node: b-1, do: get, key: k}
faults:
  - {at: 0s, for: 1s, do: proc.crash, on: b-1, abrupt: true, when: {power: fails}}
`

func TestScript(t *testing.T) {
	f, err := Parse([]byte(scripted))
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []string{`"v"`, "the node is down"} {
		c, err := f.Case(f.Variants[i], 1)
		if err != nil {
			t.Fatal(err)
		}
		r, err := c.Run(nil)
		if err != nil {
			t.Fatal(err)
		}
		got := r.Transcript()
		if len(got) != 3 {
			t.Fatalf("%v: the transcript is %q, want a line for each of the three steps", c.Variant, got)
		}
		if !strings.HasSuffix(got[1], "0 ms: nothing") {
			t.Errorf("%v: Ann's get is %q, want it to find nothing", c.Variant, got[1])
		}
		if last := "0.500s Ben: get k at b-1, 0 ms: " + want; got[2] != last {
			t.Errorf("%v: Ben's get is %q, want %q", c.Variant, got[2], last)
		}
	}
}

func TestScriptMistakes(t *testing.T) {
	for _, tt := range []struct{ old, replacement, want string }{
		{"at: -1s, ", "", "needs either at or after"},
		{"at: -1s", "after: 1s", "is the first step"},
		{"at: -1s", "at: 2s", "script.steps[0].at"},
		{"node: a-1", "node: a-2", "a-1"},
		{"do: put", "do: putt", "script.steps[0].do"},
		{"who: Ann, ", "", "who"},
		{", when: {power: fails}", "", "never uses"},
		{"steps:\n", "steps:\n" + strings.Repeat("    - {at: 0s, who: A, do: get, key: k}\n", 998), "more than 1000 steps"},
	} {
		_, err := Parse([]byte(strings.Replace(scripted, tt.old, tt.replacement, 1)))
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("with %q replaced: Parse = %v, want an error with %q", tt.old, err, tt.want)
		}
	}
}
