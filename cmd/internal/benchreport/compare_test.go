package main

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
)

// The machine in this test changes its speed between rounds, and disturbs one run. The ratio of the
// medians would be 1, but the median of the ratios is still right.
func TestRatiosAreTakenWithinRounds(t *testing.T) {
	var order []string
	scripted := func(name string, values ...float64) contender {
		return contender{name: name, measure: func() ([]float64, error) {
			order = append(order, name)
			next := values[:1]
			values = values[1:]
			return next, nil
		}}
	}
	b := &bench{rounds: 3}
	contenders := []contender{scripted("new", 12345, 24690, 6000), scripted("old", 6172.5, 12345, 30000)}
	if err := b.compare(t.Context(), []metric{{title: "Rate"}}, contenders); err != nil {
		t.Fatal(err)
	}
	if want := []string{"new", "old", "old", "new", "new", "old"}; !slices.Equal(order, want) {
		t.Errorf("the order was %v, want %v", order, want)
	}
	if got, want := table(b.results), "| Rate | 12,300 | old | 12,300 | 2.00 | 0.20–2.00 |\n"; !strings.HasSuffix(got, want) {
		t.Errorf("the table is\n%s\nwant the row\n%s", got, want)
	}
}

func TestMeasurementWithoutABaselineHasARow(t *testing.T) {
	results := []result{{metric: metric{title: "Rate"}, series: []series{{name: "hearsay", values: []float64{1, 2, 9}}}}}
	if got, want := table(results), "| Rate | 2 | | | | |\n"; !strings.HasSuffix(got, want) {
		t.Errorf("the table is\n%s\nwant the row\n%s", got, want)
	}
}

func TestFailedRequestsAreNotARate(t *testing.T) {
	const rate = "Requests/sec:  31415.92\n"
	if got, err := parseWrk(rate); got != 31415.92 || err != nil {
		t.Errorf("parseWrk(%q) = %v, %v", rate, got, err)
	}
	for _, out := range []string{
		"",
		"Requests/sec:      0.00\n",
		"  Non-2xx or 3xx responses: 3\n" + rate,
		"  Socket errors: connect 0, read 1, write 0, timeout 0\n" + rate,
	} {
		if got, err := parseWrk(out); err == nil {
			t.Errorf("parseWrk(%q) = %v, want an error", out, got)
		}
	}
}

// A staleReplica acknowledges writes, but never shows them.
type staleReplica struct{}

func (staleReplica) put(context.Context, string, []byte) error   { return nil }
func (staleReplica) get(context.Context, string) ([]byte, error) { return []byte("old"), nil }

func TestAWriteThatNeverArrivesIsAnError(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := spread(ctx, []replica{staleReplica{}, staleReplica{}}, "k", []byte("new")); !errors.Is(err, context.Canceled) {
		t.Errorf("spread returned %v, want the context's error", err)
	}
}
