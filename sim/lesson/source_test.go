package lesson

import (
	"testing"

	"hearsay/sim/scenario"
)

func TestMistakesAreLimited(t *testing.T) {
	c := checker{source: &source{}}
	c.allOf("list", make([]string, scenario.MaxErrors+1), nil)
	if len(c.mistakes) != scenario.MaxErrors {
		t.Errorf("got %d mistakes, want %d", len(c.mistakes), scenario.MaxErrors)
	}
}
