package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/experiment"
	"hearsay/node/testsupport/testenv"
	"hearsay/sim/scenario"
)

// reported is a scenario that fails, because clients change regions faster than their writes
// travel, and have no bookmark.
const reported = `scenario: v1
name: reported
doc: What does a page show?
seeds: {from: 1, count: 2}
time: {warmup: 4s, run: 4s}
vary: {rate: [100/s, 200/s]}
topology: {regions: [{id: a, at: [50, 8], nodes: 2}, {id: b, at: [40, -74], nodes: 2}]}
workload: {sessions: 5, arrival: {rate: "${rate}"}, keys: {count: 5}, roam: {every: 100ms}}
faults: [{at: 1s, do: proc.crash, on: "node:a-1", restart_after: 1s}]
assert: [{always: contract}, {always: read_your_writes}, {measure: latency, kind: get}]
`

func TestReportInBrowser(t *testing.T) {
	testenv.LongOnly(t, "needs Chromium")
	dir := t.TempDir()
	path := filepath.Join(dir, "reported.yaml")
	page := filepath.Join(dir, "out", "report.html")
	writeFile(t, path, reported)
	callAs(t, "bin/hearsay")
	if r := hearsay(t, "sim", "run", path, "--report", page); r.code != int(scenario.Safety) {
		t.Fatalf("exit code %d, want %d: %s%s", r.code, scenario.Safety, r.stdout, r.stderr)
	}
	b := startBrowser(t)
	b.open(t, "file://"+page)

	// Each part continues on the page as the previous one has left it.
	t.Run("summary", func(t *testing.T) { testReportSummary(t, b) })
	t.Run("failure", func(t *testing.T) { testReportFailure(t, b) })
	t.Run("plots", func(t *testing.T) { testReportPlots(t, b, filepath.Join(dir, "out", "report-data")) })
	t.Run("selected run", func(t *testing.T) { testReportSelectedRun(t, b) })
	t.Run("charts of another run", func(t *testing.T) { testReportCharts(t, b) })
	t.Run("phone", func(t *testing.T) { testReportOnPhone(t, b) })
	if len(b.complaints) > 0 {
		t.Errorf("the console shows %q, want nothing", b.complaints)
	}
}

func testReportSummary(t *testing.T, b *browser) {
	b.await(t, "summary", "✕ Failed in 4 of 4 runs: an assertion needs more than hearsay guarantees")
	b.await(t, "summary", "set workload: {session: {bookmark: read-your-writes}}")
	if shown := b.eval(t, `String(document.querySelectorAll("#run, #timeline").length)`); shown != "0" {
		t.Errorf("the report shows %s sections about a single run, want them folded away", shown)
	}
	b.eval(t, `document.querySelector("#single-runs summary").click()`)
	b.await(t, "refusals", "the node is down")
	b.await(t, "summary", "Clients see their own writes, or newer onesalways: read_your_writesviolated in ")
	b.await(t, "run", "Selected run: seed 1, rate = 100/s")
}

func testReportFailure(t *testing.T, b *browser) {
	b.await(t, "failure", "but the session had")
	b.await(t, "failure", "When did it become unavoidable?")
	const missingParts = `["write > path", "request", "tick"].filter((c) => !document.querySelector("#failure .diagram ." + c)).join()`
	if missing := b.eval(t, missingParts); missing != "" {
		t.Errorf("the diagram lacks: %s", missing)
	}
	replay := strings.Fields(b.eval(t, `document.querySelector("#failure .copy code").textContent`))
	if replay[0] != "bin/hearsay" {
		t.Errorf("the replay is %q, want it to begin with bin/hearsay", replay)
	}
	r := hearsay(t, replay[1:]...)
	r.checkCode(t, int(scenario.Safety))
	checkContains(t, r.stdout, "✗ Clients see their own writes")
}

