package cluster

import (
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

var runDrill = flag.Bool("drill", false, "run TestRunbook, which takes several minutes")

// drillSpeedup divides every duration of the alert rules that is given in minutes.
const drillSpeedup = 30

// TestRunbook causes five faults in a cluster of real processes that a real Prometheus watches. For
// each fault it waits for the right alert, follows the alert's entry in docs/runbook.md, and waits
// until all alerts have ended and writes reach all nodes again. No other alert may fire, except for
// known effects of the fault.
//
// The same Prometheus also watches a healthy cluster of the same name, which has the labels of a
// Kubernetes ServiceMonitor. That cluster must neither get an alert nor hide one.
func TestRunbook(t *testing.T) {
	if !*runDrill {
		t.Skip("takes several minutes; run it with 'make monitoring-test'")
	}
	d := startDrill(t)
	eu, sa := d.nodes[1], d.nodes[2]
	heal := func() { d.sh.run(t, "hearsay chaos heal", "") }
	const late = "HearsayReplicationLate"

	// The longest wait of a rule is 15 minutes before the speedup. Prometheus takes one sample per
	// second.
	const longestWait, margin = 15 * 60 / drillSpeedup, 5 // seconds
	const nodes = 3 + 1                                   // of both clusters
	d.prometheus.await(t, fmt.Sprintf("count(count_over_time(hearsay:node[1h]) > %d) == %d", longestWait+margin, nodes))
	d.finish("a healthy cluster")

	d.sh.run(t, "hearsay chaos net.isolate eu-west --for 1h", "")
	d.awaitAlert(`HearsayPartition`, `region="us-east", peer_region="eu-west"`)
	d.follow("The network is partitioned", heal)
	d.finish("a partition", "HearsayPartition", late)

	d.sh.run(t, "hearsay chaos disk.full eu-west-1 --for 1h", "")
	d.awaitAlert(`HearsayDiskFull`, `name="eu-west-1"`)
	d.follow("A disk is full", heal)
	d.finish("a full disk", "HearsayDiskFull", late)

	for _, by := range []string{"5m", "-5m"} {
		d.sh.run(t, "hearsay chaos clock.step eu-west-1 --for 1h --by="+by, "")
		d.awaitAlert(`HearsayClockWrong`, `name="eu-west-1"`)
		d.follow("A clock is wrong", heal)
		d.finish("a clock that is off by "+by, "HearsayClockWrong", late)
	}

	killAll(t, sa)
	d.awaitAlert(`HearsayNodeDown`, `peer="sa-east-1"`)
	d.follow("A node is down")
	d.follow("Start it again", func() { sa.launch(t) })
	d.finish("a dead node", "HearsayNodeDown", late)

	loseDisks(t, sa)
	d.awaitAlert(`HearsayNodeDown`, `peer="sa-east-1"`)
	d.follow("Replace it", func() { sa.launch(t) })
	d.finish("a dead node without its disk", "HearsayNodeDown", late)

	loseDisks(t, eu, sa)
	d.awaitAlert(`HearsayMajorityLost`, "")
	d.follow("The majority is lost", func() { launchAll(t, eu, sa) })
	d.finish("a lost majority", "HearsayMajorityLost", "HearsayNodeDown", late)
}

// A drill is a cluster of three nodes with a Prometheus and an operator's shell.
type drill struct {
	t          *testing.T
	nodes      []*nodeProcess
	prometheus *prometheus
	sh         docShell
	keys       []string // one for each finished stage
}

func startDrill(t *testing.T) *drill {
	t.Helper()
	d := &drill{t: t, nodes: newProcesses(t, "us-east-1", "eu-west-1", "sa-east-1"), sh: newDocShell(t)}
	var targets []string
	for _, proc := range d.nodes {
		proc.flags = append(proc.flags, "--chaos", "--disk-reserve", "1")
		targets = append(targets, strings.TrimPrefix(proc.Monitor, "http://"))
	}
	d.sh.env = []string{"HEARSAY_ADMIN=" + adminsOf(d.nodes...)}
	initProcesses(t, d.nodes...)
	healthy := newProcesses(t, "eu-west-1")
	initProcesses(t, healthy...)

	inMinutes := regexp.MustCompile(`(for: |\[)\d+m\b`)
	rules := inMinutes.ReplaceAllStringFunc(readText(t, monitoringDir+"alerts.yaml"), func(match string) string {
		i := strings.IndexAny(match, " [") + 1
		duration, err := time.ParseDuration(match[i:])
		if err != nil {
			t.Fatal(err)
		}
		return match[:i] + (duration / drillSpeedup).String()
	})
	config := fmt.Sprintf(`
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: hearsay
    static_configs:
      - targets: ["%s"]
      - targets: ["%s"]
        labels: {namespace: staging, service: hearsay, pod: eu-west-1, endpoint: monitor}
`, strings.Join(targets, `", "`), strings.TrimPrefix(healthy[0].Monitor, "http://"))
	d.prometheus = startPrometheus(t, t.TempDir(), config, rules)
	return d
}

// awaitAlert waits until an alert fires that matches the given label selectors.
func (d *drill) awaitAlert(name, labels string) {
	d.t.Helper()
	const firing = `ALERTS{alertname=%q, alertstate="firing", hearsay_cluster="shop", namespace="", %s}`
	d.prometheus.await(d.t, fmt.Sprintf(firing, name, labels))
}

var runbookBlock = regexp.MustCompile("(?s)\n```(console|sh)\n(.*?)```")

// follow carries out the runbook from a heading to the next one. It runs the console blocks as
// TestDocumentedCommands does. An sh block operates the machine, so follow calls the next of
// repairs in its place.
func (d *drill) follow(heading string, repairs ...func()) {
	d.t.Helper()
	_, entry, _ := strings.Cut(readText(d.t, "../../../../docs/runbook.md"), "## "+heading+"\n")
	entry, _, _ = strings.Cut(entry, "\n##")
	blocks := runbookBlock.FindAllStringSubmatch(entry, -1)
	if machine := strings.Count(entry, "```sh\n"); len(blocks) == 0 || machine != len(repairs) {
		d.t.Fatalf("the entry %q has %d blocks, and %d of them for the machine; want %d for the machine",
			heading, len(blocks), machine, len(repairs))
	}
	for _, block := range blocks {
		if language, body := block[1], block[2]; language == "console" {
			d.sh.runBlock(d.t, body)
			continue
		}
		repairs[0]()
		repairs = repairs[1:]
	}
}

// finish ends a stage of the drill. It checks that the cluster is healthy and has lost no data, and
// that only the allowed alerts have fired during the stage.
func (d *drill) finish(stage string, allowed ...string) {
	d.t.Helper()
	p := d.prometheus
	p.await(d.t, `count(hearsay_writable == 1 and hearsay_unreachable_members == 0 and hearsay_members{namespace=""} == 3) == 3
		unless on () ALERTS{alertstate="firing"}`)
	key := fmt.Sprint("stage-", len(d.keys))
	d.keys = append(d.keys, key)
	d.nodes[1].put(d.t, key, stage)
	for _, proc := range d.nodes {
		for _, key := range d.keys {
			proc.awaitGet(d.t, key)
		}
	}
	var fired []string
	for _, alert := range p.history(d.t, `count by (alertname, namespace) (ALERTS{alertstate="firing"})`) {
		fired = append(fired, alert.Metric["alertname"])
		if !slices.Contains(allowed, alert.Metric["alertname"]) || alert.Metric["namespace"] != "" {
			d.t.Errorf("%s has fired %v, want only %v for the faulty cluster", stage, alert.Metric, allowed)
		}
	}
	p.checkRules(d.t)
	d.t.Logf("%s: fired %v, and was healthy after %v", stage, fired, time.Since(p.since).Round(time.Second))
	p.since = time.Now()
}
