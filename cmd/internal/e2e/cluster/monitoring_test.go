package cluster

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/testsupport/testenv"
)

const monitoringDir = "../../../../deploy/monitoring/"

func TestAlertRules(t *testing.T) {
	testenv.LongOnly(t, "needs promtool")
	t.Parallel()
	for _, args := range [][]string{{"check", "config", "prometheus-compose.yaml"}, {"test", "rules", "alerts_test.yaml"}} {
		cmd := exec.CommandContext(t.Context(), "promtool", args...)
		cmd.Dir = monitoringDir
		if output, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, output)
		}
	}
}

// TestMonitoring lets a real Prometheus scrape two secured nodes with the configuration that we
// ship. The nodes serve requests, and then one of them crashes, so that they export every metric.
func TestMonitoring(t *testing.T) {
	testenv.LongOnly(t, "needs Prometheus, bash and curl")
	t.Parallel()
	sh := newDocShell(t)
	sh.env = []string{"HEARSAY_TLS_CA_FILE=ca.crt", "HEARSAY_ADMIN=" + sh.host + ":8703," + sh.host + ":8713"}
	sh.run(t, "hearsay certs ca --dir . && hearsay certs key --dir . && hearsay certs node node --dir . --host 127.0.0.1", "")
	sh.run(t, "hearsay token create ops --scope admin,read,write > ops.token", "")
	sh.run(t, "hearsay token create prometheus --scope metrics > metrics.token", "")
	for i, region := range []string{"us-east", "eu-west"} {
		sh.run(t, fmt.Sprintf(`hearsay node --chaos --cluster shop --region %s --name %[1]s-1 --data %[1]s --disk-reserve 1 \
			--tls-cert-file node.crt --tls-key-file node.key --cluster-key-file cluster.key --tokens-file tokens.json \
			--join 127.0.0.1:8702,127.0.0.1:8712 \
			--api 127.0.0.1:87%[2]d1 --peer 127.0.0.1:87%[2]d2 --admin 127.0.0.1:87%[2]d3 --monitor 127.0.0.1:87%[2]d4 &`, region, i), "")
	}
	sh.env = append(sh.env, "HEARSAY_TOKEN_FILE=ops.token")
	sh.run(t, "hearsay cluster init --wait 1m && hearsay cluster ready --wait 1m && hearsay kv namespace create notes", "")
	sh.run(t, "hearsay bench --namespace notes --rate 20 --puts 0.5 --for 10m &", "")

	// The second target has the labels that a ServiceMonitor would add.
	config := replaceOnce(t, readText(t, monitoringDir+"prometheus.yaml"), `targets: .*`, fmt.Sprintf(`targets: ["%s:8704"]
      - {targets: ["%[1]s:8714"], labels: {namespace: prod, service: hearsay, pod: eu-west-1, endpoint: monitor}}`, sh.host))
	p := startPrometheus(t, sh.dir, config, readText(t, monitoringDir+"alerts.yaml"))
	p.await(t, "count(hearsay_peer_behind_writes and on (instance) hearsay_stable_timestamp_age_seconds) == 2")
	p.await(t, "rate(hearsay_write_visibility_seconds_count[1m]) > 0")
	for _, port := range []string{"8704", "8714"} {
		sh.run(t, `set -o pipefail; curl --fail --cacert ca.crt --header "Authorization: Bearer $(cat metrics.token)" `+
			`https://127.0.0.1:`+port+`/metrics | promtool check metrics`, "")
	}
	sh.run(t, "hearsay chaos proc.crash eu-west-1 --for 10m", "")
	p.await(t, `hearsay_faults_active{fault="proc.crash"}
		and on () ALERTS{alertname="HearsayNodeDown", hearsay_cluster="shop", peer="eu-west-1"}`)

	p.checkRules(t)
	checkDashboard(t, p)
	checkMetricList(t, p)
}

