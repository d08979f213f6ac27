package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/sim/lesson"
	"hearsay/sim/scenario"
)

// These tests check the promises of docs/scenarios.md about files from other people.

// staleScenario fails, so that its report includes a saved failure.
const staleScenario = `scenario: v1
name: stale
time: {run: 1s}
topology: {regions: [us-east, ap-northeast]}
workload: {sessions: 4, arrival: {rate: 50/s}, keys: {count: 2}}
assert: [{always: linearizable}]
`

func TestRegionNameIsNeverAPath(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("TMPDIR", ".")
	files := map[string]string{
		"scenario.yaml": "scenario: v1\nname: a\ntopology:\n  regions: [{id: ../thesis, at: [39, -77]}]\n",
		"nowhere.yaml":  "scenario: v1\nname: a\ntopology:\n  regions: [../thesis]\n",
		"variable.yaml": "scenario: v1\nname: a\nvary: {id: [fra, ../thesis]}\ntopology:\n  regions: [\"${id}\"]\n",
		"plan.yaml": "plan: v1\nseed: 1\ntopology:\n  regions: [../thesis]\n  home: [0]\n" +
			"network: {paths: [[{least: 1ms}]]}\n",
		"lesson.yaml": strings.Replace(lesson.Template, "id: toronto", "id: ../thesis", 1),
	}
	for name, text := range files {
		writeFile(t, name, text)
	}
	for command, position := range map[string]string{
		"sim run scenario.yaml":            "scenario.yaml:4:18:",
		"chaos run scenario.yaml":          "scenario.yaml:4:18:",
		"chaos run nowhere.yaml":           "nowhere.yaml:4:13:",
		"chaos run variable.yaml":          "variable.yaml:5:13:",
		"chaos run plan.yaml":              "plan.yaml:4:12:",
		"sim lesson lesson.yaml":           "lesson.yaml:12:12:",
		"sim explore scenario.yaml":        "scenario.yaml:4:18:",
		"chaos run --dry-run nowhere.yaml": "nowhere.yaml:4:13:",
	} {
		r := hearsay(t, strings.Fields(command)...)
		if r.code == exitOK || !strings.Contains(r.stderr, position) || !strings.Contains(r.stderr, `invalid region name "../thesis"`) {
			t.Errorf("hearsay %s: exit code %d and %q, want a refusal of the name at %s", command, r.code, r.stderr, position)
		}
	}
	if entries, err := os.ReadDir("."); err != nil || len(entries) != len(files) {
		t.Errorf("the directory has %v (%v), want only the files of the test", entries, err)
	}
}

// Each free text of this scenario tries to leave the directory, to run a command, and to break the
// files that quote it. So does the name of its file.
func TestTextOfAFileStaysAmongTheResults(t *testing.T) {
	top := t.TempDir()
	dir := filepath.Join(top, "a", "b", "c", "d")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	t.Setenv("HEARSAY_REPORT", "")
	text := "/../../../escaped `touch ran` $(touch ran) '; touch ran # " + strings.Repeat("long", 100)
	const file = "...yaml" // without its extension, this is the parent directory
	writeFile(t, file, fmt.Sprintf(`# %[1]s
scenario: v1
name: %[1]q
doc: %[1]q
vary: {text: [%[1]q]}
time: {run: 1s}
topology: {regions: [{id: us-east, name: "${text}"}, ap-northeast]}
workload: {sessions: 4, arrival: {rate: 50/s}, keys: {count: 2}}
assert: [{always: linearizable}]
`, text))

	failed := int(scenario.Safety)
	hearsay(t, "sim", "run", file).checkCode(t, failed)
	hearsay(t, "sim", "explore", file, "--seeds=1").checkCode(t, failed)
	shard := must(t, "sim", "run", file, "--shard=0/1", "--variant", "text="+text)
	hearsayIn(t, shard, "sim", "merge").checkCode(t, failed)

	plans := 0
	for path := range filesBelow(t, top) {
		path = strings.TrimPrefix(strings.TrimPrefix(path, top+"/"), "a/b/c/d/")
		if path != file && !strings.HasPrefix(path, "out/") && !strings.HasPrefix(path, "failures/") {
			t.Errorf("%s is not among the results", path)
		}
		if strings.HasPrefix(path, "failures/") && filepath.Base(path) == "plan.yaml" {
			plans++
			hearsay(t, "sim", "run", path, "--report=none").checkCode(t, failed)
		}
	}
	if reports, _ := filepath.Glob("out/*.html"); len(reports) != 2 || plans != 1 {
		t.Errorf("got the reports %q and %d saved failures, want 2 and 1", reports, plans)
	}
}

