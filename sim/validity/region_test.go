package validity

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/scenario"
)

func TestFailoverToAnotherRegion(t *testing.T) {
	for name, c := range map[string]struct {
		session, down string
		latency       float64 // the median, in seconds
	}{
		"to the nearest region":                    {session: "failback: 1m", down: "a", latency: 0.08},
		"to the next if that is down too":          {session: "failback: 1m", down: "all_but(c)", latency: 0.2},
		"not while a node of the region is up":     {session: "failback: 1m", down: "a-1", latency: 0},
		"not if a random node happens to fail too": {session: "failback: 1m, sticky: false", down: "a-1", latency: 0},
	} {
		t.Run(name, func(t *testing.T) {
			r := run(t, threeRegions+`time: {formed: true, run: 40s}
workload: {sessions: 30, weights: {a: 1}, arrival: {rate: 20/s}, mix: {get: 100%}, session: {failover: 100ms, `+c.session+`}}
faults: [{at: 1s, for: 39s, do: proc.crash, on: "`+c.down+`"}]
assert: [{measure: latency, quantile: 25%, after: 25s}]`)
			if got := measured(r, 0); got.Censored || got.Value != c.latency {
				t.Errorf("the latency is %s, want %g s", r.Verdicts[0].Message, c.latency)
			}
		})
	}
}

// Trying each of three nodes again every 5 s costs 3 of 500 reads. Frozen nodes also swallow the
// reads of the first 200 ms.
func TestFailoverCostsTheSameForAnyNumberOfSessions(t *testing.T) {
	for _, fault := range []string{"proc.crash", "proc.pause"} {
		for _, sessions := range []string{"30", "3000"} {
			mustHold(t, threeRegions+`time: {formed: true, run: 30s}
workload: {sessions: `+sessions+`, weights: {a: 1}, arrival: {rate: 100/s}, mix: {get: 100%}, session: {failover: 200ms, failback: 5s}}
faults: [{at: 0s, for: 22s, do: `+fault+`, on: a}]
assert:
  - {expect: availability, after: 2s, within: 20s, ge: 99.3%, le: 99.5%}
  - {expect: latency, after: 28s, quantile: 100%, le: 0s}`)
		}
	}
}

func TestWhoAvoidsANodeThatFailed(t *testing.T) {
	const (
		sentAt   = time.Second
		failedAt = sentAt + 100*time.Millisecond
	)
	for name, tt := range map[string]struct {
		serves              []consistency.Kind // what the node does for another client while a put waits in vain
		at                  time.Duration
		wantSelf, wantOther bool // whether the two clients avoid the node
	}{
		"everybody":                             {at: failedAt, wantSelf: true, wantOther: true},
		"everybody, if it only serves reads":    {serves: []consistency.Kind{consistency.Get}, at: failedAt, wantSelf: true, wantOther: true},
		"one client, if it serves the others":   {serves: []consistency.Kind{consistency.Put}, at: failedAt, wantSelf: true},
		"all but one request, when 10 s are up": {at: failedAt + 10*time.Second, wantOther: true},
	} {
		t.Run(name, func(t *testing.T) {
			clients := firstCase(t, threeRegions+"workload: {sessions: 4, weights: {a: 1}, session: {failover: 100ms}}").Config.Clients()
			self, other := clients[0], clients[3] // they prefer the same one of the three nodes
			send := func(c *sim.Client, kind consistency.Kind, at time.Duration) sim.Request {
				r := sim.Request{Due: at, Begin: at}
				for c.Operation(r.Ordinal).Kind != kind {
					r.Ordinal++
				}
				return c.Route(r)
			}

			put := send(self, consistency.Put, sentAt)
			for _, kind := range tt.serves {
				other.Ended(send(other, kind, sentAt), sentAt+time.Millisecond, true)
			}
			self.Ended(put, failedAt, false)
			gotSelf := send(self, consistency.Get, tt.at).Machine != put.Machine
			gotOther := send(other, consistency.Get, tt.at).Machine != put.Machine
			if gotSelf != tt.wantSelf || gotOther != tt.wantOther {
				t.Errorf("the clients avoid the node: %t and %t, want %t and %t", gotSelf, gotOther, tt.wantSelf, tt.wantOther)
			}
		})
	}
}

func TestNodeIsNotBlamedForTheQueueOfItsClient(t *testing.T) {
	c := firstCase(t, threeRegions+"workload: {session: {failover: 100ms}}").Config.Clients()[0]
	late := c.Route(sim.Request{Due: 0, Begin: sim.Timeout - time.Millisecond})
	c.Ended(late, sim.Timeout, false)
	if next := c.Route(sim.Request{Due: sim.Timeout, Begin: sim.Timeout}); next.Machine != late.Machine {
		t.Error("the client avoids a node that had only 1 ms to respond")
	}
}

