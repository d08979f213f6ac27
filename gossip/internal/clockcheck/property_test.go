package clockcheck_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/clock"
	"hearsay/gossip/internal/clockcheck"
	"hearsay/store"
)

// tolerated is the skew that a node accepts by default.
const tolerated = 250 * time.Millisecond

// A trial is a node with two peers whose clocks are correct. Its times are true times.
type trial struct {
	interval    time.Duration // between the statuses of a peer
	there, back time.Duration // the longest delays to a peer and from it
	jitter      bool          // each message takes any time up to those
	driftPPM    int64         // of the node's monotonic clock
	// The node's wall clock is ahead by before until stepAt, and by after from then on.
	before, after, stepAt time.Duration
	// The peers get no probe that is sent at cutAt or later.
	cutAt, end time.Duration
}

func drawDuration(t *rapid.T, name string, least, most time.Duration) time.Duration {
	return time.Duration(rapid.Int64Range(least.Milliseconds(), most.Milliseconds()).Draw(t, name)) * time.Millisecond
}

// drawTrial returns a trial with a correct clock. The first probes have returned by stepAt, and the
// later ones may stay unanswered for hours.
func drawTrial(t *rapid.T) trial {
	longest := rapid.SampledFrom([]time.Duration{time.Second, 5 * time.Second, 2 * time.Minute}).Draw(t, "longest")
	tr := trial{
		interval: rapid.SampledFrom([]time.Duration{3 * time.Second, 15 * time.Second}).Draw(t, "interval"),
		there:    drawDuration(t, "there", 0, longest),
		back:     drawDuration(t, "back", 0, longest),
		jitter:   rapid.Bool().Draw(t, "jitter"),
		driftPPM: rapid.SampledFrom([]int64{0, -200, 200}).Draw(t, "drift"),
		stepAt:   drawDuration(t, "step", 7*time.Minute, 8*time.Minute),
		end:      rapid.SampledFrom([]time.Duration{20 * time.Minute, 6 * time.Hour}).Draw(t, "end"),
	}
	tr.cutAt = rapid.SampledFrom([]time.Duration{tr.end, tr.stepAt}).Draw(t, "cut")
	return tr
}

func (tr trial) clock(now time.Duration) clock.Reading {
	ahead := tr.before
	if now >= tr.stepAt {
		ahead = tr.after
	}
	drift := now / 1e6 * time.Duration(tr.driftPPM)
	return clock.Reading{Mono: now + drift, Wall: at(now + ahead).Wall}
}

// An arrival is a status, or the response to the probe that was sent at the Reading.Mono sent.
type arrival struct {
	at         time.Duration
	peer       store.NodeID
	wall       int64
	isResponse bool
	sent       time.Duration
}

// run calls check with the node's skew before and after each message that arrives.
func (tr trial) run(t *rapid.T, check func(now, skew time.Duration)) {
	random := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
	delay := func(longest time.Duration) time.Duration {
		if tr.jitter {
			return time.Duration(random.Int64N(int64(longest) + 1))
		}
		return longest
	}
	var inFlight []arrival // sorted by time
	send := func(a arrival) {
		i, _ := slices.BinarySearchFunc(inFlight, a, func(a, b arrival) int { return cmp.Compare(a.at, b.at) })
		inFlight = slices.Insert(inFlight, i, a)
	}

	table := clockcheck.NewTable(&peerList{"a", "b"}, tolerated, unknownRTT)
	for round := time.Duration(0); round < tr.end; round += tr.interval {
		for _, peer := range []store.NodeID{"a", "b"} {
			send(arrival{at: round + delay(tr.back), peer: peer, wall: at(round).Wall})
		}
		for len(inFlight) > 0 && inFlight[0].at < round+tr.interval {
			a := inFlight[0]
			inFlight = inFlight[1:]
			now := tr.clock(a.at)
			check(a.at, table.Skew(now))
			var asked []store.NodeID
			if a.isResponse {
				table.AddProbe(now, a.peer, a.sent, a.wall)
			} else if needsProbe := table.Add(now, a.peer, a.wall); needsProbe {
				asked = append(asked, a.peer)
			}
			for _, peer := range append(asked, table.Poll(now, false)...) {
				if answered := a.at + delay(tr.there); a.at < tr.cutAt {
					send(arrival{at: answered + delay(tr.back), peer: peer, wall: at(answered).Wall, isResponse: true, sent: now.Mono})
				}
			}
			check(a.at, table.Skew(now))
		}
	}
}

func TestCorrectClockNeverSeemsWrong(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		drawTrial(t).run(t, func(now, skew time.Duration) {
			if skew != 0 {
				t.Fatalf("at %v the skew is %v", now, skew)
			}
		})
	})
}

func TestClockThatWasAheadIsTrustedAtOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tr := drawTrial(t)
		tr.before = drawDuration(t, "ahead", 0, time.Minute)
		tr.run(t, func(now, skew time.Duration) {
			if now >= tr.stepAt && skew != 0 {
				t.Fatalf("%v after the correction, the skew is %v", now-tr.stepAt, skew)
			}
		})
	})
}

// A clock that is 3 s behind makes a delay of 3 s look like none. Its correction then looks exactly
// like a jump ahead on a fast link, and only a probe can tell the two apart.
func TestClockThatWasBehindIsTrustedAfterOneProbe(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tr := drawTrial(t)
		tr.before = -drawDuration(t, "behind", 0, time.Minute)
		tr.cutAt = tr.end
		answeredBy := tr.stepAt + tr.interval + tr.back + tr.there + tr.back
		tr.run(t, func(now, skew time.Duration) {
			if now > answeredBy && skew != 0 {
				t.Fatalf("%v after the correction, the skew is %v", now-tr.stepAt, skew)
			}
		})
	})
}

// A clock is noticed if it is ahead by more than the way to the peers or 1.55 s, plus what a node
// tolerates. That margin grows while no probe is answered, because the clocks may drift.
func TestClockThatIsFarAheadIsAlwaysNoticed(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tr := drawTrial(t)
		tr.jitter = false // with it, the statuses may pause for so long that the readings expire
		const (
			perDrift = 1400 // the drift that a Table allows for, and that of the trial, are a 1400th
			slack    = 20 * time.Millisecond
		)
		roundTrip := tr.there + tr.back
		unanswered := tr.interval + roundTrip + tr.end - tr.cutAt
		margin := max(tr.there, 1550*time.Millisecond-tr.back) + tolerated + unanswered/perDrift + slack
		tr.after = margin + drawDuration(t, "beyond the margin", 0, time.Minute)
		tr.run(t, func(now, skew time.Duration) {
			if now >= tr.stepAt && skew >= 0 {
				t.Fatalf("%v after the clock jumped ahead by %v, the skew is %v", now-tr.stepAt, tr.after, skew)
			}
		})
	})
}
