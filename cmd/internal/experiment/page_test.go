package experiment

import (
	"encoding/json"
	"errors"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/live"
	"hearsay/node/client"
	"hearsay/node/testsupport/bubble"
	"hearsay/sim"
	"hearsay/sim/scenario"
)

func caseWithFaults() *scenario.Case {
	f := sim.Must(scenario.Parse([]byte(`scenario: v1
name: faults
time: {warmup: 5s, run: 30s}
topology: {regions: [{id: us-east, nodes: 2}, {id: eu-west, nodes: 2}]}
faults:
  - {at: 10s, for: 5s, do: net.isolate, on: eu-west}
  - {at: 20s, for: 2s, do: proc.crash, on: us-east-2}
`)))
	return sim.Must(f.Case(f.Variants[0], 1))
}

func TestPlannedFaultsHaveTheTimesOfTheFileAndTheNamesOfTheMap(t *testing.T) {
	c := caseWithFaults()
	rename := strings.NewReplacer("us-east", "attic", "eu-west", "cellar")
	var players []live.Node
	for _, id := range c.Config.NodeIDs() {
		name := rename.Replace(id)
		region, _, _ := strings.Cut(name, "-")
		players = append(players, live.Node{Name: name, Region: region})
	}
	want := []client.PlannedFault{{Name: "isolation on cellar", From: 10, To: 15}, {Name: "outage on attic-2", From: 20, To: 22}}
	if got := plannedFaults(c, players); !slices.Equal(got, want) {
		t.Errorf("the faults are %v, want %v", got, want)
	}
	if elapsed, length := Progress(c, c.Config.Faults[0].At); elapsed != 10*time.Second || length != 30*time.Second {
		t.Errorf("the first fault begins at %v of %v, want 10s of 30s", elapsed, length)
	}
}

func TestAnyExperimentFitsThePage(t *testing.T) {
	long := strings.Repeat("<", 2*maxPageResult) // JSON has six bytes for each
	huge := client.Experiment{Name: long, Question: long, Variant: long, Phase: long, Verdict: long, Reason: long, Result: long, Now: 1000}
	for i := range 10 * maxPageFaults {
		huge.Faults = append(huge.Faults, client.PlannedFault{Name: long, From: float64(i), To: float64(i) + 0.5})
	}
	short := abridge(huge)
	if size := len(sim.Must(json.Marshal(short))); size > client.MaxExperimentBytes {
		t.Errorf("the experiment has %d bytes, want at most %d", size, client.MaxExperimentBytes)
	}
	if got := short.Faults[0].From; got != huge.Now {
		t.Errorf("the first fault begins at %v s, want the active one", got)
	}

	usual := client.Experiment{Name: "faults", Now: 30, Result: long[:maxPageResult], Faults: plannedFaults(caseWithFaults(), nil)}
	if !reflect.DeepEqual(abridge(usual), usual) {
		t.Error("an experiment within the limits is abridged")
	}
}

// A stalledGateway records the experiments that it is sent, and never responds.
type stalledGateway struct{ got []client.Experiment }

func (g *stalledGateway) RoundTrip(r *http.Request) (*http.Response, error) {
	var e client.Experiment
	err := json.NewDecoder(r.Body).Decode(&e)
	g.got = append(g.got, e)
	<-r.Context().Done()
	return nil, errors.Join(err, r.Context().Err())
}

func TestRunDoesNotWaitForThePage(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		gateway := &stalledGateway{}
		target := &live.Target{Gateway: &client.Admin{URL: "http://gateway", Transport: gateway}}
		r := &Runner{Target: target, Display: &interrupter{runsLeft: 1}}
		r.ShowOnPage()(errors.New("the cluster has faults"))
		if len(gateway.got) > 0 {
			t.Errorf("a command that was refused has sent %v", gateway.got)
		}

		finish := r.ShowOnPage()
		c := caseWithFaults()
		start := time.Now()
		r.Display.Begin(c.Name, "", 1)
		for range 10 {
			r.Display.Running(c, time.Since(start))
			<-time.After(time.Second)
		}
		finish(Errorf(scenario.Interrupted, "interrupted"))
		if waited := time.Since(start) - 10*time.Second; waited > 2*pageTimeout {
			t.Errorf("the command has waited %v for the page, in virtual time", waited)
		}
		if got, want := gateway.got[len(gateway.got)-1].Verdict, "No result: the command was interrupted."; got != want {
			t.Errorf("the verdict is %q, want %q", got, want)
		}
	})
}
