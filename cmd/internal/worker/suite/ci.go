package suite

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"path"
	"path/filepath"
	"strings"

	"hearsay/cmd/internal/worker/hook"
)

// ruleBroken is the rule of a test that fails in the control run. The other rules are the kinds of
// harm.
const ruleBroken = "broken"

// An alert is a cause or a broken test in the form that CI systems show beside the code.
type alert struct {
	rule, title, text string
	fails             bool
	// id stays the same when lines move.
	id string
	// at and related are relative to the root of the repository. related may be zero.
	at, related hook.Position
}

func (r *Report) alerts() (all []alert) {
	for _, f := range r.Broken {
		all = append(all, alert{
			rule:  ruleBroken,
			title: f.headline(),
			text:  cmp.Or(strings.Join(f.details(), "\n"), "The test fails although KV is strongly consistent."),
			fails: true,
			id:    f.Test,
			at:    r.inRepository(fileOf(f.Test)),
		})
	}
	for _, c := range r.Causes {
		route := ""
		if c.Key == "*" { // otherwise the key tells causes apart, and a new route must not change the id
			route = c.Accept[0].Route
		}
		all = append(all, alert{
			rule:    string(c.Harm),
			title:   c.headline(),
			text:    strings.Join(c.details(), "\n"),
			fails:   r.fails(c),
			id:      strings.TrimSpace(fmt.Sprintln(c.Harm, c.Binding, c.Key, route)),
			at:      r.inRepository(cmp.Or(c.Example.Read.Project, fileOf(c.Example.Test))),
			related: r.inRepository(c.Example.Write.Project),
		})
	}
	return all
}

// fileOf returns the beginning of a test's file. GitHub rejects a result without a location, so the
// project's manifest stands for an unknown test.
func fileOf(test string) hook.Position {
	file, _, _ := strings.Cut(test, " > ")
	return hook.Position{File: cmp.Or(file, "package.json"), Line: 1}
}

func (r *Report) inRepository(p hook.Position) hook.Position {
	if p.File != "" && !filepath.IsAbs(p.File) {
		p.File = path.Join(r.Directory, p.File)
	}
	return p
}

// These are the escapes of "Workflow commands for GitHub Actions", as the package @actions/core
// applies them.
var (
	escapeMessage  = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A").Replace
	escapeProperty = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C").Replace
)

// Annotations returns a workflow command of GitHub Actions for each cause and broken test that
// fails the run, and for an incomplete search. Notes get none, because they would appear in every
// pull request.
func (r *Report) Annotations() string {
	var text strings.Builder
	for _, a := range r.alerts() {
		if a.fails {
			fmt.Fprintf(&text, "::error file=%s,line=%d,title=%s::%s\n",
				escapeProperty(a.at.File), a.at.Line, escapeProperty(a.title), escapeMessage(a.text))
		}
	}
	if r.Coverage != nil && r.Coverage.incomplete() != "" {
		fmt.Fprintf(&text, "::warning title=hearsay::%s\n", r.Coverage.incomplete())
	}
	return text.String()
}

// maxSummary is the size at which a job summary is cut, in bytes. GitHub drops one of more than 1
// MiB.
const maxSummary = 512 << 10

// Summary returns the report as a job summary of GitHub Actions. It is HTML within Markdown, so
// that keys and values cannot turn into links or formatting.
func (r *Report) Summary() string {
	verdict := "passed"
	if err := r.Err(); err != nil {
		verdict = "failed: " + err.Error()
	}
	blocks := []string{element("h2", "hearsay worker test "+verdict)}
	for _, a := range r.alerts() {
		if a.fails {
			blocks = append(blocks, element("h3", a.title), element("pre", a.text))
		}
	}
	if lines := r.entriesToPaste(); lines != nil {
		blocks = append(blocks, element("p", lines[0]), element("pre", strings.Join(lines[1:], "\n")))
	}
	for _, line := range append(r.remarks(), r.closing()...) {
		blocks = append(blocks, element("p", line))
	}

	var text strings.Builder
	for _, block := range blocks {
		if text.Len()+len(block) > maxSummary {
			return text.String() + element("p", "The log of the job has the rest.")
		}
		text.WriteString(block)
	}
	return text.String()
}

// element returns an HTML element with escaped text. It keeps the text on one line, because an
// empty line would end the HTML.
func element(tag, text string) string {
	return fmt.Sprintf("<%s>%s</%s>\n\n", tag, strings.ReplaceAll(html.EscapeString(text), "\n", "&#10;"), tag)
}

type object = map[string]any

// SARIF returns the causes and the broken tests in the Static Analysis Results Interchange Format
// 2.1.0 of OASIS. version is that of hearsay.
func (r *Report) SARIF(version string) ([]byte, error) {
	results := []object{}
	for _, a := range r.alerts() {
		// A text in square brackets would be a link (section 3.11.6).
		message := strings.NewReplacer(`\`, `\\`, "[", `\[`, "]", `\]`).Replace(a.title + "\n" + a.text)
		result := object{
			"ruleId":    a.rule,
			"level":     "note",
			"locations": []object{sarifLocation(a.at)},
			// GitHub tells results apart only by the first of these.
			"partialFingerprints": object{"primaryLocationLineHash": fmt.Sprintf("%.8x:1", sha256.Sum256([]byte(a.id))), "cause/v1": a.id},
		}
		if a.fails {
			result["level"] = "error"
		}
		if a.related.File != "" {
			write := sarifLocation(a.related)
			write["id"] = 1
			result["relatedLocations"] = []object{write}
			message += "\nThe read missed [this write](1)." // GitHub shows only the locations that have a link
		}
		result["message"] = object{"text": message}
		results = append(results, result)
	}

	rules := []object{
		sarifRule(string(Lasting), "A stale read of KV does damage that waiting does not repair.",
			"Do not base a write or another effect on a read of KV. Keep such state in a Durable Object, or give each writer its own key."),
		sarifRule(string(LetIn), "A stale read of KV lets a request succeed that is otherwise refused.",
			"Decide whether a logout, a ban or a limit may take effect late. If not, keep it in a Durable Object."),
		sarifRule(string(Note), "A read of KV can be stale, and no lasting effect was seen.",
			"No change is needed, unless the user must see the new value at once."),
		sarifRule(ruleBroken, "A test fails without any stale read.", "Run the test without hearsay, and repair it first."),
	}
	tool := object{"driver": object{"name": "hearsay", "version": version, "rules": rules}}
	run := object{"tool": tool, "results": results}
	const schema = "https://json.schemastore.org/sarif-2.1.0.json"
	return json.MarshalIndent(object{"$schema": schema, "version": "2.1.0", "runs": []object{run}}, "", "  ")
}

// sarifRule returns a rule with the fields that GitHub requires.
func sarifRule(id, description, help string) object {
	text := object{"text": description}
	return object{"id": id, "shortDescription": text, "fullDescription": text, "help": object{"text": help}}
}

func sarifLocation(p hook.Position) object {
	file := url.URL{Path: p.File}
	return object{"physicalLocation": object{
		"artifactLocation": object{"uri": file.String()},
		"region":           object{"startLine": p.Line},
	}}
}