// testReportPlots checks that the plots can be drawn, and that their downloads equal the files in
// dataDir.
func testReportPlots(t *testing.T, b *browser, dataDir string) {
	b.await(t, "results", "rate = 200/sRead latency, p99")
	if plot := b.eval(t, `document.querySelector("#results img").decode().then(() => "drawn", String)`); plot != "drawn" {
		t.Errorf("the plot cannot be drawn: %s", plot)
	}
	for _, extension := range []string{".svg", ".csv"} {
		name := "plot-read-latency-p99" + extension
		offered := b.eval(t, `decodeURIComponent(document.querySelector('#results a[download="`+name+`"]').href.split(",")[1])`)
		if offered != readFile(t, filepath.Join(dataDir, name)) {
			t.Errorf("the download of %s differs from the file: %s", name, offered)
		}
	}
}

func testReportSelectedRun(t *testing.T, b *browser) {
	b.await(t, "timeline", "proc.crash on a-1")
	b.await(t, "key-history", "a-1")
	b.await(t, "key-history", "violates “read your writes”")

	// The command under the verdict repeats the shown run only.
	shown := strings.Fields(b.eval(t, `document.querySelector("#run .copy code").textContent`))
	r := hearsay(t, shown[1:]...)
	if runs := strings.Count(r.stdout, "digest"); runs != 1 {
		t.Errorf("%q makes %d runs, want 1:\n%s", shown, runs, r.stdout)
	}
	checkContains(t, r.stdout, "reported, rate=100/s")
	checkContains(t, r.stderr, strings.Join(shown, " "))
}

// testReportCharts selects another run, and checks that every chart has a table and works with the
// keyboard.
func testReportCharts(t *testing.T, b *browser) {
	b.eval(t, `document.querySelectorAll("#run .runs button")[3].click()`)
	b.await(t, "run", "seed 2, rate = 200/s")
	b.eval(t, `document.querySelectorAll("details").forEach((d) => { d.open = true; })`)
	b.await(t, "curves", "Time until a write is on every node, p99.9")
	const drawCurve = `document.querySelector('#curves img[alt*="on every node"]').decode().then(() => "drawn", String)`
	if plot := b.eval(t, drawCurve); plot != "drawn" {
		t.Errorf("the curve cannot be drawn: %s", plot)
	}
	b.await(t, "key-history", "Copy as CSV")
	const chartsWithoutTable = `[...document.querySelectorAll("#single-runs figure")]
		.filter((f) => !f.closest("section").querySelector("details table"))
		.map((f) => f.closest("section").id)
		.join()`
	if charts := b.eval(t, chartsWithoutTable); charts != "" {
		t.Errorf("%s: a chart without a table", charts)
	}

	b.eval(t, `const chart = document.querySelector("#timeline svg");
		chart.focus();
		chart.dispatchEvent(new KeyboardEvent("keydown", { key: "ArrowRight" }))`)
	b.await(t, "timeline", "writes p50 / p99") // the tooltip
}

func testReportOnPhone(t *testing.T, b *browser) {
	phone := map[string]any{"width": 390, "height": 800, "deviceScaleFactor": 1, "mobile": true}
	b.call(t, "Emulation.setDeviceMetricsOverride", phone, nil)
	if wide := b.eval(t, `String(document.documentElement.scrollWidth)`); wide != "390" {
		t.Errorf("on a phone the page is %s pixels wide, want 390", wide)
	}
	b.eval(t, `document.querySelector("#run .runs button").click()`)
	const firstNote = `document.querySelector("#failure .notes").checkVisibility()
		? document.querySelector("#failure .notes li").textContent
		: "hidden"`
	if notes := b.eval(t, firstNote); !strings.Contains(notes, " writes key-") {
		t.Errorf("on a phone the notes below the diagram begin with %q, want the write", notes)
	}
}