// checkDashboard checks that each query of the dashboard has returned data at some time.
func checkDashboard(t *testing.T, p *prometheus) {
	t.Helper()
	var dashboard struct {
		Templating struct {
			List []struct{ Name, Type, Query string }
		}
		Panels []struct {
			Title, Type string
			Targets     []struct{ Expr, LegendFormat string }
		}
	}
	if err := json.Unmarshal([]byte(readText(t, monitoringDir+"grafana/hearsay.json")), &dashboard); err != nil {
		t.Fatal(err)
	}
	expand := strings.NewReplacer("$cluster", "shop", "$job", ".*", "$namespace", ".*", "$__rate_interval", "1m").Replace
	labelValues := regexp.MustCompile(`^label_values\((.*), (\w+)\)$`)
	legendLabel := regexp.MustCompile(`{{(\w+)}}`)
	for _, v := range dashboard.Templating.List {
		if v.Type != "query" {
			continue
		}
		query := labelValues.FindStringSubmatch(expand(v.Query))
		if query == nil {
			t.Errorf("the variable %s does not use label_values: %s", v.Name, v.Query)
			continue
		}
		selector, label := query[1], query[2]
		if !slices.ContainsFunc(p.history(t, selector), func(s series) bool { return s.Metric[label] != "" }) {
			t.Errorf("the variable %s has no values: %s", v.Name, v.Query)
		}
	}
	for _, panel := range dashboard.Panels {
		if len(panel.Targets) == 0 && panel.Type != "row" {
			t.Errorf("the panel %q has no query", panel.Title)
		}
		for _, target := range panel.Targets {
			found := p.history(t, "("+expand(target.Expr)+") > -Inf") // the comparison drops NaN
			if len(found) == 0 {
				t.Errorf("the panel %q has no data: %s", panel.Title, target.Expr)
				continue
			}
			for _, match := range legendLabel.FindAllStringSubmatch(target.LegendFormat, -1) {
				if label := match[1]; found[0].Metric[label] == "" {
					t.Errorf("the legend of the panel %q uses the label %s, which %v lacks", panel.Title, label, found[0].Metric)
				}
			}
		}
	}
}

// checkMetricList compares the metrics and labels in docs/monitoring.md with those that the nodes
// have exported.
func checkMetricList(t *testing.T, p *prometheus) {
	t.Helper()
	exported := make(map[string]string)
	// These labels come from Prometheus, from a ServiceMonitor, or from the format of a histogram.
	undocumented := []string{"__name__", "le", "job", "instance", "namespace", "service", "pod", "endpoint"}
	histogram := regexp.MustCompile(`_seconds_(bucket|count|sum)$`)
	for _, s := range p.history(t, `{__name__=~"hearsay_.*"}`) {
		var labels []string
		for _, label := range slices.Sorted(maps.Keys(s.Metric)) {
			if !slices.Contains(undocumented, label) {
				labels = append(labels, "`"+label+"`")
			}
		}
		exported[histogram.ReplaceAllString(s.Metric["__name__"], "_seconds")] = strings.Join(labels, ", ")
	}

	tableRow := regexp.MustCompile("(?m)^\\| `(hearsay_\\w+)` \\|([^|]*)\\|")
	for _, row := range tableRow.FindAllStringSubmatch(readText(t, "../../../../docs/monitoring.md"), -1) {
		name, documented := row[1], strings.TrimSpace(row[2])
		switch labels, ok := exported[name]; {
		case !ok:
			t.Errorf("docs/monitoring.md lists %s, which no node has exported", name)
		case labels != documented:
			t.Errorf("docs/monitoring.md gives %s the labels %q, want %q", name, documented, labels)
		}
		delete(exported, name)
	}
	for name, labels := range exported {
		t.Errorf("docs/monitoring.md lacks a row that begins with | `%s` | %s |", name, labels)
	}
}

// A prometheus is a running Prometheus server.
type prometheus struct {
	url   string
	since time.Time // the start of the period that history covers
}

