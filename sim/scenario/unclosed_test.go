package scenario_test

import (
	"testing"

	"hearsay/sim/scenario"
)

func TestSyntaxErrorIsAtItsCause(t *testing.T) {
	const below = "workload: {name: \"x\", keys: 3}\nseeds: 2\n"
	for line, want := range map[string]string{
		"topology: {regions: [a, b]":  "3:11: this { is not closed",
		"topology: {regions: [a, b}":  "3:21: this [ is not closed",
		"topology:\n  regions: [a, b": "4:12: this [ is not closed",
		`doc: "Why?`:                  "3:6: this quote is not closed",
		`doc: 'Why?`:                  "3:6: this quote is not closed",
		"vary: {x: [a\n  b]}":         "add a comma to the line above or, if one text continues here, put it in quotes",
		"vary: {x: a\n  y: b}":        "add a comma to the line above",
		"doc: a\n  time: 3s":          "check this line and the one above",
	} {
		t.Run(line, func(t *testing.T) {
			_, err := scenario.Parse([]byte("scenario: v1\nname: x\n" + line + "\n" + below))
			wantError(t, err, want)
		})
	}
}
