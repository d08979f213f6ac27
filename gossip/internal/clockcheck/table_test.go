package clockcheck_test

import (
	"slices"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/gossip/internal/clockcheck"
	"hearsay/store"
)

const unknownRTT = 300 * time.Millisecond

func at(mono time.Duration) clock.Reading {
	return clock.Reading{Mono: mono, Wall: 1e18 + int64(mono)}
}

// tableOf returns a table in which the clocks of the peers are ahead by the given amounts.
func tableOf(now clock.Reading, ahead ...time.Duration) *clockcheck.Table {
	t := clockcheck.NewTable(&peerList{"a", "b"}, 0, unknownRTT)
	for i, d := range ahead {
		id := store.NodeID('a' + rune(i))
		if needsProbe := t.Add(now, id, now.Wall+int64(d)); needsProbe {
			t.AddProbe(now, id, now.Mono, now.Wall+int64(d))
		}
	}
	return t
}

func TestSkewIsThatOfTheMedian(t *testing.T) {
	const late = unknownRTT + 1250*time.Millisecond // the longest delay of a reading that a Table allows for
	tests := []struct {
		name  string
		ahead []time.Duration
		want  time.Duration
	}{
		{"no peer", nil, 0},
		{"a single peer cannot overrule the node", []time.Duration{time.Minute}, 0},
		{"two of three clocks are ahead", []time.Duration{time.Minute, time.Hour}, time.Minute},
		{"one of three clocks is ahead", []time.Duration{0, time.Hour}, 0},
		{"one peer is ahead and one behind", []time.Duration{time.Minute, -time.Hour}, 0},
		{"the peers are further behind than delay explains", []time.Duration{-time.Minute, -time.Minute}, late - time.Minute},
		{"delay explains why the peers seem behind", []time.Duration{-time.Second, -time.Second}, 0},
	}
	for _, tt := range tests {
		now := at(time.Hour)
		if got := tableOf(now, tt.ahead...).Skew(now); got != tt.want {
			t.Errorf("%s: Skew = %v, want %v", tt.name, got, tt.want)
		}
	}
}

// A cached agreement must not hide a skew that appears later.
func TestAgreementEndsInTime(t *testing.T) {
	now := at(time.Hour)
	table := tableOf(now, 0, 0)
	if got := table.Skew(now); got != 0 {
		t.Fatalf("Skew of equal clocks = %v, want 0", got)
	}
	setBack := now
	setBack.Wall -= int64(time.Minute)
	if got := table.Skew(setBack); got != time.Minute {
		t.Errorf("Skew after this machine's clock was set back = %v, want 1m", got)
	}
	for range 2 {
		table.Add(now, "a", now.Wall+int64(time.Minute))
		table.Add(now, "b", now.Wall+int64(time.Minute))
	}
	if got := table.Skew(now); got != time.Minute {
		t.Errorf("Skew after the peers' clocks were set forward = %v, want 1m", got)
	}
}

func TestReadingsExpire(t *testing.T) {
	now := at(time.Hour)
	table := tableOf(now, time.Minute, time.Minute)
	for _, tt := range []struct{ after, want time.Duration }{{20 * time.Second, time.Minute}, {21 * time.Second, 0}} {
		if got := table.Skew(at(time.Hour + tt.after)); got != tt.want {
			t.Errorf("Skew %v after the last reading = %v, want %v", tt.after, got, tt.want)
		}
	}
}

func TestRemovedPeerDoesNotCount(t *testing.T) {
	now := at(time.Hour)
	table := tableOf(now, time.Minute, time.Minute)
	table.Remove("a")
	if got := table.Skew(now); got != 0 {
		t.Errorf("Skew without one of two peers = %v, want 0", got)
	}
	if got := table.Len(); got != 1 {
		t.Errorf("Len = %d, want 1", got)
	}
	if table.Has("a") {
		t.Error("the table still has a reading of the removed peer")
	}
}