func TestClientLeavesARegionThatServesOnlyOthers(t *testing.T) {
	clients := firstCase(t, far+"workload: {weights: {a: 1}, mix: {get: 100%}, session: {failover: 1s, failback: 5s}}").Config.Clients()
	self, other := clients[0], clients[1]
	waiting := self.Route(sim.Request{})
	other.Ended(other.Route(sim.Request{}), time.Millisecond, true)
	self.Ended(waiting, time.Second, false)
	for at, want := range map[time.Duration]int{time.Second: 1, 6 * time.Second: 0} {
		if got := self.Route(sim.Request{Due: at, Begin: at}).Machine; got != want {
			t.Errorf("at %v the client asks machine %d, want %d", at, got, want)
		}
	}
}

func TestClientsFindTheNodeThatReturnsFirst(t *testing.T) {
	mustHold(t, threeRegions+`time: {formed: true, run: 10s}
workload: {sessions: 100, weights: {a: 1}, mix: {get: 100%}, session: {failover: 200ms, failback: 1m}}
faults: [{at: 0s, for: 10s, do: proc.crash, on: all_but(c)}, {at: 0s, for: 3s, do: proc.pause, on: c}]
assert: [{expect: availability, after: 5s, ge: 100%}]`)
}

func TestBatchingWithARegionOfTwoIsNoted(t *testing.T) {
	r := run(t, strings.Replace(threeRegions, "nodes: 3", "nodes: 2", 1)+"time: {formed: true, run: 1s}\nstore: {propagation: batched}")
	if !strings.Contains(r.Summary(), "hardly batches") {
		t.Errorf("want a note about the region of two nodes: %s", r.Summary())
	}
}

func TestRecoveryPoint(t *testing.T) {
	const cutOff = "{at: 2s, for: 8s, do: net.isolate, on: a}, "
	for name, c := range map[string]struct {
		store, write, faults string
		want, tolerance      float64 // in seconds
	}{
		"the region writes the same keys after it returns": {
			faults: cutOff + "{at: 6s, for: 4s, do: proc.wipe, on: a}", want: 4, tolerance: 0.2,
		},
		"a node is lost again later": {
			faults: cutOff + "{at: 5s, for: 5s, do: proc.wipe, on: a}, {at: 20s, for: 1s, do: proc.wipe, on: a-1}", want: 3, tolerance: 0.2,
		},
		"another node of the region has the writes": {
			write: "region", faults: cutOff + "{at: 6s, for: 4s, do: proc.wipe, on: a-1}",
		},
		"writes wait for all regions": {
			write: "all", faults: cutOff + "{at: 6s, for: 4s, do: proc.wipe, on: a}",
		},
		"the regions lose their disks one after another": {
			write: "all", faults: "{at: 2s, for: 1s, do: proc.wipe, on: a}, {at: 12s, for: 1s, do: proc.wipe, on: b}, " +
				"{at: 22s, for: 1s, do: proc.wipe, on: c}",
		},
		"an earlier power cut spares what was synced": {
			store: "sync_interval: 100ms", write: "local", want: 6, tolerance: 0.2,
			faults: cutOff + "{at: 3s, for: 1s, do: proc.crash, on: a}, {at: 8s, for: 2s, do: proc.wipe, on: a}",
		},
		"a power cut takes what waits for a sync": {
			// There are two, because one may come just after a sync.
			store: "sync_interval: 200ms", write: "local", want: 0.11, tolerance: 0.1,
			faults: "{at: 6s, for: 1s, do: proc.crash, on: all}, {at: 16s, for: 1s, do: proc.crash, on: all}",
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := run(t, threeRegions+`time: {formed: true, run: 30s}
store: {`+c.store+`}
workload: {sessions: 30, arrival: {rate: 90/s}, keys: {count: 2}, mix: {put: 100%}, write: `+cmp.Or(c.write, "prefer-region")+`}
faults: [`+c.faults+`]
assert: [{measure: recovery_point}]`)
			wantCode(t, r, scenario.Passed)
			if got := measured(r, 0).Value; math.Abs(got-c.want) > c.tolerance {
				t.Errorf("the recovery point is %g s, want %g ± %g s", got, c.want, c.tolerance)
			}
		})
	}
}

