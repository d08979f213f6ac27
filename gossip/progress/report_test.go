package progress

import (
	"testing"
	"time"

	"hearsay/clock"
)

// A report never states a later timestamp than the true one. Passing it on loses nothing more.
func TestLagsRoundDown(t *testing.T) {
	const now = 1000 * lagUnit
	const nothing = -1
	tests := []struct {
		name      string
		complete  clock.Time // the true timestamp
		firstHop  clock.Time // what the receiver of the report learns
		secondHop clock.Time // what the next node learns from that receiver
	}{
		{"no lag", now, now, now},
		{"ahead of the sender", now + 5*lagUnit, now, now},
		{"ahead within the same unit", now + 1, now, now},
		{"a nanosecond behind", now - 1, now - lagUnit, now - lagUnit},
		{"one unit behind", now - lagUnit, now - lagUnit, now - lagUnit},
		{"a second behind", now - 8*lagUnit, now - 8*lagUnit, now - 8*lagUnit},
		{"between coarse steps", now - 9*lagUnit, now - 10*lagUnit, now - 10*lagUnit},
		{"the longest lag", now - 64*lagUnit, now - 64*lagUnit, now - 64*lagUnit},
		{"beyond the longest lag", now - 65*lagUnit, nothing, nothing},
		{"an unknown timestamp", 0, nothing, nothing},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			complete := tt.complete
			for i, want := range []clock.Time{tt.firstHop, tt.secondHop} {
				table := tableOf([]clock.Time{0, complete, 0}, []clock.Time{0, 0, 0})
				table.closed.Wall = now
				lags := table.Report().Lags
				if len(lags) != 2 {
					t.Fatalf("the lags of 3 members are %x, want 2 bytes", lags)
				}
				if lag(lags, 0) != lagUnknown || lag(lags, 2) != lagUnknown {
					t.Fatalf("the lags are %x, want the first and the last to be unknown", lags)
				}
				got := clock.Time(nothing)
				if step := lag(lags, 1); step != lagUnknown {
					got = now - lagSteps[step]*lagUnit
				}
				if got != want {
					t.Fatalf("at hop %d, %d units are reported as %d, want %d", i+1, complete/lagUnit, got/lagUnit, want/lagUnit)
				}
				complete = max(got, 0)
			}
		})
	}
}

// The sender's own lag is zero only if it has really closed Report.Closed.
func TestReportPromisesOnlyWhatIsClosed(t *testing.T) {
	closed := clock.Timestamp{Wall: 1000*lagUnit + 5}
	tests := []struct {
		name     string
		complete clock.Timestamp
		want     byte
	}{
		{"closed", closed, 0},
		{"a moment before", clock.Timestamp{Wall: closed.Wall - 1}, lagUnknown},
		{"long before", clock.Timestamp{Wall: closed.Wall - 3*lagUnit}, lagUnknown},
		{"never", clock.Timestamp{}, lagUnknown},
	}
	for _, tt := range tests {
		table := tableOf([]clock.Time{closed.Wall, 0}, []clock.Time{0, 0})
		table.closed = closed
		table.self = 1
		table.raise(1, tt.complete)
		if got := lag(table.Report().Lags, 1); got != tt.want {
			t.Errorf("%s: own lag is step %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestLowerWeakensAClaim(t *testing.T) {
	const second = clock.Time(time.Second)
	resolved, closed := clock.Timestamp{Wall: 9 * second, Logical: 1}, clock.Timestamp{Wall: 10 * second, Logical: 2}
	for _, tt := range []struct {
		name             string
		by               time.Duration
		resolved, closed clock.Timestamp
	}{
		{"the receiver is not behind", 0, resolved, closed},
		{"it is behind", 2 * time.Second, clock.Timestamp{Wall: 7 * second}, clock.Timestamp{Wall: 8 * second}},
		{"no timestamp becomes negative", time.Hour, clock.Timestamp{}, clock.Timestamp{}},
	} {
		shared := &Report{Closed: closed}
		claim, short := Claim{Resolved: resolved, Report: shared}, Claim{Resolved: resolved}
		claim.Lower(tt.by)
		short.Lower(tt.by)
		if claim.Resolved != tt.resolved || claim.Report.Closed != tt.closed {
			t.Errorf("%s: resolved %v and closed %v, want %v and %v", tt.name, claim.Resolved, claim.Report.Closed, tt.resolved, tt.closed)
		}
		if short.Resolved != tt.resolved || short.Report != nil {
			t.Errorf("%s: a claim without a report became %+v, want only %v resolved", tt.name, short, tt.resolved)
		}
		if shared.Closed != closed {
			t.Errorf("%s: Lower has changed the report, which other receivers share", tt.name)
		}
	}
}
