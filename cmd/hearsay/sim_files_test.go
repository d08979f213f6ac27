package main

import (
	"os"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

func TestVariantMayHaveCommasAndQuotes(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "s.yaml", `scenario: v1
name: s
time: {formed: true, warmup: 1s, run: 1s}
vary: {x: ['plan "B"', "r=1, w=1"]}
topology: {regions: [fra]}
workload: {name: "${x}"}
`)
	for _, value := range []string{`plan "B"`, "r=1, w=1"} {
		if out := must(t, "sim", "run", "s.yaml", "--report", "none", "--variant", "x="+value); !strings.Contains(out, "s, x="+value) {
			t.Errorf("the variant %s gives\n%s", value, out)
		}
	}
}

func TestOversizedPlanGetsTheLimitOfPlans(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "plan.yaml", "plan: v1\nseed: 1\n#"+strings.Repeat(" ", scenario.MaxPlanBytes))
	if r := hearsay(t, "sim", "run", "plan.yaml"); !strings.Contains(r.stderr, "4 MiB") {
		t.Errorf("the error is %q, want the limit of 4 MiB", r.stderr)
	}
}

func TestVariantTakesOneValueForEachName(t *testing.T) {
	if r := hearsay(t, "sim", "run", "s.yaml", "--variant", "x=1", "--variant", "x=2"); !strings.Contains(r.stderr, `x already has the value "1"`) {
		t.Errorf("the error is %q, want one that names the first value", r.stderr)
	}
}

func TestParameterKeepsClearOfOtherColumns(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "s.yaml", `scenario: v1
name: s
time: {formed: true, warmup: 1s, run: 1s}
vary: {mean: [1, 2]}
topology: {regions: [fra]}
workload: {keys: "${mean}"}
assert: [{measure: availability}]
`)
	must(t, "sim", "run", "s.yaml", "--report", "out/s.html")
	summary, err := os.ReadFile("out/s-data/summary.csv")
	if err != nil || !strings.HasPrefix(string(summary), "vary_mean,metric,part,unit,seeds,mean,") {
		t.Errorf("summary.csv is %q, %v", summary, err)
	}
}
