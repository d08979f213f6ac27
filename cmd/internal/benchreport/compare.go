package main

import (
	"context"
	"fmt"
	"log"
	"slices"
)

// A metric is a quantity that a comparison measures.
type metric struct {
	title string // includes the unit
	// If figure is not nil, the metric is the point at x in that figure.
	figure *figure
	x      int
}

// A contender is one side of a comparison. Its function measures once, and returns a value for each
// of the comparison's metrics.
type contender struct {
	name    string
	measure func() ([]float64, error)
}

// A result has all values of one metric. The first series is that of hearsay, and any others are
// its baselines.
type result struct {
	metric
	series []series
}

// A series has one value of a contender for each round.
type series struct {
	name   string
	values []float64
}

// compare measures each contender once per round, and adds a result for each metric. Each round
// starts with the next contender, so that none always runs in the wake of the same one.
func (b *bench) compare(ctx context.Context, metrics []metric, contenders []contender) error {
	results := make([]result, len(metrics))
	for i, m := range metrics {
		results[i].metric = m
		for _, c := range contenders {
			results[i].series = append(results[i].series, series{name: c.name})
		}
	}
	for round := range b.rounds {
		for turn := range contenders {
			if err := ctx.Err(); err != nil {
				return err
			}
			side := (round + turn) % len(contenders)
			values, err := contenders[side].measure()
			if err != nil {
				return fmt.Errorf("%s: %w", contenders[side].name, err)
			}
			log.Printf("%s, round %d: %s %.2f", metrics[0].title, round+1, contenders[side].name, values)
			for i := range results {
				s := &results[i].series[side]
				s.values = append(s.values, values[i])
			}
		}
	}
	b.results = append(b.results, results...)
	return nil
}

// hearsay returns the contender that measures hearsay, which comes first in every comparison.
func hearsay(measure func() ([]float64, error)) contender {
	return contender{name: "hearsay", measure: measure}
}

// ratios returns the ratio of s to baseline in each round.
func (s series) ratios(baseline series) []float64 {
	ratios := make([]float64, len(s.values))
	for i, v := range s.values {
		ratios[i] = v / baseline.values[i]
	}
	return ratios
}

// quantile returns the q-quantile of values, interpolating between the two nearest ones.
func quantile(values []float64, q float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	position := q * float64(len(sorted)-1)
	below := int(position)
	above := min(below+1, len(sorted)-1)
	return sorted[below] + (position-float64(below))*(sorted[above]-sorted[below])
}

func median(values []float64) float64 { return quantile(values, 0.5) }
