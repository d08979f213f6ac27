package report

import (
	"strings"
	"testing"
)

func TestLabelsAndOutcomesStayText(t *testing.T) {
	r := reportOf(`vary: {rate: [1/s, 2/s]}
workload: {arrival: "${rate}", steps: [{do: put, outcome: {ok: "=1+1 | <b>"}}]}
assert: {measure: latency, label: "@A1 <script>"}`)
	s := r.Summarize()
	if text := s.Markdown(); strings.Contains(text, " | <b>") || strings.Contains(text, " <script>") || !strings.Contains(text, "@A1") {
		t.Errorf("the Markdown has markup of the file, or lacks the label:\n%s", text)
	}
	var csv string
	for _, table := range append(r.Tables(), s.Table(s.Metrics)) {
		csv += string(table.CSV())
	}
	if !strings.Contains(csv, "'=1+1") || !strings.Contains(csv, "'@A1") {
		t.Errorf("the CSV files lack the two titles as text:\n%s", csv)
	}
}

func TestRareEventsShowTheirCount(t *testing.T) {
	for _, tt := range []struct {
		sample sample
		want   bool
	}{
		{sample{count: 3, among: 9000}, true},
		{sample{count: 40, among: 79}, true},
		{sample{count: 400, among: 9000, countsFlows: true}, true},
		{sample{count: 400, among: 9000}, false},
		{sample{among: 9000}, false},
		{sample{of: 5}, false},
	} {
		if got := tt.sample.showsCount(); got != tt.want {
			t.Errorf("%+v shows its count: %v, want %v", tt.sample, got, tt.want)
		}
	}
}

func TestTranscriptSaysThatItIsOneOfSeveral(t *testing.T) {
	for seeds, want := range map[string]bool{"1": false, "2": true} {
		r := reportOf("seeds: " + seeds + "\nscript: {steps: [{at: 1s, who: Ann, do: get, key: k}]}")
		lines := strings.Join(r.Summarize().Variants[0].Transcript, "\n")
		if strings.Contains(lines, "the first of 2 seeds") != want {
			t.Errorf("with %s seeds, the transcript is\n%s", seeds, lines)
		}
	}
}
