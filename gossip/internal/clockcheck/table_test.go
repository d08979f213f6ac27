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

// nodesOf returns the nodes that the rejections are about.
func nodesOf(rejections []clockcheck.Rejection) (nodes []store.NodeID) {
	for _, r := range rejections {
		nodes = append(nodes, r.Node)
	}
	return nodes
}

func TestRejectionsBeginAndExpire(t *testing.T) {
	const limit = 2
	var r clockcheck.Rejections
	for _, step := range []struct {
		at    time.Duration
		id    store.NodeID
		added bool
	}{
		{0, "b", true},
		{time.Second, "a", true},
		{2 * time.Second, "b", false}, // it is rejected already
		{3 * time.Second, "c", false}, // there is no room
	} {
		if got := r.Add(at(step.at), step.id, time.Hour, limit); got != step.added {
			t.Errorf("at %v Add(%s) = %v, want %v", step.at, step.id, got, step.added)
		}
	}
	all := r.All()
	if got := nodesOf(all); !slices.Equal(got, []store.NodeID{"a", "b"}) {
		t.Fatalf("the rejected nodes are %v, want a and b", got)
	}
	if b := all[1]; b.Since != 0 {
		t.Errorf("b is rejected since %v, want 0s, the time of its first rejection", b.Since)
	}
	if got := nodesOf(r.Expire(7 * time.Second)); !slices.Equal(got, []store.NodeID{"a"}) {
		t.Errorf("the rejections of %v expire, want only a: its last timestamp came 6s ago, that of b 5s ago", got)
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