// The report of a sweep is short, and its details leave out what the runs cannot show.
func TestSweepReportInBrowser(t *testing.T) {
	testenv.LongOnly(t, "needs Chromium")
	dir := t.TempDir()
	path := filepath.Join(dir, "sweep.yaml")
	page := filepath.Join(dir, "sweep.html")
	const text = `scenario: v1
name: sweep
vary: {rate: [10/s, 20/s, 40/s, 80/s], bytes: [20, 200, 2000, 20000]}
time: {formed: true, warmup: 500ms, run: 1s}
topology: {regions: [{id: fra, nodes: 7}, {id: nyc, nodes: 7}]}
workload: {weights: {fra: 1}, arrival: {rate: "${rate}"}, values: {bytes: "${bytes}"}, mix: {put: 100%}}
faults: [{at: 200ms, for: 100ms, do: net.delay, by: 10ms}]
assert: [{measure: availability}, {measure: latency}, {measure: propagation}, {measure: conflicts}, {measure: bytes_per_write},
  {measure: messages_per_write}, {measure: wan_bytes_per_write}, {measure: bytes_per_second, every: 100ms}]
`
	writeFile(t, path, text)
	if r := hearsay(t, "sim", "run", path, "--report", page); r.code != exitOK {
		t.Fatalf("exit code %d: %s%s", r.code, r.stdout, r.stderr)
	}
	b := startBrowser(t)
	b.open(t, "file://"+page)
	laptop := map[string]any{"width": 1280, "height": 720, "deviceScaleFactor": 1, "mobile": false}
	b.call(t, "Emulation.setDeviceMetricsOverride", laptop, nil)
	b.await(t, "results", "more plots")
	const maps = `document.querySelector("#spread").offsetHeight`
	for _, part := range []struct {
		name, pixels string
		screens      int
	}{
		{name: "the card with twelve maps", pixels: maps, screens: 2},
		{name: "the rest of the report", pixels: `document.documentElement.scrollHeight - ` + maps, screens: 3},
	} {
		screens := `Promise.all([...document.images].map((i) => i.decode())).then(() => (` + part.pixels + `) / 720)`
		if got := b.eval(t, screens+fmt.Sprintf(`.then((n) => n <= %d ? "" : String(n))`, part.screens)); got != "" {
			t.Errorf("%s is %s screens long, want at most %d", part.name, got, part.screens)
		}
	}

	b.eval(t, `document.querySelector("#single-runs summary").click()`)
	b.await(t, "properties", "not tested: no reads")
	b.await(t, "timeline", "fra: operations per second")
	if got := b.eval(t, `String(document.querySelectorAll("#timeline .region").length)`); got != "1" {
		t.Errorf("the timeline has %s regions, want only the one that got requests", got)
	}
}

// An assertion that examined nothing has no tick, and the report of real nodes has no fields of the
// simulator.
func TestUncheckedReportInBrowser(t *testing.T) {
	testenv.LongOnly(t, "needs Chromium")
	t.Chdir(t.TempDir())
	const text = `scenario: v1
name: unchecked
time: {warmup: 1s, run: 2s}
topology: {regions: [{id: a, at: [50, 8], nodes: 3}]}
assert: [{always: contract}, {always: convergence}, {always: causal, after: 1h}]
`
	writeFile(t, "unchecked.yaml", text)
	cmd := process(t.Context(), t, "chaos", "run", "unchecked.yaml", "--report", "report.html", "--output", "markdown", "--verbose")
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != int(scenario.Coverage) {
		t.Fatalf("chaos run: %v, want exit code %d\n%s", err, scenario.Coverage, out)
	}
	checkContains(t, string(out), "not checked {always: contract}")
	checkLacks(t, string(out), "digest", "Messages per")

	page, err := filepath.Abs("report.html")
	if err != nil {
		t.Fatal(err)
	}
	b := startBrowser(t)
	b.open(t, "file://"+page)
	b.await(t, "summary", "? Not checked")
	b.await(t, "summary", "?All of hearsay's guarantees hold where they applyalways: contractnot checked: only the simulator can check this")
	b.await(t, "summary", "✓All nodes are equal at the end")
	b.await(t, "summary", "not checked: the assertion selects no operation")
	b.await(t, "brand", "hearsay chaos")
	b.eval(t, `document.querySelector("#single-runs summary").click()`)
	b.await(t, "run", "took")
	shown := b.eval(t, `[document.title, ...[...document.querySelectorAll("#run dt, h2, footer")].map((e) => e.textContent)].join("\n")`)
	checkLacks(t, shown, "hearsay sim", "simulated", "events", "digest", "Traffic", "virtual")
	if len(b.complaints) > 0 {
		t.Errorf("the console shows %q, want nothing", b.complaints)
	}
}

