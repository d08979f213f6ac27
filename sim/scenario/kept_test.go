package scenario_test

import (
	"os"
	"path/filepath"
	"testing"

	"hearsay/sim"
	"hearsay/sim/scenario"
)

// Each scenario once violated a guarantee, or seemed to. Its first lines say how. Unlike a plan, a
// scenario has several seeds, so that it still meets a race after the timing has changed.
func TestKeptScenariosPass(t *testing.T) {
	paths, err := filepath.Glob("testdata/scenarios/*.yaml")
	if err != nil || len(paths) == 0 {
		t.Fatalf("found %d scenarios, with the error %v", len(paths), err)
	}
	for _, path := range paths {
		f := parse(t, string(sim.Must(os.ReadFile(path))))
		t.Run(f.Name, func(t *testing.T) {
			t.Parallel()
			for i := range f.Seeds.Count {
				wantCode(t, runCase(t, mustCase(t, f, f.Variants[0], f.Seeds.From+i)), scenario.Passed)
			}
		})
	}
}
