package application

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"hearsay/sim/consistency"
	"hearsay/store"
)

// A Node is a node that the application could use.
type Node struct{ Name, Region string }

// Options describe the run that [Analyze] examines.
type Options struct {
	Nodes []Node // indexed by Request.Machine
	// Start is the time of the run at which the application started. A Result counts its times from there.
	Start time.Duration
	// CollectAfter is the least age at which nodes collect a tombstone or an expired value.
	CollectAfter time.Duration
}

// A Result says what an application did and observed during one run.
type Result struct {
	Command string `json:"command"`
	// Passed is true if the command succeeded under the faults. Unchecked is true if it succeeded, but
	// without being tested. Message describes either case, or the failure.
	Passed    bool   `json:"passed"`
	Unchecked bool   `json:"not_checked,omitempty"`
	Message   string `json:"message"`

	Requests int `json:"requests"`
	// Failed counts the requests that got an error or no response. Applied counts the writes among
	// them that are known to have taken effect anyway.
	Failed  int `json:"failed"`
	Applied int `json:"applied"`
	// Faults counts the requests into which each kind of fault was injected.
	Faults    map[string]int `json:"faults,omitempty"`
	Anomalies []Anomaly      `json:"anomalies"`
	// LostUpdates has up to MaxLostUpdates of the lost updates: first the certain ones, and otherwise the
	// earliest.
	LostUpdates []LostUpdate `json:"lost_updates,omitempty"`
	// Notes lists what the checks could not examine.
	Notes []string `json:"notes,omitempty"`

	History History `json:"-"`
	Nodes   []Node  `json:"-"`
}

// MaxLostUpdates is how many lost updates a Result describes.
const MaxLostUpdates = 20

// A Status says whether the application observed an anomaly.
type Status string

// The values of Status.
const (
	Observed    Status = "observed"
	Possible    Status = "possible"
	NotObserved Status = "not observed"
	NotChecked  Status = "not checked"
)

// An Anomaly is the result of looking for one kind of anomaly.
type Anomaly struct {
	Name   string `json:"name"` // such as "lost_update"
	Label  string `json:"label"`
	Status Status `json:"status"`
	// Count is how many of the Checked requests show the anomaly.
	Count   uint64 `json:"count"`
	Checked uint64 `json:"checked"`
	// Message describes the first case, or says why nothing was checked.
	Message string `json:"message,omitempty"`
}

// A LostUpdate is a write that replaced a newer version than the one it was based on.
type LostUpdate struct {
	Key string `json:"key"` // as in Request.Name
	// Possible is true if the requests do not prove that Write was based on Read, or that Lost came
	// from another writer.
	Possible bool `json:"possible,omitempty"`
	Read     Step `json:"read"`
	Lost     Step `json:"lost"`
	Write    Step `json:"write"`
}

// A Step is one of the requests that make up an anomaly.
type Step struct {
	// At is when the request began, in seconds since the application started. It is nil for a write
	// that the proxy did not see.
	At      *float64 `json:"at"`
	Session string   `json:"session,omitempty"`
	Node    string   `json:"node,omitempty"`
	Version string   `json:"version,omitempty"` // the value of Hearsay-Version
	Text    string   `json:"text"`              // who did what, and where
}

// Analyze examines requests, which must be in the order in which they began. It leaves the fields of
// the result that describe the command to the caller.
func Analyze(requests []Request, o Options) *Result {
	requests = withoutAmbiguousReads(requests, o.CollectAfter)
	h, overlapping := newHistory(requests)
	a := analysis{o, &Result{Requests: len(requests), Faults: map[string]int{}, History: h, Nodes: o.Nodes}}
	a.count(requests)
	a.addLostUpdates(requests)
	a.addProperties()
	if overlapping > 0 {
		a.note("%s began before the previous request of the same session had ended, and count for no session guarantee", plural(overlapping, "request"))
	}
	return a.result
}

type analysis struct {
	Options
	result *Result
}

