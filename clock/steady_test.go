package clock_test

import (
	"testing"
	"time"

	"hearsay/clock"
)

func TestSteady(t *testing.T) {
	const (
		period = 10 * time.Minute
		start  = int64(1000 * time.Hour)
		minute = time.Minute
	)
	// A span gives a value to the minutes from one up to another.
	type span struct {
		from, to int
		by       time.Duration
	}
	sum := func(spans []span, at int) (total time.Duration) {
		for _, s := range spans {
			if s.from <= at && at < s.to {
				total += s.by
			}
		}
		return total
	}
	for _, tt := range []struct {
		name       string
		down       time.Duration // how long before the start the known time was
		wall, want []span        // the errors of the wall clock and of the Steady
	}{
		{name: "a correct clock is shown"},
		{name: "a short error is ignored", wall: []span{{5, 15, time.Hour}}},
		{name: "also if it fills a period", wall: []span{{10, 20, time.Hour}}},
		{name: "also from the start", wall: []span{{0, 10, time.Hour}}},
		{name: "also in several steps", wall: []span{{5, 15, minute}, {7, 15, minute}, {11, 15, minute}}},
		{name: "also if it returns", wall: []span{{1, 10, time.Hour}, {11, 20, time.Hour}}},
		{name: "a lasting step is followed", wall: []span{{5, 99, time.Hour}}, want: []span{{20, 99, time.Hour}}},
		{
			name: "only as far as it has lasted",
			wall: []span{{5, 99, minute}, {15, 24, time.Hour}},
			want: []span{{20, 99, minute}},
		},
		{name: "a step back is followed at once", wall: []span{{5, 99, -time.Hour}}, want: []span{{5, 99, -time.Hour}}},
		{name: "a downtime counts after one period", down: time.Hour, want: []span{{0, 10, -time.Hour}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			read := func(at int) clock.Reading {
				mono := time.Duration(at) * minute
				return clock.Reading{Wall: start + int64(mono+sum(tt.wall, at)), Mono: mono}
			}
			s := clock.NewSteady(start-int64(tt.down), read(0), period)
			for at := range 40 {
				now := read(at)
				s.Observe(now)
				if got, want := time.Duration(s.At(now.Mono)-start)-now.Mono, sum(tt.want, at); got != want {
					t.Fatalf("in minute %d, the error is %v, want %v", at, got, want)
				}
			}
		})
	}
}
