package suite

import (
	"fmt"
	"os"
	"reflect"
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
		if err := c.report.Err(); (err != nil) != c.fails {
			t.Errorf("%s: got the error %v, want a failure: %t", name, err, c.fails)
		}
		c.report.Strict = true
		if err := c.report.Err(); (err != nil) != c.failsStrict {
			t.Errorf("%s under --strict: got the error %v, want a failure: %t", name, err, c.failsStrict)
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

// goodEntry is a valid accept file of five lines.
const goodEntry = `# a comment
- binding: KV
  key: 'a:*'
  harm: let-in
  reason: fine
`

func TestReadAcceptances(t *testing.T) {
	got, err := readAcceptances(t, goodEntry+"- {binding: KV, key: b, harm: note, route: GET /b, reason: fine}")
	if err != nil {
		t.Fatal(err)
	}
	want := []Acceptance{
		{Binding: "KV", Key: "a:*", Harm: LetIn, Reason: "fine", Line: 2},
		{Binding: "KV", Key: "b", Harm: Note, Route: "GET /b", Reason: "fine", Line: 6},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, want %#v", got, want)
	}
}

func TestAcceptFileMayBeEmpty(t *testing.T) {
	for _, text := range []string{"", "# nothing yet\n", "[]\n", strings.Repeat("\n", maxAcceptFile)} {
		if entries, err := readAcceptances(t, text); err != nil || entries != nil {
			t.Errorf("%.20q gives %v and %v, want no entry and no error", text, entries, err)
		}
	}
}

func TestMistakesInAcceptFileAreLocated(t *testing.T) {
	for _, c := range []struct{ text, at, says string }{
		{text: goodEntry + "- {binding: KV, key: a, reason: x}", at: "a.yaml:6:", says: "needs the field harm"},
		{text: goodEntry + "- {binding: KV, key: a, harm: note}", at: "a.yaml:6:", says: "needs the field reason"},
		{text: goodEntry + "- {binding: KV, key: a, harm: all, reason: x}", at: "a.yaml:6:", says: "want lasting, let-in or note"},
		{text: goodEntry + "  rout: /a", at: "a.yaml:6:", says: "route"},
		{text: goodEntry + "  line: 3", at: "a.yaml:6:", says: "takes no line"},
		{text: goodEntry + "  route: *a", at: "a.yaml:6:", says: "quotes"},
		{text: goodEntry + " route: a", at: "a.yaml:6:", says: "indentation"},
		{text: goodEntry + "- {binding: KV, key: *, harm: note, reason: x}", at: "a.yaml:6:", says: "quotes"},
		{text: goodEntry + "  route: *\n" + goodEntry, at: "a.yaml:", says: "quotes"},
		{text: "binding: KV", at: "a.yaml:1:", says: "must be a list"},
		{text: strings.Repeat("\n", maxAcceptFile+1), at: "a.yaml", says: "1 MiB"},
	} {
		_, err := readAcceptances(t, c.text)
		if err == nil {
			t.Errorf("%.200q was accepted", c.text)
			continue
		}
		wantText(t, "the error", err.Error(), c.at)
		wantText(t, "the error", err.Error(), c.says)
	}
}

func TestReportBoundsItsCauses(t *testing.T) {
	var r Report
	for i := range maxCauses {
		r.addCause(Cause{Harm: Note, Binding: fmt.Sprint(i), Key: fmt.Sprint("key:", i)})
	}
	// Beyond the bound, the keys of a binding become one cause, but a new kind of harm is still
	// reported.
	r.addCause(Cause{Harm: Note, Binding: "KV", Key: "key:a"})
	r.addCause(Cause{Harm: Note, Binding: "KV", Key: "key:b"})
	r.addCause(Cause{Harm: Lasting, Key: "key"})
	want(t, "the number of causes", len(r.Causes), maxCauses+2)
	wantFailure(t, &r, true)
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
	if len(lines) != 2 {
		t.Fatalf("got %q, want annotations for the broken test and the lasting cause", lines)
	}
	if !strings.HasPrefix(lines[1], start) {
		t.Errorf("the annotation is %q, want it to start with %q", lines[1], start)
	}
	wantText(t, "the annotation", lines[1], "100%25%0A%0A::error::")
}

func TestSummary(t *testing.T) {
	summary := awkwardReport().Summary()
	wantText(t, "the summary", summary, "100%&#10;&#10;::error::&lt;/pre&gt;&lt;img&gt;")
	wantText(t, "the summary", summary, "Note: ")
}

func TestLongSummaryIsCut(t *testing.T) {
	const lastParagraph = 100 // bytes, which may exceed maxSummary
	r := awkwardReport()
	r.Broken = slices.Repeat([]Failure{{Output: strings.Repeat("x", 1000)}}, 2000)
	summary := r.Summary()
	if len(summary) > maxSummary+lastParagraph {
		t.Errorf("a long summary has %d bytes, want it cut at about %d", len(summary), maxSummary)
	}
	wantText(t, "the summary", summary, "has the rest")
}
