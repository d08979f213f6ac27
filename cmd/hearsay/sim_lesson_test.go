package main

import (
	"io"
	"maps"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim/lesson"
	"hearsay/sim/lesson/play"
	"hearsay/sim/web"
)

// The command line in a recording repeats its run, even if a value has characters that a shell
// would interpret.
func TestLessonCommandReplays(t *testing.T) {
	out := must(t, "sim", "lesson", "sandbox", "--seed", "5", "--setting", "causal", "--output", "json",
		"--do", `{"do":"put","at":50.25,"node":1,"key":"k","value":"it's $(exit) \\"}`, "--do", `{"do":"net.cut","at":0,"node":1,"to":0}`)
	var r play.Recording
	decode(t, out, &r)
	plan := filepath.Join(t.TempDir(), "plan.yaml")
	args := shellWords(t, r.Commands.Native)[1:] // without the name of the program
	checkContains(t, must(t, append(args, "--plan-file", plan)...), r.Digest)
	checkContains(t, must(t, "sim", "run", plan), r.Digest)
}

// shellWords returns the words into which a real shell splits a command line, without running that
// line.
func shellWords(t *testing.T, line string) []string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\n' `+line).Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

// The profile hides the write for 30 s or more, so the stale read does not depend on a race.
func TestLessonOnRealNodes(t *testing.T) {
	testenv.LongOnly(t, "runs a lesson in real time")
	plan := filepath.Join(t.TempDir(), "plan.yaml")
	must(t, "sim", "lesson", "the-login-test", "--plan-file", plan, "--do", `{"do":"get","at":1500,"node":2,"key":"account"}`)
	out, err := process(t.Context(), t, "chaos", "run", plan).CombinedOutput()
	if err != nil {
		t.Errorf("chaos run: %v\n%s", err, out)
	}
	checkContains(t, string(out), "Ann: get account at ap-northeast-1")
	if regexp.MustCompile(`get account .*"active"`).Match(out) {
		t.Errorf("a read sees the account, which the profile should hide:\n%s", out)
	}
}

func TestSiteReplacesNothingImplicitly(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := writeSite(".", map[string][]byte{"index.html": []byte("home"), "notes.txt": []byte("notes")}, false); err != nil {
		t.Fatalf("an empty directory needs no --overwrite: %v", err)
	}
	site := map[string][]byte{"engine.wasm": []byte("engine"), "index.html": []byte("lessons")}

	if err := writeSite(".", site, false); exitCode(err) != exitUsage {
		t.Errorf("without --overwrite: got %v, want a usage error", err)
	}
	want := map[string]string{"index.html": "home", "notes.txt": "notes"}
	if got := filesBelow(t, "."); !maps.Equal(got, want) {
		t.Errorf("without --overwrite the files are %q, want %q", got, want)
	}

	if err := writeSite(".", site, true); err != nil {
		t.Errorf("with --overwrite: %v", err)
	}
	want = map[string]string{"engine.wasm": "engine", "index.html": "lessons", "notes.txt": "notes"}
	if got := filesBelow(t, "."); !maps.Equal(got, want) {
		t.Errorf("with --overwrite the files are %q, want %q", got, want)
	}
}

func TestDraftsFollowTheFile(t *testing.T) {
	var log strings.Builder
	file := filepath.Join(t.TempDir(), "mine.yaml")
	d := &drafts{selection: selection{names: []string{file}}, course: []byte("[]"), log: &log}
	save := func(from, to string) web.Draft {
		writeFile(t, file, strings.Replace(lesson.Template, from, to, 1))
		d.current()
		return d.current() // finds the file unchanged, so the log must get no second line
	}
	broken := save("answer: 1", "answer: 0")
	fixed := save("The exam room", "My title")
	if !strings.HasPrefix(broken.Error, file+":") {
		t.Errorf("the broken lesson has the error %q, want one that names its file", broken.Error)
	}
	if fixed.Error != "" {
		t.Errorf("the fixed lesson has the error %q", fixed.Error)
	}
	if fixed.Version == broken.Version {
		t.Errorf("the version is still %s after an edit", fixed.Version)
	}
	checkContains(t, string(fixed.Lessons), `"title":"My title"`)
	if want := broken.Error + "\nCompiled 1 lesson.\n"; log.String() != want {
		t.Errorf("the terminal shows %q, want %q", log.String(), want)
	}
}

func TestSavingOneLessonPlaysOnlyThatOne(t *testing.T) {
	dir := t.TempDir()
	first, second := filepath.Join(dir, "first.yaml"), filepath.Join(dir, "second.yaml")
	writeFile(t, first, lesson.Template)
	d := &drafts{selection: selection{names: []string{first, second}}, course: []byte("[]"), log: io.Discard}
	d.current()
	played := d.verified[first].lesson

	renamed := strings.Replace(lesson.Template, "name: the-exam-room", "name: other", 1)
	for _, save := range []struct{ text, want string }{
		{strings.Replace(renamed, "answer: 1", "answer: 0", 1), "but the run ends with"},
		{lesson.Template, "already in use"},
		{renamed, ""},
	} {
		writeFile(t, second, save.text)
		if got := d.current().Error; !strings.Contains(got, save.want) || (got == "") != (save.want == "") {
			t.Errorf("got the error %q, want %q", got, save.want)
		}
		if played == nil || d.verified[first].lesson != played {
			t.Error("the unchanged lesson was played again")
		}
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
		`First tombstone removed after +4\.\d s`,
	} {
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("the output is\n%swant %s", out, want)
		}
	}
}