// A series is a result of a query, without its values.
type series struct{ Metric map[string]string }

// startPrometheus runs Prometheus in dir until the test ends, with rules as its alerts.yaml. It
// scrapes and evaluates every second.
func startPrometheus(t *testing.T, dir, config, rules string) *prometheus {
	t.Helper()
	config = regexp.MustCompile(`_interval: \w+`).ReplaceAllString(config, "_interval: 1s")
	for name, text := range map[string]string{"prometheus.yaml": config, "alerts.yaml": rules} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	addr := harness.ReservedAddr(t)
	var log bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "prometheus", "--config.file=prometheus.yaml", "--storage.tsdb.path=tsdb",
		"--web.listen-address="+addr)
	cmd.Dir = dir
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v; 'make test-programs' installs it", err)
	}
	t.Cleanup(func() {
		_ = cmd.Wait() // the end of the test kills it
		if t.Failed() {
			t.Logf("the log of Prometheus:\n%s", &log)
		}
	})
	p := &prometheus{url: "http://" + addr, since: time.Now()}
	if !harness.AwaitTrue(func() bool { return p.get("rules", nil, new(any)) == nil }) {
		t.Fatal("Prometheus does not start")
	}
	return p
}

// get calls the HTTP API, and decodes the field data of the response.
func (p *prometheus) get(path string, query url.Values, data any) error {
	resp, err := http.Get(p.url + "/api/v1/" + path + "?" + query.Encode())
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	result := struct {
		Error string
		Data  any
	}{Data: data}
	if err := json.NewDecoder(resp.Body).Decode(&result); err != nil || resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %v: %s %s", path, query, resp.Status, result.Error)
	}
	return nil
}

func (p *prometheus) query(t *testing.T, path string, query url.Values) []series {
	t.Helper()
	var data struct{ Result []series }
	if err := p.get(path, query, &data); err != nil {
		t.Fatal(err)
	}
	return data.Result
}

// history returns the series that expr has had at any time since p.since.
func (p *prometheus) history(t *testing.T, expr string) []series {
	t.Helper()
	return p.query(t, "query_range", url.Values{
		"query": {expr},
		"start": {p.since.Format(time.RFC3339Nano)},
		"end":   {time.Now().Add(time.Second).Format(time.RFC3339Nano)},
		"step":  {"500ms"},
	})
}

// await waits until expr has a result.
func (p *prometheus) await(t *testing.T, expr string) {
	t.Helper()
	now := func(expr string) []series { return p.query(t, "query", url.Values{"query": {expr}}) }
	tick := time.Tick(250 * time.Millisecond)
	deadline := time.After(harness.Patience)
	for len(now(expr)) == 0 {
		select {
		case <-tick:
		case <-deadline:
			t.Fatalf("no result for %s; the alerts and failed scrapes are %v", expr, now("ALERTS or up == 0"))
		}
	}
}

// checkRules fails the test if the last evaluation of a rule has failed, as a join with duplicates
// does.
func (p *prometheus) checkRules(t *testing.T) {
	t.Helper()
	var data struct {
		Groups []struct {
			Rules []struct{ Name, LastError string }
		}
	}
	if err := p.get("rules", nil, &data); err != nil || len(data.Groups) == 0 {
		t.Fatalf("Prometheus has no rules: %v", err)
	}
	for _, group := range data.Groups {
		for _, rule := range group.Rules {
			if rule.LastError != "" {
				t.Errorf("the rule %s fails: %s", rule.Name, rule.LastError)
			}
		}
	}
}

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// replaceOnce replaces the only match of pattern in text.
func replaceOnce(t *testing.T, text, pattern, replacement string) string {
	t.Helper()
	re := regexp.MustCompile(pattern)
	if n := len(re.FindAllString(text, -1)); n != 1 {
		t.Fatalf("%q matches %d times in %s", pattern, n, text)
	}
	return re.ReplaceAllLiteralString(text, replacement)
}