// A crash destroys nothing, and a recovery point of 0 would seem to say that a lost region costs
// nothing.
func TestRecoveryPointNeedsALoss(t *testing.T) {
	r := run(t, threeRegions+`time: {formed: true, run: 3s}
faults: [{at: 1s, for: 1s, do: proc.crash, on: a}]
assert: [{expect: recovery_point, le: 1s}]`)
	if v := r.Verdicts[0]; !v.Unchecked || !strings.Contains(v.Message, "use proc.wipe") {
		t.Errorf("want the advice to use proc.wipe: %s", r.Summary())
	}
}

// Region b needs 1 MB over a link of 100 kB/s, while other clients keep writing.
func TestTimeToConvergeCountsFromTheLastFault(t *testing.T) {
	for name, tt := range map[string]struct{ faults, until string }{
		"a partition":  {faults: "{at: 0s, for: 12s, do: net.isolate, on: b}"},
		"a lost disk":  {faults: "{at: 12s, for: 1s, do: proc.wipe, on: b}"},
		"only a burst": {until: ", until: 500ms"},
	} {
		for _, length := range []string{"30s", "60s"} {
			t.Run(name+" in "+length, func(t *testing.T) {
				wantVerdicts(t, small+`network: {bandwidth: {inter_region: 800Kbit}}
time: {formed: true, run: `+length+`}
faults: [`+tt.faults+`]
workload:
  - {weights: {a: 1}, until: 500ms, sessions: 1, arrival: {model: closed, think: 9.4ms}, keys: {count: 1000000},
     values: {bytes: 20kB}, mix: {put: 100%}, write: local}
  - {arrival: {rate: 5/s}`+tt.until+`}`, map[string][]string{
					"{expect: converged, ge: 9s, le: 17s}": {"holds"},
					"{always: convergence, within: 9s}":    {"FAILS", "took"},
					"{always: convergence, within: 17s}":   {"holds"},
				})
			})
		}
	}
}

func TestLagAfterARestartIsTheLengthOfTheOutage(t *testing.T) {
	mustHold(t, threeRegions+`time: {formed: true, run: 30s}
faults: [{at: 20s, for: 5s, do: proc.crash, on: a}]
assert: [{expect: furthest_behind, quantile: 100%, ge: 5s, le: 8s}]`)
}

func TestShortInterruptionsBreakNoConnection(t *testing.T) {
	for fault, isLowerBound := range map[string]bool{"net.isolate": true, "proc.pause": false} {
		r := run(t, pair+`network: {matrix_rtt_ms: {a-b: 100}}
time: {formed: true, run: 15s}
workload: {weights: {a: 1}, mix: {put: 100%}}
faults: [{at: 0s, for: 500ms, every: 1s, until: 14s, do: `+fault+`, on: b}]
assert: [{expect: event.peer_down, le: 0}, {expect: propagation, quantile: 95%, le: 1s}]`)
		noted := slices.ContainsFunc(r.Notes, func(note string) bool { return strings.Contains(note, "lower bounds") })
		if noted != isLowerBound {
			t.Errorf("%s: the notes are %q, want one about lower bounds: %t", fault, r.Notes, isLowerBound)
		}
		wantCode(t, r, scenario.Passed)
	}
}

func TestSettleIsForDataAndNotForStatuses(t *testing.T) {
	for store, want := range map[string]scenario.Code{
		"status_interval: 40s":                 scenario.Passed,
		"propagation: batched, bound: 1m":      scenario.Liveness, // the first batch leaves too late
		"status_interval: 40s, strategy: pull": scenario.Liveness, // the writes wait for a status
	} {
		r := run(t, threeRegions+`time: {formed: true, warmup: 4s, run: 2s, settle: 5s}
store: {`+store+`}
workload: {write: local}
assert: [{expect: converged, le: 1s}]`)
		if r.Code() != want {
			t.Errorf("%s: exit code %d, want %d: %s", store, r.Code(), want, r.Summary())
		}
	}
}

func TestOrderIsNotTestedWithoutReadsAndWrites(t *testing.T) {
	for mix, want := range map[string]string{"put": "no reads", "get": "no writes"} {
		r := run(t, far+`time: {formed: true, run: 2s}
workload: {mix: {`+mix+`: 100%}}
assert: [{always: linearizable}, {always: causal}]`)
		if r.Report.Untested != want {
			t.Errorf("%s: Untested is %q, want %q", mix, r.Report.Untested, want)
		}
		if level := r.Report.Level(); level != nil {
			t.Errorf("%s: the level is %v, want none", mix, level)
		}
		for _, v := range r.Verdicts {
			if !v.Unchecked {
				t.Errorf("%s: %s counts as checked: %s", mix, v.Assertion.Text, v.Message)
			}
		}
	}
}