func TestPeerWithoutReadingHasNoOffset(t *testing.T) {
	now := at(time.Hour)
	if _, known := tableOf(now, time.Minute).Offset(now, "b"); known {
		t.Error("the clock of a peer without readings is known")
	}
}

func TestCorrectionIsNoticedAtAnyTime(t *testing.T) {
	for after := time.Second; after < 15*time.Second; after += time.Second {
		table := tableOf(at(time.Hour), time.Hour)
		now := at(time.Hour + after)
		table.Add(now, "a", now.Wall)
		if offset, known := table.Offset(now, "a"); offset != 0 || !known {
			t.Errorf("Offset of a clock that was corrected after %v = %v, %v, want 0, true", after, offset, known)
		}
	}
}

// After a pause, a node finds old readings of all its peers.
func TestLateReadingsCauseNoSkew(t *testing.T) {
	sent := at(time.Hour)
	table := tableOf(sent, 0, 0)
	now := at(time.Hour + time.Minute)
	for i := range 3 {
		wall := sent.Wall + int64(i)*int64(time.Second)
		table.Add(now, "a", wall)
		table.Add(now, "b", wall)
	}
	if got := table.Skew(now); got != 0 {
		t.Errorf("Skew = %v, want 0", got)
	}
}

// The peers were an hour behind, and are corrected while this node cannot reach them. Their
// statuses still seem late, because they take 2 s.
func TestUpperBoundEndsWhenAStatusExceedsIt(t *testing.T) {
	table := tableOf(at(time.Hour), -time.Hour, -time.Hour)
	now := at(time.Hour + 3*time.Second)
	table.Add(now, "a", now.Wall-int64(2*time.Second))
	table.Add(now, "b", now.Wall-int64(2*time.Second))
	if got := table.Skew(now); got != 0 {
		t.Errorf("Skew = %v, want 0", got)
	}
}

// A node that hears its peers again after a long silence still knows where their clocks were.
func TestUpperBoundOutlastsASilence(t *testing.T) {
	table := tableOf(at(time.Hour), 0, 0)
	correct := at(time.Hour + time.Minute)
	now := clock.Reading{Mono: correct.Mono, Wall: correct.Wall + int64(time.Hour)}
	table.Add(now, "a", correct.Wall)
	table.Add(now, "b", correct.Wall)
	if got := table.Skew(now); got > -59*time.Minute {
		t.Errorf("Skew of a clock that is an hour ahead = %v", got)
	}
}

// The peers read their clocks at once, and their responses take 4 s. They may thus be correct, but
// not if they show any less.
func TestProbeAllowsForItsRoundTripOnly(t *testing.T) {
	sent := at(time.Hour)
	now := at(time.Hour + 4*time.Second)
	for _, behind := range []time.Duration{0, time.Millisecond, time.Minute} {
		table := clockcheck.NewTable(&peerList{"a", "b"}, 0, unknownRTT)
		table.AddProbe(now, "a", sent.Mono, sent.Wall-int64(behind))
		table.AddProbe(now, "b", sent.Mono, sent.Wall-int64(behind))
		if got := table.Skew(now); got != -behind {
			t.Errorf("Skew = %v, want %v", got, -behind)
		}
	}
}

func TestOnlyARecentReadingAgrees(t *testing.T) {
	now := at(time.Hour)
	table := tableOf(now, 0, time.Minute, -time.Minute)
	for id, want := range map[store.NodeID]bool{"a": true, "b": false, "c": false, "unknown": false} {
		if got := table.Agrees(now, id); got != want {
			t.Errorf("Agrees(%s) = %t, want %t", id, got, want)
		}
	}
	if table.Agrees(at(time.Hour+time.Minute), "a") {
		t.Error("a reading that is a minute old agrees")
	}
}