func (a analysis) note(format string, args ...any) {
	a.result.Notes = append(a.result.Notes, fmt.Sprintf(format, args...))
}

func (a analysis) count(requests []Request) {
	versionless := 0
	for i := range requests {
		r := &requests[i]
		for _, name := range r.Faults {
			a.result.Faults[name]++
		}
		if r.Op == List || r.Op == BulkGet || r.Op == BulkWrite {
			versionless++
		}
		if r.Outcome != consistency.OK {
			a.result.Failed++
			if r.Op.Writes() && r.hasVersion() {
				a.result.Applied++
			}
		}
	}
	if versionless > 0 {
		a.note("%s could not be checked, because the response had no version, as for a list or a bulk request", plural(versionless, "request"))
	}
}

func (a analysis) addLostUpdates(requests []Request) {
	found, checked := findLostUpdates(requests)
	var certain, possible []lostUpdate
	for _, l := range found {
		if l.possible {
			possible = append(possible, l)
		} else {
			certain = append(certain, l)
		}
	}
	if len(certain) > 0 || len(possible) == 0 {
		a.add(Anomaly{Name: "lost_update", Label: "lost updates", Count: uint64(len(certain)), Checked: checked}, "no put followed a get of the same key")
	}
	if len(possible) > 0 {
		a.result.Anomalies = append(a.result.Anomalies, Anomaly{Name: "possible_lost_update", Label: "lost updates", Status: Possible, Count: uint64(len(possible)), Checked: checked})
		if possible[0].write.Session == "" {
			a.note("without the header %s, hearsay can only guess which read a write was based on", HeaderSession)
		}
	}
	for _, l := range slices.Concat(certain, possible)[:min(len(found), MaxLostUpdates)] {
		a.result.LostUpdates = append(a.result.LostUpdates, LostUpdate{l.write.Name(), l.possible, a.step(l.read), a.step(l.lost), a.step(l.write)})
	}
}

// add appends an anomaly, and sets its status. whyUnchecked is its message if nothing was checked.
func (a analysis) add(found Anomaly, whyUnchecked string) {
	switch {
	case found.Checked == 0:
		found.Status, found.Message = NotChecked, whyUnchecked
	case found.Count == 0:
		found.Status = NotObserved
	default:
		found.Status = Observed
	}
	a.result.Anomalies = append(a.result.Anomalies, found)
}

func (a analysis) addProperties() {
	h := a.result.History
	x := h.index(a.Nodes)
	_, stale := x.Staleness()
	findings := slices.Concat([]consistency.Finding{stale}, x.Order(), x.Sessions())
	noSession := "no session made such a request"
	if len(h.Sessions()) == 0 {
		noSession = "no request had the header " + HeaderSession
	}
	for _, p := range []struct {
		property                  consistency.Property
		name, label, whyUnchecked string
	}{
		{consistency.BoundedStaleness, "stale_read", "stale reads", "no get succeeded"},
		{consistency.LWWInversion, "", "writes that lost to an earlier write", "no put or delete succeeded"},
		{consistency.ReadYourWrites, "", "reads that missed the session's own write", noSession},
		{consistency.MonotonicReads, "", "reads that went back in time", noSession},
		{consistency.MonotonicWrites, "", "writes of a session seen out of order", noSession},
		{consistency.WritesFollowReads, "", "writes seen without what their writer had read", noSession},
	} {
		f := &findings[slices.IndexFunc(findings, func(f consistency.Finding) bool { return f.Property == p.property })]
		a.add(Anomaly{Name: cmp.Or(p.name, string(p.property)), Label: p.label, Count: f.Violations, Checked: f.Checked, Message: a.describe(f)}, p.whyUnchecked)
	}
}

// describe returns a sentence about the first violation of f, in the application's terms.
func (a analysis) describe(f *consistency.Finding) string {
	if f.Holds() {
		return ""
	}
	h := a.result.History
	r, reason := &h[f.Witness[len(f.Witness)-1]], f.Reason
	if f.Expected != (store.Version{}) {
		reason = fmt.Sprintf(reason, a.describeWrite(write{r.key(), f.Expected}))
	}
	step := a.step(r)
	if r.Op == Get && r.hasVersion() {
		step.Text += " and got " + a.describeWrite(r.write())
	}
	return fmt.Sprintf("key %q: at %.3f s %s, but %s", r.Name(), a.seconds(r.Invoked), step.Text, reason)
}