// The test takes its list of paths from an honest run, so that it covers the files of future
// reports too.
func TestResultsFollowNoLink(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("HEARSAY_REPORT", "")
	writeFile(t, "stale.yaml", staleScenario)
	runBoth := func() (stderr string) {
		return hearsay(t, "sim", "run", "stale.yaml").stderr + hearsay(t, "sim", "explore", "stale.yaml", "--seeds=1").stderr
	}

	// The directories of the results may be links.
	for _, dir := range []string{"out", "failures"} {
		if err := os.Symlink(t.TempDir(), dir); err != nil {
			t.Fatal(err)
		}
	}
	checkLacks(t, runBoth(), "symbolic link")
	var files, dirs []string
	for _, pattern := range []string{"out/*", "out/*/*", "out/*/*/*", "failures/*", "failures/*/*", "failures/*/*/*"} {
		paths, _ := filepath.Glob(pattern) // the pattern is valid
		for _, path := range paths {
			if info, err := os.Stat(path); err == nil && info.IsDir() {
				dirs = append(dirs, path)
			} else {
				files = append(files, path)
			}
		}
	}
	if len(dirs) != 4 || len(files) < 10 {
		t.Fatalf("the results are %q and %q, want a report and two saved failures", dirs, files)
	}

	// Each link leads to a file that looks like the result, so that hearsay would replace it.
	const report = "out/stale.html"
	for name, link := range map[string]func(target, path string) error{"symbolic": os.Symlink, "hard": os.Link} {
		mine := t.TempDir()
		for i, path := range files {
			if path == report && name == "symbolic" {
				continue // see below
			}
			target := filepath.Join(mine, fmt.Sprint(i))
			writeFile(t, target, readFile(t, path)+"\nmine")
			if err := errors.Join(os.Remove(path), link(target, path)); err != nil {
				t.Fatal(err)
			}
		}
		before := filesBelow(t, mine)
		checkLacks(t, runBoth(), "there will be no report")
		if !maps.Equal(filesBelow(t, mine), before) {
			t.Errorf("a file was written through a %s link", name)
		}
	}

	for _, path := range append(dirs, report) {
		mine := t.TempDir()
		target := mine
		if path == report {
			target = filepath.Join(mine, "missing")
		}
		if err := errors.Join(os.Rename(path, path+".kept"), os.Symlink(target, path)); err != nil {
			t.Fatal(err)
		}
		checkContains(t, runBoth(), path+" is a symbolic link")
		if written := filesBelow(t, mine); len(written) > 0 {
			t.Errorf("%d files were written through %s", len(written), path)
		}
		if err := errors.Join(os.Remove(path), os.Rename(path+".kept", path)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSiteFollowsNoLink(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "profile", "mine")
	if err := os.Symlink("profile", "index.html"); err != nil {
		t.Fatal(err)
	}
	if err := writeSite(".", map[string][]byte{"index.html": []byte("lessons")}, true); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"index.html": "lessons", "profile": "mine"}
	if got := filesBelow(t, "."); !maps.Equal(got, want) {
		t.Errorf("the files are %q, want %q", got, want)
	}
}

// A lesson's page suggests the name plan.yaml, so its author can predict it.
func TestPlanOfALessonFollowsNoLink(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "profile", "mine")
	if err := errors.Join(os.Symlink("profile", "symbolic.yaml"), os.Link("profile", "hard.yaml")); err != nil {
		t.Fatal(err)
	}
	checkContains(t, hearsay(t, "sim", "lesson", "near-and-far", "--plan-file=symbolic.yaml").stderr, "symbolic.yaml is a symbolic link")
	must(t, "sim", "lesson", "near-and-far", "--plan-file=hard.yaml")
	if got := readFile(t, "profile"); got != "mine" {
		t.Errorf("the linked file has become %.40q", got)
	}
}

// A shard names the file of its scenario, and the reader pastes the command that repeats a failure.
func TestNameOfAFileIsNoFlagOfTheReplay(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "--report=a.html", staleScenario)
	shard := must(t, "sim", "run", "--shard=0/1", "--", "--report=a.html")
	checkContains(t, hearsayIn(t, shard, "sim", "merge").stderr, "sim run ./--report=a.html --seed 1")
}
