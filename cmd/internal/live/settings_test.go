package live

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/sim"
	"hearsay/sim/scenario"
)

// surveyOf returns the survey of a running cluster with the topology of caseOf and the default
// settings.
func surveyOf(t *testing.T) *Survey {
	t.Helper()
	return &Survey{target: &Target{Name: Dev}, cluster: &Cluster{Nodes: nodesNamed(t, "fra-1 fra-2 nyc-1")}}
}

func TestClusterSuppliesOnlyWhatScenarioLeavesOut(t *testing.T) {
	unusual := scenario.NodeSettings{
		Propagation:      sim.Batched,
		PropagationBound: 8 * time.Second,
		SyncInterval:     50 * time.Millisecond,
		StatusInterval:   time.Second,
	}
	s := surveyOf(t)
	for i := range s.cluster.Nodes {
		s.cluster.Nodes[i].settings = unusual
	}
	for _, text := range []string{"", "store: {propagation: batched, bound: 8s, sync_interval: 50ms, status_interval: 1s}"} {
		c := caseOf(t, text)
		if support, _ := s.adapt(c); support.Err() != nil || settingsIn(c.Config) != unusual {
			t.Errorf("%q runs with %+v (%v), want the cluster's settings", text, settingsIn(c.Config), support.Err())
		}
	}
	defaults := map[string]string{"propagation": "immediate", "bound": "1m", "sync_interval": "0s", "status_interval": "200ms"}
	for field, usual := range defaults {
		support, _ := s.adapt(caseOf(t, fmt.Sprintf("store: {%s: %s}", field, usual)))
		if !strings.Contains(fmt.Sprint(support.Err()), "store."+field) {
			t.Errorf("stating the default of %s gives %v, want a refusal", field, support.Err())
		}
	}

	edited := caseOf(t, "")
	edited.Config.PropagationBound = 5 * time.Second // as a plan can
	if support, _ := s.adapt(edited); support.Err() == nil {
		t.Error("the cluster has replaced the bound of a plan")
	}
	s.cluster.Nodes[2].settings.Propagation = sim.Immediate
	if support, _ := s.adapt(caseOf(t, "")); !strings.Contains(fmt.Sprint(support.Err()), "nyc-1 has --propagation immediate") {
		t.Errorf("nodes with different settings give %v, want a refusal", support.Err())
	}
}

func TestRefusalSaysHowToStartAClusterThatFits(t *testing.T) {
	const nine = "topology: {generate: {regions: 3, nodes: 9}}\n"
	for _, tt := range []struct {
		text, want string
		containers bool
	}{
		{text: nine + "store: {bound: 9s}", want: "dev --regions 3 --nodes-per-region 3 --propagation immediate --propagation-bound 9s'"},
		{text: nine + "store: {propagation: batched}", containers: true, want: "'PROPAGATION=batched PROPAGATION_BOUND=1m0s docker"},
		{text: nine + "store: {sync_interval: 50ms}", containers: true, want: "--sync interval --sync-interval 50ms'"},
		{text: nine + "faults: [{do: proc.pause, on: all, for: 1s}]", want: "docker compose up"},
		{text: "store: {propagation: batched}", want: "with --target local."}, // its regions differ in size
	} {
		s := surveyOf(t)
		s.containers = tt.containers
		if got := s.Preview(caseOf(t, tt.text)).Advice; !strings.Contains(got, tt.want) {
			t.Errorf("%s: the advice is %q, want %q", tt.text, got, tt.want)
		}
	}
}