// describeWrite names a write by its time and its node.
func (a analysis) describeWrite(w write) string {
	h := a.result.History
	i := slices.IndexFunc(h, func(r Request) bool { return r.Op.Writes() && r.write() == w })
	if i < 0 || h[i].inferred {
		return "version " + w.version.String()
	}
	return fmt.Sprintf("the %s of %.3f s on %s", h[i].Op, a.seconds(h[i].Invoked), a.Nodes[h[i].Machine].Name)
}

func (a analysis) seconds(at time.Duration) float64 {
	return float64((at - a.Start).Microseconds()) / 1e6
}

func (a analysis) step(r *Request) Step {
	s := Step{Session: r.Session}
	if r.hasVersion() {
		s.Version = r.Version.String()
	}
	if r.inferred {
		s.Text = "a bulk write, a request without a response or another client wrote the key"
		return s
	}
	who, did := "a client", map[Op]string{Get: "read", Put: "wrote", Delete: "deleted"}[r.Op]
	if r.Session != "" {
		who = fmt.Sprintf("session %q", r.Session)
	}
	if r.Op == Get && !r.Found {
		did = "did not find"
	}
	s.At, s.Node = new(a.seconds(r.Invoked)), a.Nodes[r.Machine].Name
	s.Text = fmt.Sprintf("%s %s the key on %s", who, did, s.Node)
	if r.Outcome != consistency.OK {
		s.Text += " without learning that the write was applied"
	}
	return s
}

// String describes the anomalies and the first lost update in lines for a terminal.
func (r *Result) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "The application sent %s, of which %d failed", plural(r.Requests, "request"), r.Failed)
	if r.Applied > 0 {
		fmt.Fprintf(&b, ", including %s that took effect", plural(r.Applied, "write"))
	}
	b.WriteString(".\n")
	for _, name := range slices.Sorted(maps.Keys(r.Faults)) {
		fmt.Fprintf(&b, "  %-12s  %s: %s\n", "injected", name, plural(r.Faults[name], "request"))
	}
	for _, a := range r.Anomalies {
		if a.Status == NotChecked {
			fmt.Fprintf(&b, "  %-12s  %s: %s\n", a.Status, a.Label, a.Message)
			continue
		}
		fmt.Fprintf(&b, "  %-12s  %s: %d of %d\n", a.Status, a.Label, a.Count, a.Checked)
		if a.Message != "" {
			fmt.Fprintf(&b, "  %-12s    first, %s\n", "", a.Message)
		}
	}
	for _, note := range r.Notes {
		fmt.Fprintf(&b, "  %-12s  %s\n", "note", note)
	}
	if len(r.LostUpdates) > 0 {
		b.WriteString("\n" + r.LostUpdates[0].describe())
	}
	return b.String()
}

func (l *LostUpdate) describe() string {
	var b strings.Builder
	kind := "lost update"
	if l.Possible {
		kind = "possible lost update"
	}
	fmt.Fprintf(&b, "The first %s is of the key %q:\n", kind, l.Key)
	for _, line := range []struct {
		role string
		Step
	}{{"read", l.Read}, {"lost write", l.Lost}, {"overwrite", l.Write}} {
		if line.At != nil {
			line.Text = fmt.Sprintf("at %.3f s %s", *line.At, line.Text)
		}
		fmt.Fprintf(&b, "  %-12s  %s\n", line.role, line.Text)
		if line.Version != "" {
			fmt.Fprintf(&b, "  %-12s    version %s\n", "", line.Version)
		}
	}
	b.WriteString("The overwrite was based on the read, which had not seen the lost write.\n")
	return b.String()
}

func plural(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %ss", n, one)
}
