package lesson

import (
	"testing"

	"hearsay/sim/yamlfile"
)

func TestMistakesAreLimited(t *testing.T) {
	c := checker{source: &source{}}
	c.allOf("list", make([]string, yamlfile.MaxErrors+1), nil)
	if len(c.mistakes) != yamlfile.MaxErrors {
		t.Errorf("got %d mistakes, want %d", len(c.mistakes), yamlfile.MaxErrors)
	}
}
