package clock_test

import (
	"math"
	"math/big"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/clock"
)

// These are times of day and their differences, in nanoseconds.
const (
	minute = int64(time.Minute)
	hour   = int64(time.Hour)
	noon   = 500_004 * hour // in January 2027
)

var (
	// anyWalls are all times that a wall clock can show, with a preference for the extremes.
	anyWalls = rapid.OneOf(rapid.Int64(), rapid.Int64Range(math.MaxInt64-hour, math.MaxInt64))
	anyTimes = rapid.Map(anyWalls, clock.TimeOf)
	// usualWalls end in 2116, so that no lead between two of them overflows.
	usualWalls = rapid.Int64Range(0, math.MaxInt64/2)
)

func TestAddStopsAtTheEndOfTime(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		start, d := anyTimes.Draw(t, "start"), time.Duration(anyWalls.Draw(t, "d"))
		sum := new(big.Int).Add(big.NewInt(int64(start)), big.NewInt(int64(d)))
		got := start.Add(d)
		switch {
		case !sum.IsInt64() && got != math.MaxInt64:
			t.Fatalf("%d.Add(%d) = %d, want the greatest Time", start, d, got)
		case sum.IsInt64() && (int64(got) != sum.Int64() || got.Sub(start) != d):
			t.Fatalf("%d.Add(%d) = %d, which Sub takes for %d later; want %d", start, d, got, got.Sub(start), sum)
		}
	})
}

func TestTimeOfIsNeverNegative(t *testing.T) {
	for wall, want := range map[int64]clock.Time{math.MinInt64: 0, -1: 0, 0: 0, 1: 1, math.MaxInt64: math.MaxInt64} {
		if got := clock.TimeOf(wall); got != want {
			t.Errorf("TimeOf(%d) = %d, want %d", wall, got, want)
		}
	}
}

func TestLeadOfAnHourEndsAfterTwo(t *testing.T) {
	end := clock.LeadEnd(clock.TimeOf(noon+hour), noon)
	if end != noon+2*hour {
		t.Fatalf("the lead ends after %v, want 2h", time.Duration(end-noon))
	}
	for after, want := range map[int64]int64{0: hour, hour: 90 * minute, 2 * hour: 2 * hour, 3 * hour: 3 * hour} {
		if got := clock.TimeDuring(end, noon+after); got != clock.TimeOf(noon+want) {
			t.Errorf("%v after noon, the cluster time is %v after noon, want %v",
				time.Duration(after), got.Sub(clock.TimeOf(noon)), time.Duration(want))
		}
	}
}

func TestTimeDuringIsTheInverseOfLeadEnd(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		now, wall := clock.TimeOf(usualWalls.Draw(t, "now")), usualWalls.Draw(t, "wall")
		end := clock.LeadEnd(now, wall)
		if got, want := clock.TimeDuring(end, wall), max(now, clock.TimeOf(wall)); got != want {
			t.Fatalf("TimeDuring(%d, %d) = %d, want %d", end, wall, got, want)
		}
	})
}

// A peer can send any timestamp and any end of a lead, and a wall clock can show any time.
func TestLeadsDoNotOverflow(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		now, wall := anyTimes.Draw(t, "now"), anyWalls.Draw(t, "wall")
		if end := clock.LeadEnd(now, wall); end < wall || end < int64(now) {
			t.Fatalf("LeadEnd(%d, %d) = %d, want at least both arguments", now, wall, end)
		}

		end, later := anyWalls.Draw(t, "end"), max(wall, anyWalls.Draw(t, "later"))
		during := clock.TimeDuring(end, wall)
		if during < clock.TimeOf(wall) || during > clock.TimeOf(max(end, wall)) {
			t.Fatalf("TimeDuring(%d, %d) = %d, want it between the time of day and the end", end, wall, during)
		}
		if got := clock.TimeDuring(end, later); got < during {
			t.Fatalf("the cluster time goes back from %d at %d to %d at %d", during, wall, got, later)
		}

		lead := clock.Lead{From: int64(clock.TimeOf(wall)), End: int64(clock.TimeOf(end))}
		if earliest, date := lead.Earliest(now), lead.Date(now); earliest > date || date > int64(now) {
			t.Fatalf("%+v dates %d at %d and at the earliest at %d, want both in order and not later", lead, now, date, earliest)
		}
	})
}

func TestLeadDatesATimestamp(t *testing.T) {
	lead := clock.Lead{From: noon, End: noon + 2*hour}
	for _, tt := range []struct {
		name                    string
		lead                    clock.Lead
		stamp, earliest, likely int64 // since noon
	}{
		{"there has been no lead", clock.Lead{}, hour, hour, hour},
		{"before the lead", lead, -hour, -4 * hour, -hour},
		{"the cluster time has skipped it", lead, 30 * minute, -hour, 0},
		{"at the start of the lead", lead, hour, 0, 0},
		{"during the lead", lead, 90 * minute, hour, hour},
		{"after the lead", lead, 3 * hour, 3 * hour, 3 * hour},
	} {
		stamp := clock.TimeOf(noon + tt.stamp)
		if got := tt.lead.Earliest(stamp) - noon; got != tt.earliest {
			t.Errorf("%s: Earliest = %v after noon, want %v", tt.name, time.Duration(got), time.Duration(tt.earliest))
		}
		if got := tt.lead.Date(stamp) - noon; got != tt.likely {
			t.Errorf("%s: Date = %v after noon, want %v", tt.name, time.Duration(got), time.Duration(tt.likely))
		}
	}
}

// Staleness rests on Earliest, so it must never be later than the time at which a timestamp was
// issued. The half speed rounds by a nanosecond.
func TestEarliestIsWhenATimestampWasIssued(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		lead, issuedAt := clock.Lead{End: int64(anyTimes.Draw(t, "end"))}, int64(anyTimes.Draw(t, "issued at"))
		stamp := clock.TimeDuring(lead.End, issuedAt)
		if got := lead.Earliest(stamp); got > issuedAt || got < issuedAt-1 {
			t.Fatalf("%+v: Earliest(%d) = %d, want %d", lead, stamp, got, issuedAt)
		}
	})
}
