package webrun

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"hearsay/cmd/internal/experiment"
	"hearsay/cmd/internal/live"
	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/wan"
	"hearsay/node/wan/latency"
	"hearsay/sim"
	"hearsay/sim/examples"
	"hearsay/sim/scenario"
)

// This file finds the scenarios that the running cluster can run, and watches its disks during a
// run.

// direct ignores the proxy of the environment, because the gateway is this process.
var direct = &http.Transport{IdleConnTimeout: time.Minute}

func gatewayAt(r *http.Request) *client.Admin {
	return &client.Admin{URL: "http://" + gatewayOf(r), Transport: direct}
}

// serveFitting responds with the names of the examples that the cluster can run now. Most examples
// need other nodes, and the user should not have to try them all.
func (s *Server) serveFitting(w http.ResponseWriter, r *http.Request) {
	target := &live.Target{Name: live.Dev, Gateway: gatewayAt(r)}
	survey := target.Survey(r.Context())
	isRefused := func(c *scenario.Case) bool {
		preview := survey.Preview(c)
		return preview.Err() != nil
	}
	names := []string{}
	for name, cases := range s.cases() {
		if survey.Err() == nil && !slices.ContainsFunc(cases, isRefused) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	writeJSON(w, names)
}

// casesOf returns the variants under the first seed of each example that real nodes might run.
// These built-in texts are the only scenarios that the server's own process parses.
func casesOf(all []examples.Example) map[string][]*scenario.Case {
	byName := map[string][]*scenario.Case{}
	for _, e := range all {
		job := experiment.Job{Scenario: e.Text}
		cases, err := job.Cases(1) // it fails for an example that replays a log, which is then left out
		if err == nil && len(cases[0].Config.Topology.Home) <= live.MaxNodes {
			byName[e.Name] = cases
		}
	}
	return byName
}

// A clusterState is a part of what a gateway tells the web UI.
type clusterState struct {
	client.Endpoints
	Statuses []client.Status
	Links    []wan.Link
}

func stateOf(ctx context.Context, gateway *client.Admin) (state clusterState, err error) {
	ctx, cancel := context.WithTimeout(ctx, stallTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, gateway.URL+client.EndpointsPath, nil)
	if err != nil {
		return state, err
	}
	response, err := gateway.Transport.RoundTrip(request)
	if err != nil {
		return state, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return state, errors.New(response.Status)
	}
	err = json.NewDecoder(response.Body).Decode(&state)
	return state, err
}

var errDiskIsFilling = errors.New("the page has stopped the run, because the disk of a node was filling up: " +
	"use fewer writes or smaller values, or a terminal")

// watchDisks returns errDiskIsFilling once a node has lost more than limit bytes or half of its
// free space, or the error of ctx. It cannot tell the run's data from other files on the same disk.
func watchDisks(ctx context.Context, gateway *client.Admin, limit uint64) error {
	floors := map[string]uint64{}
	for {
		state, _ := stateOf(ctx, gateway) // the run itself reports a gateway that does not respond
		for _, status := range state.Statuses {
			free := status.Disk.Free
			if free == nil || *free <= status.Disk.Reserve { // the node accepts no data, perhaps because of the fault disk.full
				continue
			}
			if floor, ok := floors[status.Name]; !ok {
				floors[status.Name] = *free - min(limit, *free/2)
			} else if *free < floor {
				return errDiskIsFilling
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Second):
		}
	}
}

func (s *clusterState) roundTrip(a, b string) (sum time.Duration) {
	for _, link := range s.Links {
		if (link.From == a && link.To == b) || (link.From == b && link.To == a) {
			sum += link.Delay
		}
	}
	return sum
}

// network returns the line of a scenario with those round trips that the names of the regions do
// not imply, or "" if there are none. ids are those names.
func (s *clusterState) network(ids []string) string {
	var pairs []string
	for i, a := range s.Regions {
		for k, b := range s.Regions[:i] {
			roundTrip := s.roundTrip(a.Name, b.Name).Round(time.Millisecond)
			if usual, known := latency.RTT(ids[i], ids[k]); !known || usual.Round(time.Millisecond) != roundTrip {
				pairs = append(pairs, fmt.Sprintf("%s-%s: %d", ids[k], ids[i], max(roundTrip.Milliseconds(), 1)))
			}
		}
	}
	if pairs == nil {
		return ""
	}
	return "network: {matrix_rtt_ms: {" + strings.Join(pairs, ", ") + "}}\n"
}

// thisCluster is the name of the scenario that is made from the running cluster.
const thisCluster = "this-cluster"

const clusterScenario = `# This scenario was made from the running cluster, so it also runs on its real nodes.
scenario: v1
name: this-cluster
doc: %[1]s
time: %[2]s

# A run on the cluster must keep these regions and settings.
topology: {regions: [%[3]s]}
%[4]sstore: {%[5]s}

workload: {arrival: 100/s, keys: 20, mix: {get: 80%%, put: 20%%}}
faults:
  - {at: %[6]s, for: %[6]s, do: net.isolate, on: %[7]s}
assert:
  - {always: convergence}
  - {measure: stale_reads, by: region, every: 2s}
  - {measure: availability}
`

// scenarioFor returns a scenario that cuts the last region of a cluster off, and plots the stale
// reads. Its error is a sentence for the page.
func scenarioFor(ctx context.Context, gateway *client.Admin) (examples.Example, error) {
	state, err := stateOf(ctx, gateway)
	if err != nil {
		return examples.Example{}, fmt.Errorf("the cluster does not respond: %w", err)
	}
	if len(state.Regions) < 2 {
		return examples.Example{}, errors.New("this cluster has only one region, so none can be cut off; 'hearsay dev --regions 3' starts one that has more")
	}
	running := slices.IndexFunc(state.Statuses, func(s client.Status) bool { return s.State != client.Stopped })
	if running < 0 {
		return examples.Example{}, errors.New("all nodes of this cluster are down, so their settings are unknown")
	}

	ids := make([]string, len(state.Regions))
	var regions []string
	for i, region := range state.Regions {
		ids[i] = region.Name
		if latency.CheckRegionName(region.Name) != nil { // a node's region may have any name
			ids[i] = fmt.Sprint("region-", i+1)
		}
		regions = append(regions, fmt.Sprintf("{id: %s, nodes: %d}", ids[i], len(region.Nodes)))
	}

	status := state.Statuses[running]
	// The run has three parts of this length: before the cut, the cut, and after it. Each needs a
	// batch.
	part := 10 * time.Second
	if batches := time.Duration(status.Freshness.ExchangeInterval * float64(time.Second)); batches > part/2 {
		part = 2 * batches.Round(time.Second)
	}
	cutOff := ids[len(ids)-1]
	question := fmt.Sprintf("%s is cut off from the rest of this cluster for %s. How many reads are stale meanwhile, and where?",
		cutOff, fault.FormatDuration(part))
	text := fmt.Sprintf(clusterScenario, question, fault.FormatDuration(3*part), strings.Join(regions, ", "),
		state.network(ids), storeOf(live.SettingsOf(status)), fault.FormatDuration(part), cutOff)
	return examples.Example{Name: thisCluster, Topic: ownTopic, Question: question, Text: text}, nil
}

// storeOf returns the fields of a scenario's store that give the simulator the settings of real
// nodes.
func storeOf(s scenario.NodeSettings) string {
	fields := fmt.Sprintf("propagation: %s, bound: %s, status_interval: %s",
		s.Propagation, fault.FormatDuration(s.PropagationBound), fault.FormatDuration(s.StatusInterval))
	if s.SyncInterval > sim.SyncAlways {
		fields += ", sync_interval: " + fault.FormatDuration(s.SyncInterval)
	}
	return fields
}