// The peer read its clock at some time during a round trip of 4 s.
func TestBoundsEncloseTheClockOfAPeer(t *testing.T) {
	const roundTrip, since, drift = 4 * time.Second, 2 * time.Second, time.Millisecond
	now := at(time.Hour)
	table := tableOf(now)
	table.AddProbe(now, "a", now.Mono-roundTrip, now.Wall)

	later := at(now.Mono + since)
	want := later.Wall
	later.Wall += int64(time.Hour) // the local wall clock does not matter
	if earliest, latest := table.Bounds(later, "a"); earliest != want || latest != want+int64(roundTrip+drift) {
		t.Errorf("the clock is between %v and %v ahead, want 0s and %v",
			time.Duration(earliest-want), time.Duration(latest-want), roundTrip+drift)
	}
	if earliest, latest := table.Bounds(now, "b"); earliest != 0 || latest != 0 {
		t.Errorf("Bounds of an unknown clock = %d, %d, want 0, 0", earliest, latest)
	}
	if earliest, latest := table.Bounds(at(now.Mono+time.Minute), "a"); earliest != 0 || latest != 0 {
		t.Errorf("Bounds of an expired reading = %d, %d, want 0, 0", earliest, latest)
	}
}

func TestWitnessShowsTheTimeFromBeforeAStep(t *testing.T) {
	for _, tt := range []struct {
		name       string
		step, peer time.Duration // how far the local clock and that of the peer are ahead
		age        time.Duration // of the reading
		want       bool
	}{
		{"only the local clock has jumped ahead", time.Hour, 0, 0, true},
		{"only the local clock was set back", -time.Hour, 0, 0, true},
		{"both clocks have jumped", time.Hour, time.Hour, 0, false},
		{"the peer shows a third time", time.Hour, time.Minute, 0, false},
		{"a delay explains the step", time.Second, 0, 0, false},
		{"the reading has expired", time.Hour, 0, time.Minute, false},
	} {
		table := tableOf(at(time.Hour), tt.peer)
		kept := at(time.Hour + tt.age)
		now := clock.Reading{Wall: kept.Wall + int64(tt.step), Mono: kept.Mono}
		if _, found := table.Witness(now, kept.Wall); found != tt.want {
			t.Errorf("%s: there is a witness: %t, want %t", tt.name, found, tt.want)
		}
	}
}

// After a suspension, the old readings show the old time too. Only the time of the probe tells them
// from the reading of a real witness.
func TestWitnessSaysWhenItWasAsked(t *testing.T) {
	kept := at(time.Hour)
	table := tableOf(kept, 0, 0)
	now := clock.Reading{Wall: kept.Wall + int64(time.Hour), Mono: kept.Mono}
	if askedAt, found := table.Witness(now, kept.Wall); !found || askedAt != 0 {
		t.Errorf("Witness = %v, %t before any probe, want 0s, true", askedAt, found)
	}

	sent := now.Mono - time.Second
	table.AddProbe(now, "a", sent, kept.Wall)
	table.AddProbe(now, "b", now.Mono, now.Wall) // it was asked later, but is no witness
	if askedAt, found := table.Witness(now, kept.Wall); !found || askedAt != sent {
		t.Errorf("Witness = %v, %t, want %v, true", askedAt, found, sent)
	}
}

// No clock contradicts the local one here, and a has just reported its own.
func TestPollForAMajorityAsksThePeersWithoutAReading(t *testing.T) {
	table := tableOf(at(time.Hour), 0)
	for _, step := range []struct {
		name          string
		after         time.Duration
		seeksMajority bool
		want          []store.NodeID
	}{
		{"no majority is needed", 0, false, nil},
		{"a majority is needed", 0, true, []store.NodeID{"b"}},
		{"a moment later", time.Millisecond, true, nil},
		{"b has not answered", time.Second, true, []store.NodeID{"b"}},
		{"the reading of a will expire soon", 15 * time.Second, true, []store.NodeID{"a", "b"}},
		{"it is no longer needed", time.Minute, false, nil},
	} {
		if got := table.Poll(at(time.Hour+step.after), step.seeksMajority); !slices.Equal(got, step.want) {
			t.Errorf("%s: Poll = %v, want %v", step.name, got, step.want)
		}
	}
}
