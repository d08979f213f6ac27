package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/cmd/internal/live"
	"hearsay/node/testsupport/testenv"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

const liveScenario = `scenario: v1
name: live
time: {warmup: 1s, run: 7s}
topology: {regions: [{id: a, at: [50, 8], nodes: 2}, {id: b, at: [40, -74], nodes: 1}]}
workload: {sessions: 10, arrival: {rate: 50/s}, session: {bookmark: read-your-writes}}
faults:
  - {at: 1s, do: proc.crash, on: "node:a-1", restart_after: 2s}
  - {at: 2s, for: 2s, do: net.cut, on: "region:b"}
assert:
  - {always: contract}
  - {always: convergence}
  - {always: no_lost_acked_write}
  - {always: no_thin_air_reads}
  - {always: read_your_writes}
  - {sometimes: event.write_accepted}
  - {measure: propagation}
`

func TestChaosRun(t *testing.T) {
	testenv.LongOnly(t, "runs a scenario in real time")
	path := filepath.Join(t.TempDir(), "live.yaml")
	writeFile(t, path, liveScenario)
	t.Chdir(t.TempDir())
	must(t, "certs", "ca")
	cmd := process(t.Context(), t, "chaos", "run", path, "--output", "json", "--verbose")
	cmd.Env = append(cmd.Env, "HEARSAY_TLS_CA_FILE=certs/ca.crt", "HEARSAY_TOKENS_FILE=missing.json") // meant for another cluster
	var log strings.Builder
	cmd.Stderr = &log
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("chaos run: %v\n%s%s", err, out, log.String())
	}
	var r report.Run
	if err := json.NewDecoder(bytes.NewReader(out)).Decode(&r); err != nil { // the summary follows the run
		t.Fatalf("%v in %s", err, out)
	}
	if len(r.Verdicts) == 0 {
		t.Fatalf("the run has no verdicts: %s", out)
	}
	for _, v := range r.Verdicts {
		t.Logf("%s: %s", v.Text, v.Message)
		simulatorOnly := v.Text == "{always: contract}"
		if v.Unchecked != simulatorOnly {
			t.Errorf("%s: Unchecked = %t, want %t", v.Text, v.Unchecked, simulatorOnly)
		}
		if want := !simulatorOnly; v.Holds != want {
			t.Errorf("%s: Holds = %t, want %t", v.Text, v.Holds, want)
		}
	}
	checkLacks(t, string(out), "digest", `"events"`) // only the simulator has these fields
}

// On real nodes, gets take the place of a list, and they prove nothing about snapshots.
func TestCausalSnapshotIsNotCheckedOnRealNodes(t *testing.T) {
	const text = `scenario: v1
name: list
time: {warmup: 1s, run: 1s}
topology: {regions: [{id: a, at: [50, 8], nodes: 1}]}
script:
  model: causal
  steps:
    - {at: 10ms, who: Ann, node: a-1, do: put, key: question, value: Tea}
    - {after: 10ms, who: Ann, node: a-1, do: put, key: reply, value: Gladly}
    - {after: 10ms, who: Ben, node: a-1, do: list, key: q}
assert: [{always: causal_snapshot}]
`
	path := filepath.Join(t.TempDir(), "list.yaml")
	writeFile(t, path, text)
	r := hearsay(t, "chaos", "run", path, "--target", "dev", "--admin", startDev(t, 1, 1).URL())
	if r.code == exitOK || !strings.Contains(r.stdout, "only simulated ones can be checked") {
		t.Errorf("the run has exit code %d and prints\n%s%swant causal_snapshot not checked", r.code, r.stdout, r.stderr)
	}
}

