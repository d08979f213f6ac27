package webrun

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/nodetest"
	"hearsay/node/wan"
	"hearsay/sim"
)

// serveCluster starts a cluster whose gateway has the tab.
func serveCluster(t *testing.T, cfg nodetest.Config) page {
	t.Helper()
	cfg.UI = New(Options{UI: http.NotFoundHandler(), Program: program, Template: template, Limits: DefaultLimits()})
	return page{t: t, url: harness.Start(t, cfg).URL()}
}

func (p page) catalogue() (c catalogue) {
	p.t.Helper()
	_, text := p.get("experiments/catalogue")
	if err := json.Unmarshal([]byte(text), &c); err != nil {
		p.t.Fatalf("%v: %s", err, text)
	}
	return c
}

func TestScenarioOfTheClusterFitsIt(t *testing.T) {
	for name, change := range map[string]func(*nodetest.Config){
		"the defaults":       func(*nodetest.Config) {},
		"no delays":          func(cfg *nodetest.Config) { cfg.Network = nodetest.NewNetwork(wan.Matrix{}) },
		"names of any kind":  func(cfg *nodetest.Config) { cfg.Regions = []string{"Zone_A", "moon"} },
		"the shortest bound": func(cfg *nodetest.Config) { cfg.Node.Node.PropagationBound = node.MinPropagationBound },
		"a delayed sync":     func(cfg *nodetest.Config) { cfg.Node.Node.SyncInterval = 50 * time.Millisecond },
		"batches": func(cfg *nodetest.Config) {
			cfg.Node.Node.Propagation = node.Batched
			cfg.Node.Node.PropagationBound = time.Minute
		},
		"infrequent statuses": func(cfg *nodetest.Config) { cfg.Node.Node.Gossip.StatusInterval = time.Second },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := harness.DevConfig(2, 1, wan.AWS(), t.TempDir())
			change(&cfg)
			p := serveCluster(t, cfg)
			own := p.catalogue().Examples[0]
			if faults := p.mustPass("preview/"+own.Name, own.Text).output; !strings.Contains(faults, "net.isolate") {
				t.Errorf("the faults are %q, want an isolation", faults)
			}
			if output := p.mustPass("simulate/"+own.Name, own.Text).output; !strings.Contains(output, "Reads that miss") {
				t.Errorf("the simulation prints\n%s\nwant stale reads", output)
			}
		})
	}
}

func TestPageSaysWhatTheClusterCannotRun(t *testing.T) {
	p := serveCluster(t, harness.DevConfig(1, 3, wan.AWS(), t.TempDir()))
	c := p.catalogue()
	if !strings.Contains(c.WhyNoCluster, "only one region") || c.Examples[0].Name != "my-scenario" {
		t.Errorf("the list begins with %s, because %q; want no scenario for a single region", c.Examples[0].Name, c.WhyNoCluster)
	}
	p.mustFail("preview/x", template, "needs exactly 3 regions")

	_, text := p.get("experiments/fitting")
	var fitting []string
	if err := json.Unmarshal([]byte(text), &fitting); err != nil || !slices.Contains(fitting, "one-region-without-faults") {
		t.Fatalf("the examples that fit are %s (%v), want the one of a single region among them", text, err)
	}
	for _, e := range c.Examples {
		if slices.Contains(fitting, e.Name) {
			p.mustPass("preview/"+e.Name, e.Text)
		}
	}
}

func TestDiskOfANodeIsWatched(t *testing.T) {
	const limit = 100
	for _, tt := range []struct {
		name  string
		later client.Disk // the node has first bytes free when the run begins
		first uint64
		stops bool
	}{
		{name: "at the limit", first: 1000, later: client.Disk{Free: new(uint64(900))}},
		{name: "beyond the limit", first: 1000, later: client.Disk{Free: new(uint64(899))}, stops: true},
		{name: "at half", first: 100, later: client.Disk{Free: new(uint64(50))}},
		{name: "beyond half", first: 100, later: client.Disk{Free: new(uint64(49))}, stops: true},
		{name: "a stopped node", first: 1000},
		{name: "the fault disk.full", first: 1000, later: client.Disk{Free: new(uint64(0)), Reserve: 10}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			ctx, end := context.WithCancel(t.Context())
			defer end()
			disks := make(chan client.Disk, 2)
			disks <- client.Disk{Free: &tt.first}
			disks <- tt.later
			gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				select {
				case disk := <-disks:
					writeJSON(w, clusterState{Statuses: []client.Status{{Disk: disk}}})
				default:
					end()
				}
			}))
			defer gateway.Close()
			err := watchDisks(ctx, &client.Admin{URL: gateway.URL, Transport: direct}, limit)
			if errors.Is(err, errDiskIsFilling) != tt.stops {
				t.Errorf("the watch ends with %v; it should stop the run: %v", err, tt.stops)
			}
		})
	}
}

