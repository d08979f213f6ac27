package lint

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	goyaml "github.com/goccy/go-yaml"
)

// TestAlerts checks that each alert links to an entry of the runbook, that the runbook's table
// leads to the same entry, and that the alert has a test.
func TestAlerts(t *testing.T) {
	atRoot(t)
	const runbook = "docs/runbook.md"
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert       string
				Annotations struct{ Runbook string }
			}
		}
	}
	if err := goyaml.Unmarshal([]byte(readFile(t, "deploy/monitoring/alerts.yaml")), &file); err != nil {
		t.Fatal(err)
	}
	entries := anchors(t, runbook)
	text := readFile(t, runbook)
	tests := readFile(t, "deploy/monitoring/alerts_test.yaml")
	var alerts []string
	for _, group := range file.Groups {
		for _, rule := range group.Rules {
			if rule.Alert == "" {
				continue // a recording rule
			}
			alerts = append(alerts, rule.Alert)
			entry, ok := strings.CutPrefix(rule.Annotations.Runbook, runbook+"#")
			if !ok || !slices.Contains(entries, entry) {
				t.Errorf("%s has the runbook %q, want a heading of %s", rule.Alert, rule.Annotations.Runbook, runbook)
			}
			if !regexp.MustCompile("`" + rule.Alert + "`.*" + regexp.QuoteMeta("(#"+entry+") |")).MatchString(text) {
				t.Errorf("the table of %s does not lead from %s to #%s", runbook, rule.Alert, entry)
			}
			if !strings.Contains(tests, `alertname="`+rule.Alert+`"`) {
				t.Errorf("no test in alerts_test.yaml expects %s to fire", rule.Alert)
			}
		}
	}

	alertName := regexp.MustCompile("`(Hearsay[A-Z]\\w+)`")
	for _, name := range alertName.FindAllStringSubmatch(text+readFile(t, "docs/monitoring.md"), -1) {
		if !slices.Contains(alerts, name[1]) {
			t.Errorf("the documentation mentions the alert %s, which does not exist", name[1])
		}
	}
}

// TestMetricNames checks that the rules and the runbook use only metrics that docs/monitoring.md
// lists. TestMonitoring in cmd/internal/e2e/cluster compares that list with real nodes.
func TestMetricNames(t *testing.T) {
	atRoot(t)
	list := readFile(t, "docs/monitoring.md")
	metric := regexp.MustCompile(`\b(hearsay_\w+?)(?:_bucket|_count|_sum)?\b`)
	for _, file := range []string{"deploy/monitoring/alerts.yaml", "docs/runbook.md"} {
		for _, name := range metric.FindAllStringSubmatch(readFile(t, file), -1) {
			if name[1] != "hearsay_cluster" && !strings.Contains(list, "\n| `"+name[1]+"` |") { // hearsay_cluster is a label
				t.Errorf("%s uses %s, which docs/monitoring.md does not list", file, name[1])
			}
		}
	}
}