func TestChaosRunOnDev(t *testing.T) {
	page := startDev(t, 2, 2).URL()
	path := filepath.Join(t.TempDir(), "live.yaml")
	writeFile(t, path, liveScenario)
	r := hearsay(t, "chaos", "run", path, "--target", "dev", "--admin", page)
	if r.code == exitOK || !strings.Contains(r.stderr, "needs exactly 2 regions of 2, 1 nodes") {
		t.Errorf("a spare node gives exit code %d and %q, want a refusal", r.code, r.stderr)
	}

	fitting := strings.Replace(liveScenario, "nodes: 1", "nodes: 2", 1) + "network: {loss: {p: 0.01%}}\n"
	writeFile(t, path, fitting)
	r = hearsay(t, "chaos", "run", path, "--target", "dev", "--admin", page)
	if r.code != exitOK {
		t.Errorf("the run has exit code %d and prints\n%s%s", r.code, r.stdout, r.stderr)
	}
	checkContains(t, r.stdout, "us-east plays a, eu-west plays b", "keeps its own network delays")
	if !strings.Contains(r.stderr, "outage on us-east-1") {
		t.Errorf("the progress is\n%swant the crash of the node that plays a-1", r.stderr)
	}

	r = hearsay(t, "chaos", "run", "../../sim/examples/one-bad-day.yaml", "--target", "dev", "--admin", page)
	if r.code == exitOK || !strings.Contains(r.stderr, "proc.pause") {
		t.Errorf("a pause has exit code %d and %q, want a refusal", r.code, r.stderr)
	}
}

// The foreign fault outlasts the first seed. The run must report that seed, leave the fault alone,
// and refuse to begin again.
func TestDisturbedRunIsNotChecked(t *testing.T) {
	t.Setenv("HEARSAY_ADMIN", startDev(t, 1, 3).URL())
	path := commandScenario(t, `seeds: {count: 2}
time: {warmup: 0s, run: 3s}
faults: [{at: 0s, for: 3s, do: net.delay, by: 1ms}]
assert: [{always: convergence}, {expect: propagation, le: 1ns}]`)
	args := []string{"chaos", "run", path, "--target", "dev", "--report", filepath.Join(t.TempDir(), "report.html")}
	done := make(chan result, 1)
	go func() { done <- hearsay(t, args...) }()
	if !harness.AwaitTrue(func() bool { return strings.Contains(must(t, "chaos", "list"), "net.delay") }) {
		t.Fatalf("the run has no fault: %+v", <-done)
	}
	must(t, "chaos", "isolate", "us-east-2", "--for", "1h")

	r := <-done
	r.checkCode(t, int(scenario.Coverage))
	checkContains(t, r.stdout, "Not checked: at ", "somebody added the fault net.isolate on us-east-2", "Report: ")
	if strings.ContainsAny(r.stdout, "✓✗") || strings.Contains(r.stdout, "Values from") {
		t.Errorf("the run presents results:\n%s", r.stdout)
	}
	for _, again := range [][]string{args, append(args, "--dry-run")} {
		if r := hearsay(t, again...); !r.exited(exitFailed, "already has faults (net.isolate on us-east-2 for 1h)") {
			t.Errorf("%q gives %+v, want a refusal", again, r)
		}
	}
}

func TestChangeToTheNamespaceDisturbsARun(t *testing.T) {
	testenv.LongOnly(t, "runs scenarios in real time")
	path := commandScenario(t, `time: {warmup: 0s, run: 3s}
workload: {sessions: 3, keys: 2}
faults: [{at: 0s, for: 3s, do: net.delay, by: 1ms}]
assert: [{always: no_lost_acked_write}, {always: no_thin_air_reads}]`)
	for change, want := range map[string]string{
		"kv key put greeting hello --namespace":   `somebody else wrote the key "greeting"`,
		"kv namespace delete --skip-confirmation": "somebody else deleted this run's namespace",
		"kv namespace profile --set adversarial":  "changed the profile of this run's namespace",
	} {
		t.Run(change, func(t *testing.T) {
			page := startDev(t, 1, 3).URL()
			t.Setenv("HEARSAY_ADMIN", page)
			t.Setenv("HEARSAY_API", page)
			done := make(chan result, 1)
			go func() { done <- hearsay(t, "chaos", "run", path, "--target", "dev", "--report", "none") }()
			if !harness.AwaitTrue(func() bool { return strings.Contains(must(t, "chaos", "list"), "net.delay") }) {
				t.Fatalf("the run has no fault: %+v", <-done)
			}
			title := regexp.MustCompile(`experiment-[\w-]+`).FindString(must(t, "kv", "namespace", "list"))
			must(t, append(strings.Fields(change), title)...)

			r := <-done
			r.checkCode(t, int(scenario.Coverage))
			checkContains(t, strings.Join(strings.Fields(r.stdout), " "), want)
			checkLacks(t, r.stdout, "violated", "planned faults")
		})
	}
}

