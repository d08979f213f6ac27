package explore

import (
	"fmt"
	"strings"
	"testing"
)

// Only a few calm seeds in a hundred have no fault, loss or noise. This test runs those alone.
func TestHealthySeeds(t *testing.T) {
	for seed, found := *firstSeed, uint64(0); found < *seeds; seed++ {
		text := calmScenario(seed)
		if !strings.Contains(text, "event.") {
			continue
		}
		found++
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			r, err := mustCase(t, text, seed).Run(nil)
			if err != nil {
				t.Fatal(err)
			}
			for _, v := range r.Verdicts {
				if !v.Holds {
					t.Errorf("%s: %s\nreplay: hearsay sim explore --calm --first-seed %d --seeds 1", v.Assertion.Text, v.Message, seed)
				}
			}
		})
	}
}
