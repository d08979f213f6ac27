package examples

import (
	"path/filepath"
	"slices"
	"testing"
)

func TestEveryExampleIsListedOnce(t *testing.T) {
	var listed []string
	for _, e := range All() {
		listed = append(listed, e.Name+".yaml")
		if e.Topic == "" || e.Question == "" {
			t.Errorf("%s has the topic %q and the question %q, want both", e.Name, e.Topic, e.Question)
		}
		if e.Teaser != "" && e.Seconds > 0 {
			t.Errorf("%s is too slow to begin with", e.Name)
		}
	}
	slices.Sort(listed)
	if present, _ := filepath.Glob("*.yaml"); !slices.Equal(listed, present) {
		t.Errorf("README.md lists\n%q, want\n%q", listed, present)
	}
	for name := range seconds {
		if !slices.Contains(listed, name+".yaml") {
			t.Errorf("examples.go names %s, which is no example", name)
		}
	}
}
