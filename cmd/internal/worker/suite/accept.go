package suite

import (
	"errors"
	"fmt"
	"regexp"

	"hearsay/node/io/bounded"
	"hearsay/sim/yamlfile"
)

// DefaultAcceptFile is the file in which a project lists its accepted causes.
const DefaultAcceptFile = "hearsay-accept.yaml"

// maxAcceptFile bounds that file, in bytes.
const maxAcceptFile = 1 << 20

// noReason is the reason in the entries that a report proposes.
const noReason = "TODO"

// An Acceptance says that a project lives with one kind of harm from stale reads of certain keys.
// In its globs, * stands for any text.
type Acceptance struct {
	Binding string `json:"binding"`
	// Key is a glob for the key whose read was stale.
	Key  string `json:"key"`
	Harm Harm   `json:"harm"`
	// Route is a glob for the request that has read the key, such as "POST /login". It is optional.
	Route  string `json:"route,omitempty"`
	Reason string `json:"reason"`

	// Line is the entry's line in its file.
	Line int `json:"line,omitempty" yaml:"-"`
	// Tests lists the tests in which the entry has matched.
	Tests []string `json:"tests,omitempty" yaml:"-"`
}

// String returns the entry as a line of the file.
func (a Acceptance) String() string {
	route := ""
	if a.Route != "" {
		route = fmt.Sprintf(" route: %q,", a.Route)
	}
	return fmt.Sprintf("- {binding: %s, key: %q, harm: %s,%s reason: %q}", a.Binding, a.Key, a.Harm, route, a.Reason)
}

// accepts reports whether the entry accepts a finding of the request with the given label.
func (a Acceptance) accepts(f finding, request string) bool {
	onRoute := a.Route == "" || matches(a.Route, request) || matches("* "+a.Route, request) // a route may omit the method
	return a.Harm == f.symptom.harm() && a.Binding == f.read.call.Binding && matches(a.Key, f.key()) && onRoute
}

// noEntries matches a file that has only comments, or an empty list.
var noEntries = regexp.MustCompile(`^(\s|#.*|---|\[\])*$`)

// ReadAcceptances reads a YAML list of entries. Its errors name the file and the line of each
// mistake.
func ReadAcceptances(path string) ([]Acceptance, error) {
	text, err := bounded.ReadRegularText(path, maxAcceptFile)
	if err != nil {
		return nil, fmt.Errorf("read the accepted causes: %w", err)
	}
	if noEntries.Match(text) {
		return nil, nil
	}

	root, err := yamlfile.Parse(text, maxAcceptFile)
	if err != nil {
		return nil, fmt.Errorf("%s:%w", path, err)
	}
	root.Path = "entries"
	var entries []Acceptance
	decoder := yamlfile.Decoder{RequireValues: true}
	decoder.Decode(root, &entries)
	var mistakes []error
	for _, err := range decoder.Errors[:min(len(decoder.Errors), maxListed)] {
		mistakes = append(mistakes, fmt.Errorf("%s:%w", path, err))
	}
	if mistakes != nil {
		return nil, errors.Join(mistakes...)
	}

	for i, item := range root.Children() {
		entries[i].Line = item.Value.GetToken().Position.Line
	}
	return entries, nil
}
