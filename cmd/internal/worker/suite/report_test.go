package suite

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"hearsay/cmd/internal/worker/hook"
)

func TestExitCode(t *testing.T) {
	complete := &Coverage{Checked: 1}
	for name, c := range map[string]struct {
		report             Report
		fails, failsStrict bool
	}{
		"clean":       {report: Report{Coverage: complete}},
		"warning":     {report: Report{Coverage: complete, Warnings: []Warning{{}}, Accepted: []Acceptance{{}}}},
		"lasting":     {report: Report{Coverage: complete, Causes: []Cause{{Harm: Lasting}}}, fails: true, failsStrict: true},
		"let in":      {report: Report{Coverage: complete, Causes: []Cause{{Harm: LetIn}}}, fails: true, failsStrict: true},
		"broken":      {report: Report{Coverage: complete, Broken: []Failure{{}}}, fails: true, failsStrict: true},
		"note":        {report: Report{Coverage: complete, Causes: []Cause{{Harm: Note}}}, failsStrict: true},
		"flaky":       {report: Report{Coverage: complete, Unexplained: []Failure{{}}}, failsStrict: true},
		"empty":       {report: Report{Coverage: &Coverage{}}, failsStrict: true},
		"incomplete":  {report: Report{Coverage: &Coverage{Checked: 1, Left: 1}}, failsStrict: true},
		"stopped run": {report: Report{Coverage: &Coverage{Checked: 1, Stopped: 1}}, failsStrict: true},
	} {
		strict := c.report
		strict.Strict = true
		if (c.report.Err() != nil) != c.fails || (strict.Err() != nil) != c.failsStrict {
			t.Errorf("%s gives %v, and %v under --strict; want failures: %t and %t",
				name, c.report.Err(), strict.Err(), c.fails, c.failsStrict)
		}
	}
}

func readAcceptances(t *testing.T, text string) ([]Acceptance, error) {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("a.yaml", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return ReadAcceptances("a.yaml")
}

func TestReadAcceptances(t *testing.T) {
	const good = "# a comment\n- binding: KV\n  key: 'a:*'\n  harm: let-in\n  reason: fine\n"
	entries, err := readAcceptances(t, good+"- {binding: KV, key: b, harm: note, route: GET /b, reason: fine}")
	if err != nil || len(entries) != 2 || entries[0].Line != 2 || entries[1].Line != 6 || entries[1].Route != "GET /b" {
		t.Errorf("got %#v and %v, want the entries of lines 2 and 6", entries, err)
	}
	for _, text := range []string{"", "# nothing yet\n", "[]\n", strings.Repeat("\n", maxAcceptFile)} {
		if entries, err := readAcceptances(t, text); err != nil || entries != nil {
			t.Errorf("%.20q gives %v and %v, want no entry and no error", text, entries, err)
		}
	}
	for _, c := range []struct{ text, at, says string }{
		{text: good + "- {binding: KV, key: a, reason: x}", at: "a.yaml:6:", says: "needs the field harm"},
		{text: good + "- {binding: KV, key: a, harm: note}", at: "a.yaml:6:", says: "needs the field reason"},
		{text: good + "- {binding: KV, key: a, harm: all, reason: x}", at: "a.yaml:6:", says: "want lasting, let-in or note"},
		{text: good + "  rout: /a", at: "a.yaml:6:", says: "route"},
		{text: good + "  line: 3", at: "a.yaml:6:", says: "takes no line"},
		{text: good + "  route: *a", at: "a.yaml:6:", says: "quotes"},
		{text: good + " route: a", at: "a.yaml:6:", says: "indentation"},
		{text: good + "- {binding: KV, key: *, harm: note, reason: x}", at: "a.yaml:6:", says: "quotes"},
		{text: good + "  route: *\n" + good, at: "a.yaml:", says: "quotes"},
		{text: "binding: KV", at: "a.yaml:1:", says: "must be a list"},
		{text: strings.Repeat("\n", maxAcceptFile+1), at: "a.yaml", says: "1 MiB"},
	} {
		_, err := readAcceptances(t, c.text)
		if err == nil || !strings.Contains(err.Error(), c.at) || !strings.Contains(err.Error(), c.says) {
			t.Errorf("got %v, want %s and %q", err, c.at, c.says)
		}
	}
}

func TestReportBoundsItsCauses(t *testing.T) {
	var r Report
	for i := range maxCauses + 2 {
		r.addCause(Cause{Harm: Note, Binding: fmt.Sprint(min(i, maxCauses)), Key: fmt.Sprint("key:", i)})
	}
	r.addCause(Cause{Harm: Lasting, Key: "key"})
	if len(r.Causes) != maxCauses+2 || r.Err() == nil {
		t.Errorf("got %d causes and %v, want %d and a failure", len(r.Causes), r.Err(), maxCauses+2)
	}
}

// awkwardReport has every character that one of the formats must escape.
func awkwardReport() *Report {
	r := &Report{Directory: "apps/api", Broken: []Failure{{Output: "output"}}}
	for _, s := range []symptom{lostUpdate, lateRead} {
		r.addCause(Cause{Harm: s.harm(), harms: []Harm{s.harm()}, symptom: s, Binding: "KV", Key: "a:b,c", Example: Example{
			Route:    "GET /",
			Read:     hook.Source{Project: hook.Position{File: "src/[id] x.ts", Line: 7}},
			Write:    hook.Source{Project: hook.Position{File: "../lib/kv.ts", Line: 9}},
			Evidence: []string{"100%\n\n::error::</pre><img>"},
		}})
	}
	return r
}

func TestAnnotations(t *testing.T) {
	lines := slices.Collect(strings.Lines(awkwardReport().Annotations()))
	const start = `::error file=apps/api/src/[id] x.ts,line=7,title=Lasting%3A GET / loses updates of KV "a%3Ab%2Cc" (0 tests)::Read`
	if len(lines) != 2 || !strings.HasPrefix(lines[1], start) || !strings.Contains(lines[1], "100%25%0A%0A::error::") {
		t.Errorf("got %q, want two annotations with escaped properties and messages", lines)
	}
}

func TestSummary(t *testing.T) {
	r := awkwardReport()
	if got := r.Summary(); !strings.Contains(got, "100%&#10;&#10;::error::&lt;/pre&gt;&lt;img&gt;") || !strings.Contains(got, "Note: ") {
		t.Errorf("got %s, want escaped HTML and the note", got)
	}
	r.Broken = slices.Repeat([]Failure{{Output: strings.Repeat("x", 1000)}}, 2000)
	if got := r.Summary(); len(got) > maxSummary+100 || !strings.Contains(got, "has the rest") {
		t.Errorf("a long summary has %d bytes, want it cut at about %d", len(got), maxSummary)
	}
}
