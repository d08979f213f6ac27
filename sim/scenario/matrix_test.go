package scenario_test

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"hearsay/sim"
	"hearsay/sim/scenario"
)

const (
	readsLatencies = "scenario: v1\nname: x\nnetwork: {matrix_rtt_ms: log.csv}\n"
	latencies      = `Source,East US,US East (Ohio) us-east-2,NewYork,Unused
East US,1,12,8.5,
US East (Ohio) us-east-2,13,1,,
NewYork,,20,1,
`
)

func TestFileOfLatenciesEqualsTheMatrix(t *testing.T) {
	const regions = "topology: {regions: [eastus, us-east-2, {id: n, name: New York}]}\n"
	got := replayCase(t, readsLatencies+regions, latencies)
	want := firstCase(t, "scenario: v1\nname: x\n"+regions+
		"network: {matrix_rtt_ms: {eastus-us-east-2: 12, us-east-2-eastus: 13, eastus-n: 8.5, n-us-east-2: 20}}")
	if !reflect.DeepEqual(got.Config.Network, want.Config.Network) {
		t.Errorf("the network is %+v, want %+v", got.Config.Network, want.Config.Network)
	}
	if got.Replays() {
		t.Error("the table of latencies counts as a request log")
	}
}

func TestFileOfLatenciesMustHaveEveryPair(t *testing.T) {
	for regions, want := range map[string]string{
		"east-us, us-east-1": "log.csv has no region us-east-1, did you mean us-east-2?",
		"east-us, unused":    "log.csv has no round trip between east-us and unused",
		"east-us, eastus":    "east-us and eastus are both the region east-us",
	} {
		_, err := scenario.ParseWith([]byte(readsLatencies+"topology: {regions: ["+regions+"]}"), writeLog(t, latencies))
		wantError(t, err, want)
	}
}

func TestBandwidthInAFileOfLatenciesGetsANote(t *testing.T) {
	f := sim.Must(scenario.ParseWith([]byte(readsLatencies+"topology: {regions: [a, b]}"), writeLog(t, "from,to,rtt_ms,mbit_s\na,b,9,1\n")))
	if len(f.Notes) != 1 || !strings.Contains(f.Notes[0].Text, "mbit_s") {
		t.Errorf("the notes are %v, want one on mbit_s", f.Notes)
	}
}

func TestPlanRefusesChangedLatencies(t *testing.T) {
	const text = readsLatencies + "topology: {regions: [east-us, new-york]}\n"
	c := replayCase(t, text, latencies)
	plan := scenario.NewPlan(c.Config, text, nil)
	plan.Logs = c.Logs
	saved := sim.Must(plan.Text())
	sim.Must(scenario.ParsePlan(saved))
	if err := os.WriteFile(filepath.Join(c.Logs.Dir, "log.csv"), []byte(latencies+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := scenario.ParsePlan(saved)
	wantError(t, err, "log.csv has changed")
}
