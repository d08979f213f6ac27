package main

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"hearsay/sim/scenario"
)

const (
	passingScenario = "scenario: v1\nname: s\ntime: {formed: true, warmup: 1s, run: 1s}\ntopology: {regions: [fra]}\n"
	failingScenario = passingScenario + "assert: [{expect: latency, le: 1ns}]\n"
)

func TestRunWithoutItsReportFails(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("HEARSAY_REPORT", "")
	writeFile(t, "pass.yaml", passingScenario)
	writeFile(t, "fail.yaml", failingScenario)
	writeFile(t, "shard.txt", must(t, "sim", "run", "pass.yaml", "--shard=0/1"))
	must(t, "sim", "run", "pass.yaml", "--report=first.html")
	writeFile(t, "out", "a file in place of the directory")

	// A directory with content can be neither removed nor replaced.
	if err := os.MkdirAll("blocked-data/summary.csv/mine", 0o700); err != nil {
		t.Fatal(err)
	}
	writeFile(t, "blocked-data/result.json", readFile(t, "first-data/result.json"))

	for line, want := range map[string]int{
		"sim run pass.yaml":                                exitFailed,
		"sim run pass.yaml --report=blocked.html":          exitFailed,
		"sim run first-data/plan.yaml":                     exitFailed,
		"sim run --nodes=3 --for=5s --report=blocked.html": exitFailed,
		"sim merge shard.txt":                              exitFailed,
		"sim run fail.yaml":                                int(scenario.Expectation),
		"sim run fail.yaml --report=blocked.html":          int(scenario.Expectation),
	} {
		if r := hearsay(t, strings.Fields(line)...); !r.exited(want, "could not write the report") || r.stdout == "" {
			t.Errorf("%s gives %+v, want a summary, the reason and the exit code %d", line, r, want)
		}
	}
	must(t, "sim", "run", "pass.yaml", "--report=none")
}

func TestFailedRunKeepsItsCodeWithoutOutput(t *testing.T) {
	t.Chdir(t.TempDir())
	for text, want := range map[string]int{passingScenario: exitFailed, failingScenario: int(scenario.Expectation)} {
		writeFile(t, "s.yaml", text)
		var stderr bytes.Buffer
		if code := run(t.Context(), []string{"sim", "run", "s.yaml", "--report=none"}, nil, fullDisk{}, &stderr); code != want {
			t.Errorf("the exit code is %d, want %d: %s", code, want, &stderr)
		}
	}
}

func TestFlagThatWouldBeIgnoredIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "s.yaml", passingScenario)
	writeFile(t, "search.txt", must(t, "sim", "explore", "s.yaml", "--seeds=1", "--shard=0/1"))
	must(t, "sim", "run", "s.yaml", "--report=s.html")
	for line, want := range map[string]string{
		"sim merge search.txt --report=r.html":                "omit --report",
		"sim run s-data/plan.yaml --until=1s --report=r.html": "omit --report",
		"chaos run s-data/plan.yaml --seed=2 --dry-run":       "--seed cannot be used with a PLAN",
	} {
		if r := hearsay(t, strings.Fields(line)...); !r.exited(exitUsage, want) {
			t.Errorf("%s gives %+v, want a usage error with %q", line, r, want)
		}
	}
}
