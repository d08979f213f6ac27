// Package application describes the result of `hearsay chaos run SCENARIO -- COMMAND`. It restates
// the findings of package consistency with the application's names for its sessions.
package application

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize/english"

	"hearsay/sim/consistency"
	"hearsay/store"
)

// HeaderSession is the optional request header with which an application names the session that a
// request belongs to.
const HeaderSession = "Hearsay-Session"

// A Result says what an application did and observed during one run.
type Result struct {
	Command string `json:"command"`
	// Passed is true if the command succeeded under the faults. Unchecked is true if it succeeded,
	// but without being tested. Message describes either case, or the failure.
	Passed    bool   `json:"passed"`
	Unchecked bool   `json:"not_checked,omitempty"`
	Message   string `json:"message"`

	Requests int `json:"requests"`
	// Failed counts the requests that got an error or no response. Applied counts the writes among
	// them that are known to have taken effect anyway.
	Failed  int `json:"failed"`
	Applied int `json:"applied"`
	// Faults counts the requests into which each kind of fault was injected.
	Faults   map[string]int        `json:"faults,omitempty"`
	Findings []consistency.Finding `json:"findings"`
	// LostUpdates has up to MaxLostUpdates of the lost updates: first the certain ones, and
	// otherwise the earliest.
	LostUpdates []Example `json:"lost_updates,omitempty"`
	// Notes lists what the checks could not examine.
	Notes []string `json:"notes,omitempty"`

	// History has the operations in all namespaces. Sessions has the name of each of its sessions,
	// and Start is the time at which the application started.
	History  *consistency.History `json:"-"`
	Sessions []string             `json:"-"`
	Start    time.Duration        `json:"-"`
}

// MaxLostUpdates is how many lost updates a Result describes.
const MaxLostUpdates = 20

// An Example describes a consistency.LostUpdate in words.
type Example struct {
	Key      string `json:"key"`
	Possible bool   `json:"possible,omitempty"`
	Read     Step   `json:"read"`
	Lost     Step   `json:"lost"`
	Write    Step   `json:"write"`
}

// A Step is one of the operations of an Example.
type Step struct {
	Session string `json:"session,omitempty"`
	Version string `json:"version,omitempty"` // the value of Hearsay-Version
	Text    string `json:"text"`              // who did what, when and where
}

// anomalies lists the properties of Result.Findings in order, each with a name for its violations.
var anomalies = []struct {
	property     consistency.Property
	label        string
	needsSession bool
}{
	{property: consistency.NoLostUpdates, label: "lost updates"},
	{property: consistency.BoundedStaleness, label: "stale reads"},
	{property: consistency.NoLWWInversion, label: "writes that lost to an earlier write"},
	{property: consistency.ReadYourWrites, label: "reads that missed the session's own write", needsSession: true},
	{property: consistency.MonotonicReads, label: "reads that went back in time", needsSession: true},
	{property: consistency.MonotonicWrites, label: "writes of a session seen out of order", needsSession: true},
	{property: consistency.WritesFollowReads, label: "writes seen without what their writer had read", needsSession: true},
}

// Options returns the options for checking an application's history, in which any staleness is an
// anomaly.
func Options() consistency.Options { return consistency.Options{MaxStaleness: 1, Incomplete: true} }

// Check sets Findings and LostUpdates from the History.
func (r *Result) Check() {
	o := Options()
	index := r.History.Index(o)
	report := index.Check()
	for _, a := range anomalies {
		f := *report.Finding(a.property)
		switch {
		case a.needsSession && len(r.Sessions) == 0:
			f.Message = "no request had the header " + HeaderSession
		case f.Checked == 0:
			f.Message = o.WhyUnchecked(f.Property)
		case f.Property == consistency.NoLostUpdates:
			f.Message = "" // LostUpdates describes them
		case !f.Holds():
			f.Message = r.describe(&f)
		}
		r.Findings = append(r.Findings, f)
	}

	lost, _ := index.LostUpdates()
	for _, possible := range []bool{false, true} {
		for _, l := range lost {
			if l.Possible == possible && len(r.LostUpdates) < MaxLostUpdates {
				r.LostUpdates = append(r.LostUpdates, r.example(l))
			}
		}
	}
	lacksSession := func(l consistency.LostUpdate) bool { return r.History.Op(l.Put).Session == consistency.NoSession }
	if slices.ContainsFunc(lost, lacksSession) {
		r.Notes = append(r.Notes, "without the header "+HeaderSession+", hearsay can only guess which read a write was based on")
	}
}

