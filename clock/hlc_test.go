package clock_test

import (
	"math"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/clock"
)

func at(wall clock.Time, logical uint32) clock.Timestamp {
	return clock.Timestamp{Wall: wall, Logical: logical}
}

func TestNow(t *testing.T) {
	tests := []struct {
		name  string
		last  clock.Timestamp
		wall  clock.Time
		above clock.Timestamp
		want  clock.Timestamp
	}{
		{"the cluster time leads", at(10, 3), 11, at(0, 0), at(11, 0)},
		{"the cluster time stands still", at(10, 3), 10, at(0, 0), at(10, 4)},
		{"the cluster time is behind", at(10, 3), 2, at(0, 0), at(10, 4)},
		{"the replaced version is ahead", at(10, 3), 10, at(12, 7), at(12, 8)},
		{"the replaced version is behind", at(10, 3), 10, at(9, 9), at(10, 4)},
		{"the cluster time is ahead of both", at(10, 3), 20, at(12, 7), at(20, 0)},
		{"the logical part carries", at(10, math.MaxUint32), 10, at(0, 0), at(11, 0)},
		{"the logical part of the replaced version carries", at(10, 3), 10, at(10, math.MaxUint32), at(11, 0)},
		{"a carry meets the cluster time", at(10, math.MaxUint32), 11, at(0, 0), at(11, 0)},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var c clock.HLC
			c.Observe(tt.last)
			if got := c.Now(tt.wall, tt.above); got != tt.want {
				t.Errorf("Now(%d, %v) after %v = %v, want %v", tt.wall, tt.above, tt.last, got, tt.want)
			}
			if c.Last() != tt.want {
				t.Errorf("Last() = %v, want %v", c.Last(), tt.want)
			}
		})
	}
}

func TestTimestampFromTheFutureIsObserved(t *testing.T) {
	var c clock.HLC
	held := at(clock.Time(time.Hour), 4)
	c.Observe(held)
	if got, want := c.Now(1, clock.Timestamp{}), held.Next(); got != want {
		t.Errorf("Now after Observe(%v) = %v, want %v", held, got, want)
	}
	c.Observe(held)
	if got, want := c.Last(), held.Next(); got != want {
		t.Errorf("a second Observe moved the clock back to %v, want %v", got, want)
	}
}

// The clock never goes backwards, never repeats a timestamp, and stays above every timestamp that
// it has observed.
func TestClockNeverGoesBack(t *testing.T) {
	walls := rapid.Map(rapid.Int64Range(0, 1<<40), clock.TimeOf)
	stamps := rapid.Custom(func(t *rapid.T) clock.Timestamp {
		logical := rapid.OneOf(rapid.Uint32(), rapid.Just(uint32(math.MaxUint32)))
		return at(walls.Draw(t, "wall"), logical.Draw(t, "logical"))
	})
	rapid.Check(t, func(t *rapid.T) {
		var c clock.HLC
		var highest clock.Timestamp // the highest timestamp that the clock has returned or observed
		t.Repeat(map[string]func(*rapid.T){
			"now": func(t *rapid.T) {
				wall := walls.Draw(t, "wall")
				above := stamps.Draw(t, "above")
				got := c.Now(wall, above)
				if got.Compare(highest) <= 0 {
					t.Fatalf("Now(%d, %v) = %v, want it above the earlier timestamp %v", wall, above, got, highest)
				}
				if got.Compare(above) <= 0 {
					t.Fatalf("Now(%d, %v) = %v, want it above the replaced version", wall, above, got)
				}
				if got.Wall < wall {
					t.Fatalf("Now(%d, %v) = %v, want it at or above the cluster time", wall, above, got)
				}
				highest = got
			},
			"observe": func(t *rapid.T) {
				last := stamps.Draw(t, "last")
				c.Observe(last)
				if last.Compare(highest) > 0 {
					highest = last
				}
			},
			"": func(t *rapid.T) {
				if c.Last() != highest {
					t.Fatalf("Last() = %v, want %v", c.Last(), highest)
				}
			},
		})
	})
}