func TestRunThatFillsADiskIsStopped(t *testing.T) {
	cfg := harness.DevConfig(2, 1, wan.AWS(), t.TempDir())
	limits := DefaultLimits()
	limits.NodeDiskBytes = 1 << 20
	cfg.UI = New(Options{UI: http.NotFoundHandler(), Program: program, Limits: limits})
	p := page{t: t, url: harness.Start(t, cfg).URL()}
	const text = header + "time: 1m\nworkload: {arrival: 10/s, values: 1MiB, mix: {put: 100%}}\nassert: {measure: availability}\n"
	p.mustPass("preview/x", text)
	p.mustFail("cluster/x", text, "the disk of a node was filling up")
}

func TestOtherSitesStartNoRun(t *testing.T) {
	p := serveCluster(t, harness.DevConfig(2, 1, wan.AWS(), t.TempDir()))
	p.mustPass("preview/x", quick)
	for _, mode := range []string{"simulate", "preview", "cluster"} {
		for name, value := range map[string]string{"Origin": "https://other.example", "Sec-Fetch-Site": "same-site", "Host": "other.example"} {
			request := sim.Must(http.NewRequest(http.MethodPost, p.url+"/experiments/run/"+mode+"/x", strings.NewReader(quick)))
			request.Header.Set(name, value)
			request.Host = request.Header.Get("Host")
			response := sim.Must(http.DefaultClient.Do(request))
			response.Body.Close()
			if response.StatusCode != http.StatusForbidden {
				t.Errorf("%s with %s: %s gets %s, want 403", mode, name, value, response.Status)
			}
		}
	}
	if response, _ := p.get("experiments/run/simulate/x"); response.StatusCode != http.StatusNotFound {
		t.Errorf("a link to a run gets %s, want 404", response.Status)
	}
}

func TestClusterInOneProcessIsOfferedNoPause(t *testing.T) {
	p := serveCluster(t, harness.DevConfig(2, 1, wan.AWS(), t.TempDir()))
	for name, want := range map[string]bool{thisCluster: false, "my-scenario": true} {
		if _, text := p.get("experiments/snippets/" + name); strings.Contains(text, "proc.pause") != want || !strings.Contains(text, "proc.crash") {
			t.Errorf("%s is offered %s", name, text)
		}
	}
}

func TestStoppedRunLeavesNoFaultAndNoNamespace(t *testing.T) {
	const text = header + "time: {warmup: 1s, run: 1m}\nfaults: [{at: 0s, for: 1m, do: proc.crash, on: us-east}]\n"
	for _, closesServer := range []bool{false, true} {
		t.Run(fmt.Sprint("closes the server: ", closesServer), func(t *testing.T) {
			t.Parallel()
			cfg := harness.DevConfig(2, 1, wan.AWS(), t.TempDir())
			s := New(Options{UI: http.NotFoundHandler(), Program: program, Limits: DefaultLimits()})
			cfg.UI = s
			p := page{t: t, url: harness.Start(t, cfg).URL()}
			has := func(path, part string) bool {
				_, body := p.get(path)
				return strings.Contains(body, part)
			}
			const faults, namespaces = "admin/v1/chaos/faults", "nodes/us-east-1/admin/v1/client/v4/accounts/a/storage/kv/namespaces"

			p.mustPass("preview/x", text)
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			p.post(ctx, "cluster/x", text)
			for tick := time.Tick(20 * time.Millisecond); !has(faults, "proc.crash"); {
				<-tick
			}
			if closesServer {
				s.Close()
			} else {
				stop()
				p.mustPass("simulate/x", quick) // it waits for the end of the other
			}
			if has(faults, "proc.crash") || has(namespaces, "experiment-") || !has(namespaces, `"success":true`) {
				_, left := p.get(namespaces)
				t.Errorf("the run has left a fault or a namespace: %s", left)
			}
		})
	}
}