func TestReportWithoutPlotsOpensWithItsAnswer(t *testing.T) {
	testenv.LongOnly(t, "needs Chromium")
	dir := t.TempDir()
	path := filepath.Join(dir, "plain.yaml")
	page := filepath.Join(dir, "plain.html")
	writeFile(t, path, "scenario: v1\nname: plain\ntime: {run: 2s}\ntopology: {regions: [fra, nyc]}\nassert: [{measure: stale_reads}]")
	must(t, "sim", "run", path, "--report", page)
	b := startBrowser(t)
	b.open(t, "file://"+page)
	b.await(t, "overview", "Timeline of seed 1")
	if first := b.eval(t, `document.querySelector("main section").id`); first != "results" {
		t.Errorf("the report opens with %q, want the results", first)
	}
	checkContains(t, b.eval(t, `document.querySelector("main").textContent`), "Defaults in use: 1200 sessions")
}

func TestPipeGetsFewLinesOfProgress(t *testing.T) {
	var out strings.Builder
	d := &runDisplay{cmd: &cobra.Command{}}
	d.cmd.SetErr(&out)
	for second := range 20 {
		var activity []string
		if second >= 3 {
			activity = []string{"cut"}
		}
		d.printActivity(time.Unix(int64(second), 0), strconv.Itoa(second), activity)
	}
	if want := "0\n3; cut\n13; cut\n"; out.String() != want {
		t.Errorf("the progress is %q, want %q", out.String(), want)
	}
}

// A report overwrites only reports.
func TestReportKeepsOthersFiles(t *testing.T) {
	out := t.TempDir()
	dir := filepath.Join(out, "report-data")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	page := filepath.Join(out, "report.html")
	args := []string{"sim", "run", "--seed", "3", "--nodes", "3", "--for", "2s", "--disk", "pebble", "--report", page}
	for name, mine := range map[string]string{
		experiment.ResultFile:  `{"mine": 1}`,
		experiment.PlanFile:    "mine: 1",
		experiment.SummaryFile: "mine,1",
		"plot-latency.svg":     "<svg/>",
		"../report.html":       "<!doctype html><title>mine</title>",
	} {
		path := filepath.Join(dir, name)
		writeFile(t, path, mine)
		if r := hearsay(t, args...); !r.exited(exitUsage, "not from a report") {
			t.Errorf("over another %s: exit code %d, %s; want %d", name, r.code, r.stderr, exitUsage)
		}
		if text, err := os.ReadFile(path); err != nil || string(text) != mine {
			t.Errorf("the other %s is now %q, %v", name, text, err)
		}
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // the second report overwrites the first
		checkContains(t, must(t, args...), "Passed")
	}

	// Another report in the same directory does not change its data.
	must(t, "sim", "run", "--seed", "4", "--nodes", "3", "--for", "2s", "--report", filepath.Join(out, "other.html"))

	// The plan of the first report repeats the run on the same kind of disks.
	plan := filepath.Join(dir, experiment.PlanFile)
	replay := hearsay(t, "sim", "run", plan)
	replay.checkCode(t, exitOK)
	checkLacks(t, replay.stderr, "has changed")
	checkContains(t, readFile(t, filepath.Join(dir, experiment.ResultFile)), "pebble")
	checkContains(t, readFile(t, plan), "pebble")

	writeFile(t, plan, strings.Replace(readFile(t, plan), "disk: pebble", "disk: floppy", 1))
	if r := hearsay(t, "sim", "run", plan); !r.exited(int(scenario.InvalidScenario), "floppy, must be memory or pebble") {
		t.Errorf("replay on a floppy: exit code %d, %s; want %d", r.code, r.stderr, scenario.InvalidScenario)
	}
}
