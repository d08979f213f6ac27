package scenario

import (
	"fmt"
	"strings"
	"time"
)

// Summary describes a run in a few lines.
func (r *Run) Summary() string {
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d", r.Case.Config.Seed)
	if len(r.Case.Variant) > 0 {
		fmt.Fprintf(&b, ", %v", r.Case.Variant)
	}
	s := &r.Result.Stats
	fmt.Fprintf(&b, ": %d operations, %d writes acknowledged", r.Requests(), s.Acknowledged)
	if r.Live {
		fmt.Fprintf(&b, ", %s", r.describeStarvation())
	} else {
		fmt.Fprintf(&b, ", %d messages, digest %v", s.Sent, r.Result.Digest)
	}
	b.WriteByte('\n')

	if r.LateWrites.Late > 0 {
		fmt.Fprintf(&b, "  note        %v\n", r.LateWrites)
	}
	for _, note := range r.Notes {
		fmt.Fprintf(&b, "  note        %s\n", note)
	}
	if v := r.Result.Violation; v != nil {
		fmt.Fprintf(&b, "  violated    %v\n", v)
	}
	if r.Disturbance != "" {
		fmt.Fprintf(&b, "  disturbed   %s\n", r.Disturbance)
	}
	for _, why := range r.Denied() {
		fmt.Fprintf(&b, "  refused     %s\n", why)
	}
	for _, v := range r.Verdicts {
		if v.Parts == nil {
			fmt.Fprintf(&b, "  %-11s %s: %s\n", v.word(), v.Assertion.Text, v.Message)
			continue
		}
		fmt.Fprintf(&b, "  %-11s %s:\n", v.word(), v.Assertion.Text)
		for _, part := range v.Parts {
			fmt.Fprintf(&b, "  %-11s   %s: %s\n", "", part.Assertion.Part, part.Message)
		}
	}
	for _, f := range r.Report.Refusals {
		fmt.Fprintf(&b, "  failed      %d × %s in %s: %s\n", f.Count, f.Kind, f.Region, f.Reason)
	}
	for _, line := range r.Transcript() {
		fmt.Fprintf(&b, "  %s\n", line)
	}
	return b.String()
}

// Denied lists the faults that a node refused or the simulator skipped, with their reasons.
func (r *Run) Denied() []string {
	names := r.Case.Config.NodeIDs()
	var all []string
	for _, d := range r.Result.Denials {
		var affected []string
		for _, m := range d.Machines {
			affected = append(affected, names[m])
		}
		after := (d.At - r.Case.Config.Warmup).Round(time.Millisecond)
		all = append(all, fmt.Sprintf("after %v, %s, requested from %s: %v", after, strings.Join(affected, ", "), names[d.By], d.Reason))
	}
	return all
}

// word returns the heading of v in a summary.
func (v Verdict) word() string {
	switch verb := v.Assertion.Verb; {
	case v.Unchecked:
		return "not checked"
	case verb == Measure:
		return "measured"
	case verb == Sometimes && v.Holds:
		return "seen"
	case verb == Sometimes:
		return "not seen"
	case v.Holds:
		return "holds"
	}
	return "FAILS"
}
