package lesson

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
	"hearsay/sim/lesson/play"
	"hearsay/sim/yamlfile"
)

// editTemplate returns the template with some replacements, which are pairs of an old and a new
// text.
func editTemplate(edits ...string) []byte {
	return []byte(strings.NewReplacer(edits...).Replace(Template))
}

func compileAndVerify(text string) error {
	l, err := Compile("mine.yaml", []byte(text))
	if err != nil {
		return err
	}
	return l.Verify()
}

// Whatever 'hearsay sim lesson init' writes is a valid lesson.
func TestStartingFilesAreValid(t *testing.T) {
	t.Parallel()
	texts := map[string]string{"template": Template, "saved on Windows": strings.ReplaceAll(Template, "\n", "\r\n")}
	if testenv.Long() {
		for _, l := range all(t) {
			texts[l.ID] = l.Text()
		}
	}
	for name, text := range texts {
		if err := compileAndVerify(text); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOnlyOneChoiceMayBeCorrect(t *testing.T) {
	t.Parallel()
	text := strings.Replace(find(t, "two-people-one-cart").Text(), `if: ["milk, tea"]`, `if: ["merged eggs, milk, tea"]`, 1)
	if err := compileAndVerify(text); !strings.Contains(fmt.Sprint(err), "several correct choices") {
		t.Errorf("got %v, want an error about two correct choices", err)
	}
}

func TestLostUpdateNeedsReads(t *testing.T) {
	t.Parallel()
	reads := regexp.MustCompile(`.*who: (Ann|Ken).*do: get.*\n`)
	text := reads.ReplaceAllString(find(t, "the-like-button").Text(), "")
	if err := compileAndVerify(text); !strings.Contains(fmt.Sprint(err), "let the writers read first") {
		t.Errorf("got %v, want the advice to read first", err)
	}
}

// Two clients can lose an update at a single node, where there is no conflict.
func TestCaptionOfCounterFollowsChecker(t *testing.T) {
	t.Parallel()
	text := strings.NewReplacer(
		"at: 20ms, who: Ken, node: ap-northeast-1", "at: 20ms, who: Ken, node: us-east-1",
		"at: 110ms, who: Ken, node: ap-northeast-1", "at: 160ms, who: Ken, node: us-east-1",
	).Replace(find(t, "the-like-button").Text())
	l, err := Compile("mine.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	r, err := l.Play(play.Request{Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	if want := "Ann’s update is lost"; !strings.Contains(r.Decisive.Text, want) {
		t.Errorf("got the caption %q, want %q", r.Decisive.Text, want)
	}
}

func TestFixCostAndCheckAreOptional(t *testing.T) {
	t.Parallel()
	fix := strings.Index(Template, "    - id: all")
	cost := strings.Index(Template, "  cost:")
	check := strings.Index(Template, "  check:")
	for _, start := range []string{Template[:fix], Template[:cost], Template[:check]} {
		for _, text := range []string{start, start + Template[check:]} {
			if err := compileAndVerify(text); err != nil {
				t.Errorf("%v in:\n%s", err, text)
			}
			err := compileAndVerify(strings.Replace(text, "anomaly: linearizable", "anomaly: causal", 1))
			if !strings.Contains(fmt.Sprint(err), "such as linearizable") {
				t.Errorf("got %v for a wrong anomaly in:\n%s", err, text)
			}
		}
	}
}

// Each case replaces a part of the template. The error must be on the line that has the marker.
func TestMistakes(t *testing.T) {
	t.Parallel()
	const run = "time: {run: 1s}"
	_, afterFix, _ := strings.Cut(Template, "    - id: all")
	section := func(from, to string) string {
		return Template[strings.Index(Template, from):strings.Index(Template, to)]
	}
	for _, tt := range []struct{ old, new, marker, want string }{
		// The syntax and the scenario.
		{"  title: The", "   title: The", "kind: lesson", "same indentation"},
		{"title: The exam room", "title: Exam: the room", "Exam:", "a text with a colon needs quotes"},
		{", value: B}", "} # no value", "no value", "needs the field value"},
		{"node: oslo-1", "node: olso-1", "olso", "did you mean oslo-1?"},
		{Template[strings.Index(Template, "\nlesson:")+1:], "", "# A lesson to", "lesson is missing, so this file is only a scenario"},
		{section("doc:", "time:"), "", "# A lesson to", "doc is missing"},
		{"name: the-exam-room", "name: Exam room", "Exam room", "use only a-z"},
		{"name: the-exam-room", "name: lessons", "name: lessons", "already in use"},
		{", at: [43.7, -79.4]", "", "toronto", "has no place on the map"},
		{"id: toronto,", "id: toronto, nodes: 49,", "regions:", "has 51 nodes, want at most 50"},
		{run, run + "\nworkload: {arrival: 1/s}", "workload:", "cannot reach the browser"},
		{"do: get", "do: get, if: ok", "steps:", "a lesson shows every step once"},
		{run, "time: {run: 121s}", "time:", "want at most 2m0s"},
		{run, run + "\nstore: {status_interval: 3s}", "time:", "the nodes need 6s to find each other"},
		{run, "time: {run: 2m}\nstore: {status_interval: 1ms}", "id: eventual", "too much for a browser"},
		{"who: Mia", "who: '${scene}'", "steps:", "select it with when"},
		{section("    - {at: -2s", "    - {after"), "    - {at: 0s, who: Mia, do: get, key: room}\n", "steps:", "never writes"},

		// The fields of the lesson.
		{"  title:", "  titel:", "titel", "lesson takes no titel, did you mean title?"},
		{"  title:", "  people: [Eve]\n  title:", "Eve", "lesson takes no people"},
		{"title: The exam room", "title:", "title:", "is empty"},
		{"      label: Confirm at once\n", "", "id: eventual", "lesson.settings[0] needs the field label"},
		{"text: Room A,", "text: Room A, of course,", "of course", "a text with a comma needs quotes"},
		{"if: [A]", "if: A", "if: A", "must be a list"},
		{"if: [B]", "if: [A, B]", "if: [A, B]", "only one choice can be correct"},
		{"answer: 1", "answer: B", "answer: B", "want a whole number"},
		{"answer: 1", "answer: 2", "answer: 2", "counted from 0"},
		{"      answer: 1\n", "", "id: all", "needs the field answer"},
		{"kind: lesson", "kind: lessen", "lessen", "did you mean lesson?"},
		{section("  question:", "  settings:"), "", "lesson:", "needs the field question"},
		{section("    - id: all", "  cost:"), "", "cost:", "compares settings, but there is only one"},
		{"    - id: all" + afterFix, "  slider: Speed", "slider:", "compares settings, but there is only one"},
		{section("  settings:", "  cost:"), "  settings: []\n", "settings:", "at least one item"},
		{"  cost:", "    - {id: third, label: Third, answer: 0, explanation: No.}\n  cost:", "settings:", "add the field slider"},
		{"id: all", "id: eventual # twice", "twice", "already in use"},
		{"{model: all}", "{model: causal}", "causal", "want eventual or all"},
		{"{model: all}", "{modul: all}", "modul", "is not in vary"},
		{"  title:", "  show: [clock]\n  title:", "show:", "did you mean clocks?"},
		{"  title:", "  elsewhere: [{system: a, setting: b, url: 'javascript:c'}]\n  title:", "elsewhere", "begins with https://"},

		// Claims that the run contradicts.
		{"answer: 1", "answer: 0 # wrong", "wrong", `is 0 (Room A), but the run ends with "B", which is choice 1 (Room B)`},
		{"if: [A]", "if: [C]", "choices:", `which ends with "A": add a choice`},
		{"anomaly: linearizable", "anomaly: stale", "anomaly: stale", "want linearizable, causal"},
		{"anomaly: linearizable", "anomaly: causal", "anomaly: causal", "such as linearizable"},
		{"id: write", "id: money", "money", "want write, read"},
		{"id: write", "id: failed", "id: failed", "the fix does not raise it"},
		{"  title:", "  topic: repair\n  title:", "topic:", "needs a write whose message is lost"},
		{"after: 60ms", "after: 5s", "time:", "ends before the script"},

		// Settings that would not reach the browser.
		{run, run + "\nseeds: {from: 7}", "seeds", "seeds cannot reach the browser"},
		{run, run + "\nassert: [{always: contract}]", "assert", "assert cannot reach the browser"},
		{"at: 20ms", "at: swarm(10ms..20ms)", "swarm", "depends on the seed"},
		{
			old:    run,
			new:    run + "\nfaults:\n  - {at: 0s, for: 1ms, do: proc.pause, on: oslo}\n  - {at: 0s, for: 1ms, do: disk.stall, on: oslo}",
			marker: "disk.stall",
			want:   "the page cannot show",
		},
	} {
		text := strings.Replace(Template, tt.old, tt.new, 1)
		line := 1 + strings.Count(text[:max(strings.Index(text, tt.marker), 0)], "\n")
		err := compileAndVerify(text)
		first, _, _ := strings.Cut(fmt.Sprint(err), "\n")
		if !strings.HasPrefix(first, fmt.Sprintf("mine.yaml:%d:", line)) || !strings.Contains(first, tt.want) {
			t.Errorf("with %q instead of %q:\n got %v\nwant line %d and %q", tt.new, tt.old, err, line, tt.want)
		}
	}
}

func TestWarnings(t *testing.T) {
	t.Parallel()
	warnings := func(edits ...string) string {
		t.Helper()
		l, err := Compile("mine.yaml", editTemplate(edits...))
		if err != nil {
			t.Fatal(err)
		}
		if err := l.Verify(); err != nil {
			t.Fatal(err)
		}
		return strings.Join(l.Warnings(), "\n")
	}

	if got := warnings(); got != "" {
		t.Errorf("the template has the warnings %q, want none", got)
	}

	got := warnings("after: 60ms, who: Noah", "after: 10ms, who: Mia")
	if want := "Mia gets from Oslo to Singapore in 10 ms, but light takes 33 ms"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	// The read of the final question goes to a random node, while the write is still on its way to
	// some of them.
	got = warnings(
		"at: 80ms, who: Noah, node: singapore-1", "at: 60ms, who: Noah, node: any",
		"check}\n    answer: 0", "check}\n    answer: 1",
	)
	if want := "lesson.check.answer is right with seed 1, which learners get, but depends on chance"; !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The browser receives a lesson as JSON, and plays exactly the run that the scenario describes.
func TestEverySettingReachesTheBrowser(t *testing.T) {
	t.Parallel()
	const run = "time: {run: 1s}"
	for _, edits := range [][]string{ // pairs of an old and a new text
		{run, run + "\nstore: {max_skew: 50ms, bound: 5s}"},
		{run, run + "\nstore: {silence: 9s, compare_interval: 1s}"},
		{run, "time: {run: 1s, formed: true}"},
		{run, run + "\nnetwork: {transport: datagram}"},
		{run, run + "\nmachines: {disk_latency: 3ms, clock_error: 10ms}"},
		{
			run, run + "\nnetwork: {geo: {inflation: '${detour}'}}",
			"check]}", "check], detour: [1, 2]}",
			"{model: all}", "{model: all, detour: 2}",
		},
	} {
		l, err := Compile("mine.yaml", editTemplate(edits...))
		if err != nil {
			t.Fatal(err)
		}
		var received play.Lesson
		if err := json.Unmarshal(sim.Must(json.Marshal(l.Lesson)), &received); err != nil {
			t.Fatal(err)
		}
		for _, s := range received.Settings {
			q := play.Request{Seed: 7, Setting: s.ID}
			want := sim.Must(l.file.CaseWith(s.Variant, q.Seed))
			if got := sim.Must(received.Config(&s, q)); !reflect.DeepEqual(got, want.Config) {
				t.Errorf("with %q the browser has %+v, want %+v", edits[1], got, want.Config)
			}
			if sim.Must(received.Play(q)).Digest != want.Check(want.Config).Digest {
				t.Errorf("with %q the browser plays another run", edits[1])
			}
		}
	}
}

func TestSettingsShareTheTopology(t *testing.T) {
	_, err := Compile("mine.yaml", editTemplate(
		"check]}", "check], n: [1, 2]}",
		"{model: all}", "{model: all, n: 2}",
		"id: toronto,", "id: toronto, nodes: '${n}',",
	))
	if want := "topology differs between the runs"; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestNamesAreUnique(t *testing.T) {
	l := all(t)[0]
	copied, err := Compile("copy.yaml", []byte(l.Text()))
	if err != nil {
		t.Fatal(err)
	}
	if err := CheckNames([]*Lesson{l, copied}); !strings.HasPrefix(fmt.Sprint(err), "copy.yaml:2:1: name is") {
		t.Errorf("got %v, want an error about the name of the copy", err)
	}
}

func TestCommandNamesTheFile(t *testing.T) {
	for name, want := range map[string]string{"week3/mine.yaml": "week3/mine.yaml", "Ann's lesson.yaml": `'Ann'\''s lesson.yaml'`} {
		l, err := Compile(name, []byte(Template))
		if err != nil {
			t.Fatal(err)
		}
		if got := mustPlay(t, l, play.Request{Seed: 1}).Commands.Native; !strings.HasPrefix(got, "hearsay sim lesson "+want+" --seed 1") {
			t.Errorf("the command is %s, want it to name %s", got, want)
		}
	}
}

func TestEncodeCopiesExcerpts(t *testing.T) {
	const source = `  source:
    paper: {authors: a, title: b, published: c, url: 'https://example.com', note: d}
    code: [{function: clock.HLC.Now, note: mine}]
`
	l, err := Compile("mine.yaml", []byte(Template+source))
	if err != nil {
		t.Fatal(err)
	}
	course := `[{}, {"source": {"code": [{"function": "clock.HLC.Now", "note": "theirs", "file": "hlc.go", "text": "func"}]}}]`
	got, err := Encode([]*Lesson{l}, []byte(course))
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(got), `"note":"mine","file":"hlc.go","text":"func"`) {
		t.Errorf("got %s, want the excerpt of the course with the lesson's own note", got)
	}

	_, err = Encode([]*Lesson{l}, []byte(strings.Replace(course, "clock.HLC.Now", "node.Step", 1)))
	if want := `lesson.source.code[0].function is "clock.HLC.Now", want node.Step`; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

// The reference names every field of the lesson section, and every value that the compiler accepts
// from a fixed list.
func TestGuideIsComplete(t *testing.T) {
	reference, err := os.ReadFile("../../docs/lesson-format.md")
	if err != nil {
		t.Fatal(err)
	}
	words := slices.Concat(play.Mechanisms(), slices.Collect(maps.Keys(requiredFields)))
	var addFields func(reflect.Type)
	addFields = func(typ reflect.Type) {
		for typ.Kind() == reflect.Pointer || typ.Kind() == reflect.Slice {
			typ = typ.Elem()
		}
		if typ.Kind() == reflect.Struct {
			for _, f := range reflect.VisibleFields(typ) {
				if name, _ := yamlfile.FieldName(f); name != "" {
					words = append(words, name)
					addFields(f.Type)
				}
			}
		}
	}
	addFields(reflect.TypeFor[play.Lesson]())

	for _, l := range all(t) {
		if l.Topic != "" || l == all(t)[0] {
			r := mustPlay(t, l, play.Request{Seed: 1})
			for _, cost := range r.Costs {
				words = append(words, cost.ID)
			}
			for _, guarantee := range r.Guarantees {
				words = append(words, guarantee.ID)
			}
		}
	}

	code := strings.Join(regexp.MustCompile("`[^`]+`").FindAllString(string(reference), -1), " ")
	for _, word := range words {
		if !regexp.MustCompile(`\b` + word + `\b`).MatchString(code) {
			t.Errorf("docs/lesson-format.md lacks %s", word)
		}
	}
}

func TestOnlyAnEmptyLineBeginsAParagraph(t *testing.T) {
	explanation := regexp.MustCompile(`(?m)^      explanation:.*\n(        .*\n|\n)*`)
	for _, style := range []string{">-", ">", "|", "|-", "|+"} {
		for _, lineEnd := range []string{"\n", "\r\n"} {
			text := "      explanation: " + style + "\n        One\n        two. \n        \n\n        Three\n        four.\n\n"
			l, err := Compile("mine.yaml", []byte(strings.ReplaceAll(explanation.ReplaceAllString(Template, text), "\n", lineEnd)))
			if err != nil {
				t.Fatal(err)
			}
			if got, want := l.Settings[0].Explanation, "One two.\nThree four."; got != want {
				t.Errorf("%s with the line end %q gives %q, want %q", style, lineEnd, got, want)
			}
		}
	}
}
