package scenario

import (
	"strings"
	"testing"
)

func TestSuggestedPlaceIsTheSameCity(t *testing.T) {
	for id, want := range map[string]string{
		"ap-southeast-3": "", // Jakarta
		"singapur":       "singapore?",
	} {
		_, err := Parse([]byte("scenario: v1\nname: places\ntopology: {regions: [fra, " + id + "]}"))
		if err == nil {
			t.Fatalf("%s is accepted", id)
		}
		if _, got, _ := strings.Cut(err.Error(), "did you mean "); got != want {
			t.Errorf("the suggestion for %s is %q, want %q", id, got, want)
		}
	}
}
