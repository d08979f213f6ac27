package scenario_test

import "testing"

func TestSwarmEnablesAnEntryForItsShareOfSeeds(t *testing.T) {
	for _, tt := range []struct {
		share       string
		least, most int
	}{
		{share: "0", least: 0, most: 0},
		{share: "0.8", least: 68, most: 92},
		{share: "1", least: 100, most: 100},
	} {
		f := parse(t, `scenario: v1
name: x
topology: {generate: {regions: 1, nodes: 3}}
swarm:
  enable: {each_fault_p: `+tt.share+`}
  plan: [{do: proc.pause, for: 1s}]
`)
		enabled := 0
		for seed := range uint64(100) {
			c, err := f.Case(nil, seed)
			if err != nil {
				t.Fatal(err)
			}
			enabled += len(c.Config.Faults)
		}
		if enabled < tt.least || enabled > tt.most {
			t.Errorf("each_fault_p %s: %d of 100 seeds have the fault, want %d to %d", tt.share, enabled, tt.least, tt.most)
		}
	}
}
