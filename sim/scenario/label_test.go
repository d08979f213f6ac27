package scenario

import "testing"

func TestEverythingHasALabel(t *testing.T) {
	for _, m := range metrics {
		if m.label == "" {
			t.Errorf("the metric %s has no label", m.name)
		}
	}
	for _, p := range properties() {
		if propertyLabels[p] == "" {
			t.Errorf("the property %s is missing in propertyLabels", p)
		}
	}
}

func TestLabels(t *testing.T) {
	const file = `scenario: v1
name: x
vary: {limit: [9s]}
store: {bound: "${limit}"}
topology: {regions: [{id: a, at: [0, 0]}, tokyo]}
workload: {name: w}
`
	for _, tt := range []struct{ assertion, want string }{
		{"measure: latency", "Operation latency, p99"},
		{"measure: latency, kind: get, quantile: [50%, 99%]", "Read latency"},
		{"expect: latency, kind: put, quantile: 100%, on: all_but(a), le: 2s", "Write latency, except at a, max: at most 2s"},
		{"measure: stale_reads, workload: w, after: 1s, within: 2s", "Reads that miss an acknowledged write (w), 1s to 3s"},
		{"measure: lost_updates, after: 10s, within: 1m", "Lost updates, 10s to 70s"},
		{"measure: lost_updates, after: 1m, within: 2m", "Lost updates, 1m to 3m"},
		{"measure: lost_updates, within: 10s", "Lost updates, 0s to 10s"},
		{`expect: converged, le: "${limit}"`, "Time to converge after the faults: at most ${limit}"},
		{"measure: event.pull_sent", "Times that a node asks for missing writes"},
		{"sometimes: monotonic_reads.violated, when: {limit: 9s}", "Not always: a client's reads never go back in time (limit=9s)"},
	} {
		f, err := Parse([]byte(file + "assert: [{" + tt.assertion + "}]"))
		if err != nil {
			t.Fatalf("%s: %v", tt.assertion, err)
		}
		c, err := f.Case(f.Variants[0], 1)
		if err != nil {
			t.Fatal(err)
		}
		if got := c.Asserts[0].Label; got != tt.want {
			t.Errorf("%s has the label %q, want %q", tt.assertion, got, tt.want)
		}
	}
}