func (r *Result) example(l consistency.LostUpdate) Example {
	put := r.History.Op(l.Put)
	lost := Step{Version: l.Replaced.String(), Text: "a bulk write, a request without a response or another client wrote the key"}
	if w, ok := r.writeOf(put.Key, l.Replaced); ok {
		lost = r.step(w)
	}
	return Example{
		Key:      put.Key,
		Possible: l.Possible,
		Read:     r.step(r.History.Op(l.Read)),
		Lost:     lost,
		Write:    r.step(put),
	}
}

// describe returns a sentence about the first violation of f.
func (r *Result) describe(f *consistency.Finding) string {
	op := r.History.Op(f.Witness[len(f.Witness)-1])
	text := r.step(op).Text
	if op.Kind == consistency.Get && op.Version != (store.Version{}) {
		text += " and got " + r.describeWrite(op.Key, op.Version)
	}
	return fmt.Sprintf("key %q: %s, but %s", op.Key, text, f.ReasonWith(r.describeWrite(op.Key, f.Expected)))
}

// describeWrite names a write by its time and its node.
func (r *Result) describeWrite(key string, v store.Version) string {
	if w, ok := r.writeOf(key, v); ok {
		return fmt.Sprintf("the %s of %.3f s on %s", w.Kind, (w.Invoked - r.Start).Seconds(), r.History.Nodes()[w.Node])
	}
	return "version " + v.String()
}

func (r *Result) writeOf(key string, v store.Version) (consistency.Op, bool) {
	for i := range uint32(r.History.Len()) {
		if op := r.History.Op(i); op.Kind.IsWrite() && op.Key == key && op.Version == v {
			return op, true
		}
	}
	return consistency.Op{}, false
}

func (r *Result) step(op consistency.Op) (s Step) {
	if op.Version != (store.Version{}) {
		s.Version = op.Version.String()
	}
	who := "a client"
	did := [...]string{consistency.Get: "read", consistency.Put: "wrote", consistency.Delete: "deleted"}[op.Kind]
	if op.Session != consistency.NoSession {
		s.Session = r.Sessions[op.Session]
		who = fmt.Sprintf("session %q", s.Session)
	}
	if op.Kind == consistency.Get && !op.Live() {
		did = "did not find"
	}
	s.Text = fmt.Sprintf("at %.3f s %s %s the key on %s", (op.Invoked - r.Start).Seconds(), who, did, r.History.Nodes()[op.Node])
	if op.Outcome != consistency.OK {
		s.Text += " without learning that the write was applied"
	}
	return s
}

// String describes the findings and the first lost update in lines for a terminal.
func (r *Result) String() string {
	var t table
	fmt.Fprintf(&t, "The application sent %s, of which %d failed", english.Plural(r.Requests, "request", ""), r.Failed)
	if r.Applied > 0 {
		fmt.Fprintf(&t, ", including %s that took effect", english.Plural(r.Applied, "write", ""))
	}
	t.WriteString(".\n")
	for _, name := range slices.Sorted(maps.Keys(r.Faults)) {
		t.row("injected", "%s: %s", name, english.Plural(r.Faults[name], "request", ""))
	}
	for i, f := range r.Findings {
		t.finding(anomalies[i].label, f)
	}
	for _, note := range r.Notes {
		t.row("note", "%s", note)
	}
	if len(r.LostUpdates) > 0 {
		t.example(r.LostUpdates[0])
	}
	return t.String()
}

// A table builds lines of two columns: a heading and a text.
type table struct{ strings.Builder }

func (t *table) row(heading, format string, args ...any) {
	fmt.Fprintf(t, "  %-12s  %s\n", heading, fmt.Sprintf(format, args...))
}

func (t *table) finding(label string, f consistency.Finding) {
	switch {
	case f.Checked == 0:
		t.row("not checked", "%s: %s", label, f.Message)
	case !f.Holds():
		t.row("observed", "%s: %d of %d", label, f.Violations, f.Checked)
		if f.Message != "" {
			t.row("", "  first, %s", f.Message)
		}
	case f.Undecided == 0:
		t.row("not observed", "%s: 0 of %d", label, f.Checked)
	}
	if f.Undecided > 0 {
		t.row("possible", "%s: %d of %d", label, f.Undecided, f.Checked)
	}
}

func (t *table) example(e Example) {
	kind, was := "lost update", "was"
	if e.Possible {
		kind, was = "possible lost update", "may have been"
	}
	fmt.Fprintf(t, "\nThe first %s is of the key %q:\n", kind, e.Key)
	t.step("read", e.Read)
	t.step("lost write", e.Lost)
	t.step("overwrite", e.Write)
	fmt.Fprintf(t, "The overwrite %s based on the read, which had not seen the lost write.\n", was)
}

func (t *table) step(role string, s Step) {
	t.row(role, "%s", s.Text)
	if s.Version != "" {
		t.row("", "  version %s", s.Version)
	}
}