// The namespace of a run has the scenario's profile, and stays only after a failure.
func TestNamespaceOfChaosRun(t *testing.T) {
	dev := startDev(t, 1, 3)
	t.Setenv("HEARSAY_API", dev.Endpoints().Regions[0].Nodes[0].API)
	must(t, "kv", "namespace", "profile", "--set", "adversarial")
	f, err := scenario.Parse([]byte(`scenario: v1
name: short
time: {warmup: 0s, run: 1s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}]}
workload: {sessions: 1, arrival: {rate: 5/s}}
assert: [{always: convergence}]
`))
	if err != nil {
		t.Fatal(err)
	}
	c, err := f.Case(nil, 1)
	if err != nil {
		t.Fatal(err)
	}
	cmd := &cobra.Command{}
	addAdmin(cmd, &credentials{}).hosts = []string{dev.URL()}
	target := &live.Target{Name: live.Dev}
	if err := completeTarget(cmd, target); err != nil {
		t.Fatal(err)
	}
	nodes, end, err := target.Open(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.RunOn(nodes, func(time.Duration) error { return nil }); err != nil {
		t.Fatal(err)
	}

	namespacesAfter := func(passed bool) (all namespaces) {
		if err := end(passed); err != nil {
			t.Fatal(err)
		}
		decode(t, must(t, "kv", "namespace", "list", "-o", "json"), &all)
		return all
	}
	kept := namespacesAfter(false)
	if len(kept) != 1 {
		t.Fatalf("a failed run leaves the namespaces %v, want one", kept)
	}
	if got := must(t, "kv", "namespace", "profile", kept[0].Title); got != "fast\n" {
		t.Errorf("the run had the profile %q, want fast", got)
	}
	if left := namespacesAfter(true); len(left) > 0 {
		t.Errorf("a passed run leaves the namespaces %v", left)
	}
}

func TestTargetMustListAllMembers(t *testing.T) {
	_, err := live.Connect(t.Context(), []live.Node{{Admin: startDev(t, 1, 3).Admin("us-east-1").URL}})
	if err == nil || !strings.Contains(err.Error(), "has 3 members") {
		t.Errorf("connecting to one of three nodes gives the error %v, want one that says that there are 3 members", err)
	}
}

func TestFaultsThatNodesCannotEmulateAreRefused(t *testing.T) {
	help := must(t, "chaos", "--help")
	for _, name := range []string{"net.reset", "net.clog", "net.half_open"} {
		if strings.Contains(help, name) {
			t.Errorf("the help offers %s", name)
		}
		path := commandScenario(t, "faults: [{for: 1s, on: us-east-1, do: "+name+"}]")
		for _, args := range [][]string{
			{"chaos", name, "us-east"},
			{"chaos", strings.TrimPrefix(name, "net."), "us-east"},
			{"chaos", "run", path, "--dry-run"},
		} {
			if r := hearsay(t, args...); r.code == exitOK || !strings.Contains(r.stderr, name+": only the simulator") {
				t.Errorf("%q gives exit code %d and %q, want a refusal", args, r.code, r.stderr)
			}
		}
		r := hearsay(t, "chaos", "run", path, "--dry-run", "--target", "dev", "--admin", "127.0.0.1:1", "--real-faults")
		canBeReal := name == "net.reset"
		if accepted := r.code == exitOK; accepted != canBeReal {
			t.Errorf("%s as a real fault gives exit code %d and %q, want it accepted: %t", name, r.code, r.stderr, canBeReal)
		}
	}
}

func TestChaosDryRun(t *testing.T) {
	testenv.LongOnly(t, "plans every shipped scenario")
	files, err := filepath.Glob("../../sim/examples/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	refused := map[string]string{}
	for _, file := range files {
		if out := hearsay(t, "chaos", "run", file, "--dry-run"); out.code != exitOK {
			refused[strings.TrimSuffix(filepath.Base(file), ".yaml")] = out.stderr
		}
	}
	if runnable := len(files) - len(refused); runnable < 20 {
		t.Errorf("real nodes can run %d scenarios, want at least 20", runnable)
	}
	for name, want := range map[string]string{
		"deleted-keys-come-back":     "store.gc_min_age is 2s",
		"false-suspicions":           "member.suspect",
		"packet-loss":                "TCP",
		"power-cut-before-sync":      "only a power cut does",
		"random-faults-on-200-nodes": "want at most 30",
	} {
		if got := refused[name]; !strings.Contains(got, want) {
			t.Errorf("%s is refused with %q, want %q", name, got, want)
		}
	}
	for _, name := range []string{"replace-every-node", "region-hears-but-cannot-speak"} {
		if reason := refused[name]; reason != "" {
			t.Errorf("%s is refused: %s", name, reason)
		}
	}
}

func TestDryRunRefusesWhatARunWould(t *testing.T) {
	for _, tt := range []struct {
		flags, want string
		code        int
	}{
		{"--variant foo=bar", "variant", exitUsage},
		{"--target nonsense", "--target is", exitUsage},
		{"--target dev --admin " + startDev(t, 1, 1).URL(), "one process", exitFailed},
	} {
		r := hearsay(t, strings.Fields("chaos run ../../sim/examples/one-bad-day.yaml --dry-run "+tt.flags)...)
		if !r.exited(tt.code, tt.want) {
			t.Errorf("%s: exit code %d, %s; want %d with %q", tt.flags, r.code, r.stderr, tt.code, tt.want)
		}
	}
}

// Each seed of the shipped scenario draws other faults, and real nodes can run them.
func TestRandomFaults(t *testing.T) {
	const path = "../../sim/examples/random-faults.yaml"
	one := must(t, "chaos", "run", path, "--seed", "5", "--dry-run")
	other := must(t, "chaos", "run", path, "--seed", "7", "--dry-run")
	if one == other {
		t.Errorf("two seeds have the same faults:\n%s", one)
	}
	for line := range strings.Lines(one) {
		if strings.HasPrefix(line, "-") { // times count from the end of the warmup
			t.Errorf("a fault begins in the warmup: %s", line)
		}
	}
	for seed := range 10 { // each seed leaves out some kinds of fault
		must(t, "chaos", "run", path, "--seed", fmt.Sprint(seed), "--dry-run")
	}
}

func TestTargetFileNamesTheNodeThatIsDown(t *testing.T) {
	down := filepath.Join(t.TempDir(), "down.yaml")
	writeFile(t, down, "nodes: [{api: 'http://127.0.0.1:1', admin: 'http://127.0.0.1:1'}]")
	r := hearsay(t, "chaos", "run", "../../sim/examples/random-faults.yaml", "--target", down)
	checkContains(t, r.stderr, "127.0.0.1:1")
}

func TestDryRunJoinsDirections(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cuts.yaml")
	text := `scenario: v1
name: cuts
topology: {regions: [{id: fra, nodes: 2}, {id: nyc, nodes: 1}]}
faults:
  - {at: 1s, for: 1s, do: net.cut, link: "fra <-> nyc"}
  - {at: 3s, for: 1s, do: net.cut, link: "fra -> nyc"}
  - {at: 3s, for: 2s, do: net.cut, link: "nyc -> fra"}
`
	writeFile(t, path, text)
	want := `1s net.cut between (fra-1, fra-2) and nyc-1 for 1s
3s net.cut from fra-1, fra-2 to nyc-1 for 1s
3s net.cut from nyc-1 to fra-1, fra-2 for 2s`
	if out := must(t, "chaos", "run", path, "--dry-run"); !strings.HasPrefix(out, want) {
		t.Errorf("the dry run prints\n%s\nwant\n%s", out, want)
	}
}
