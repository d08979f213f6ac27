package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"hearsay/sim/lesson"
	"hearsay/sim/lesson/play"
	"hearsay/sim/web"
)

func TestLessonCommandReplays(t *testing.T) {
	out := must(t, "sim", "lesson", "sandbox", "--seed", "5", "--setting", "causal", "--output", "json",
		"--do", `{"do":"put","at":50.25,"node":1,"key":"k","value":"it's $(exit) \\"}`, "--do", `{"do":"net.cut","at":0,"node":1,"to":0}`)
	var r play.Recording
	decode(t, out, &r)
	words, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\n' `+r.Commands.Native).Output()
	if err != nil {
		t.Fatal(err)
	}
	plan := filepath.Join(t.TempDir(), "plan.yaml")
	again := append(strings.Split(strings.TrimSpace(string(words)), "\n")[1:], "--plan-file", plan)
	for _, args := range [][]string{again, {"sim", "run", plan}} {
		if out := must(t, args...); !strings.Contains(out, r.Digest) {
			t.Errorf("%v prints\n%swant digest %s", args, out, r.Digest)
		}
	}
}

// The profile hides the write for 30 s or more, so the stale read does not depend on a race.
func TestLessonOnRealNodes(t *testing.T) {
	if testing.Short() {
		t.Skip("runs a lesson in real time")
	}
	plan := filepath.Join(t.TempDir(), "plan.yaml")
	must(t, "sim", "lesson", "the-login-test", "--plan-file", plan, "--do", `{"do":"get","at":1500,"node":2,"key":"account"}`)
	out, err := process(t.Context(), t, "chaos", "run", plan).CombinedOutput()
	sawAccount := regexp.MustCompile(`get account .*"active"`).Match(out)
	if err != nil || !strings.Contains(string(out), "Ann: get account at ap-northeast-1") || sawAccount {
		t.Errorf("chaos run: %v\n%swant the learner's read, and no read of the account", err, out)
	}
}

func TestSiteReplacesNothingImplicitly(t *testing.T) {
	dir := t.TempDir()
	content := func(name string) string {
		text, _ := os.ReadFile(filepath.Join(dir, name)) // a missing file counts as empty
		return string(text)
	}
	if err := writeSite(dir, map[string][]byte{"index.html": []byte("home"), "notes.txt": []byte("notes")}, false); err != nil {
		t.Fatal(err)
	}
	site := map[string][]byte{"engine.wasm": []byte("engine"), "index.html": []byte("lessons")}
	if err := writeSite(dir, site, false); exitCode(err) != exitUsage || content("index.html") != "home" || content("engine.wasm") != "" {
		t.Errorf("got the error %v, and index.html has %q; want a usage error and no change", err, content("index.html"))
	}
	if err := writeSite(dir, site, true); err != nil || content("index.html") != "lessons" || content("notes.txt") != "notes" {
		t.Errorf("with --overwrite: got the error %v, and the files have %q and %q", err, content("index.html"), content("notes.txt"))
	}
}

func TestDraftsFollowTheFile(t *testing.T) {
	var log strings.Builder
	file := filepath.Join(t.TempDir(), "mine.yaml")
	d := &drafts{selection: selection{names: []string{file}}, course: []byte("[]"), log: &log}
	save := func(from, to string) web.Draft {
		writeFile(t, file, strings.Replace(lesson.Template, from, to, 1))
		d.current()
		return d.current()
	}
	broken := save("answer: 1", "answer: 0")
	fixed := save("The exam room", "My title")
	if !strings.HasPrefix(broken.Error, file+":") {
		t.Errorf("the broken lesson has the error %q, want one that names its file", broken.Error)
	}
	if fixed.Error != "" || fixed.Version == broken.Version || !strings.Contains(string(fixed.Lessons), `"title":"My title"`) {
		t.Errorf("the fixed lesson has the error %q and the version %s, want a new version with the new title", fixed.Error, fixed.Version)
	}
	if want := broken.Error + "\nCompiled 1 lesson.\n"; log.String() != want {
		t.Errorf("the terminal shows %q, want %q", log.String(), want)
	}
}

func TestLessonsAreListedWithTheirConcepts(t *testing.T) {
	out := must(t, "sim", "lesson")
	const want = "lunch-plans Causal consistency eventual, bookmark"
	if !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
		t.Errorf("%q is missing from\n%s", want, out)
	}
}

func TestLessonNarratesItsMechanism(t *testing.T) {
	out := must(t, "sim", "lesson", "the-deleted-post")
	for _, want := range []string{
		`s +The tombstone reaches Tokyo`,
		`Merged +stays deleted +“I quit!” is back`,
		`First tombstone removed after +4\d{3} ms`,
	} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("the output is\n%swant %s", out, want)
		}
	}
}
