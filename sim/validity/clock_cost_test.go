package validity

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/scenario"
	"hearsay/store"
)

// This file tests the table "What a wrong clock costs" of docs/guarantees.md. It derives what each
// client may see from the faults alone, and never asks a node what it thinks of its clock.

// The figures of that table.
const (
	harmlessError = 100 * time.Millisecond
	noticedError  = 2 * time.Second // a larger error is always outvoted by a correct majority
	leaseRenewal  = 500 * time.Millisecond
	allowance     = 5 * time.Second // for a write to arrive, or for nodes to connect again
	smallStep     = time.Minute
	resumeTime    = 2 * time.Second // from a correction until writes are accepted
	compareTime   = time.Second     // from a step of all clocks until writes are accepted
)

// The course of each run. By clocksWrongAt, the nodes have forgotten the clocks that they exchanged
// when they connected, and know only those of their neighbors.
const (
	clockWarmup   = 17 * time.Second
	clocksWrongAt = 8 * time.Second
	clocksRightAt = 32 * time.Second
	day           = 24 * time.Hour
	endless       = 1000 * time.Hour
)

// A clockGroup is a cluster, and the nodes in it whose clocks go wrong.
type clockGroup struct {
	name  string
	sizes [3]int   // of us-east, eu-west and sa-east
	wrong []string // nodes or regions
}

var clockRegions = []string{"us-east", "eu-west", "sa-east"}

var clockGroups = []clockGroup{
	{"one of three", [3]int{1, 1, 1}, []string{"us-east"}},
	{"two of three", [3]int{1, 1, 1}, []string{"eu-west", "sa-east"}},
	{"one of five", [3]int{2, 2, 1}, []string{"us-east-1"}},
	{"a region of two", [3]int{2, 2, 1}, []string{"us-east"}},
	{"three of five", [3]int{2, 2, 1}, []string{"us-east", "sa-east"}},
	{"all", [3]int{2, 2, 1}, clockRegions},
	{"a region of three", [3]int{3, 3, 3}, []string{"us-east"}},
	{"two neighbors", [3]int{3, 3, 3}, []string{"us-east-1", "us-east-2"}},
}

// A secondFault is the outage that accompanies the wrong clocks, if any.
type secondFault struct {
	name, do, on string
	from, until  time.Duration
}

var outages = []secondFault{
	{name: "alone"},
	{"in a partition that heals first", "net.isolate", "us-east", time.Second, 20 * time.Second},
	{"in a long partition", "net.isolate", "us-east", time.Second, 48 * time.Second},
	{"before a partition", "net.isolate", "us-east", 16 * time.Second, 48 * time.Second},
	{"before a restart", "proc.crash", "us-east-1", 16 * time.Second, 19 * time.Second},
	{"as a peer restarts", "proc.crash", "eu-west-1", clocksWrongAt + 50*time.Millisecond, 24 * time.Second},
	{"beside a dead member", "proc.crash", "eu-west-1", time.Second, endless},
}

// A clockCase is one run: some clocks are off by an error from clocksWrongAt until clocksRightAt.
type clockCase struct {
	group  clockGroup
	err    time.Duration
	drifts bool // the error builds up gradually
	outage secondFault
}

func clockCases() (all []clockCase) {
	const ms = time.Millisecond
	for _, group := range clockGroups {
		sizes := []time.Duration{harmlessError, 400 * ms, 1500 * ms, 2500 * ms, 12 * time.Second, time.Minute, 70 * time.Second, day}
		if group.sizes[0] == 3 {
			sizes = []time.Duration{400 * ms, 12 * time.Second, day} // nine nodes are slow to simulate
		}
		for _, o := range outages {
			for _, sign := range []time.Duration{1, -1} {
				for _, size := range sizes {
					all = append(all, clockCase{group: group, err: sign * size, outage: o})
				}
				all = append(all, clockCase{group: group, err: sign * 2400 * ms, drifts: true, outage: o})
			}
		}
	}
	return all
}

func TestCostOfWrongClocks(t *testing.T) {
	testenv.LongOnly(t, "simulates about 900 scenarios")
	for _, c := range clockCases() {
		t.Run(c.String(), c.test)
	}
}

// Each of these cases depends on another rule.
func TestCostOfSomeWrongClocks(t *testing.T) {
	all := clockCases()
	for _, name := range []string{
		"all step -400ms alone",
		"all step 24h0m0s alone",
		"all step -1m10s beside a dead member",
		"one of five step 1.5s alone",
		"one of three step -12s alone",
		"one of three step 24h0m0s as a peer restarts",
		"one of three step 1m0s in a partition that heals first",
		"one of three step 24h0m0s in a partition that heals first",
		"two of three step -12s before a partition",
		"a region of two step 24h0m0s before a partition",
		"a region of two step 24h0m0s before a restart",
		"a region of three step 24h0m0s alone",
		"two neighbors step 12s alone",
	} {
		i := slices.IndexFunc(all, func(c clockCase) bool { return c.String() == name })
		if i < 0 {
			t.Fatalf("there is no case %q", name)
		}
		t.Run(name, all[i].test)
	}
}

func (c clockCase) String() string {
	how := "step"
	if c.drifts {
		how = "drift"
	}
	return fmt.Sprintf("%s %s %v %s", c.group.name, how, c.err, c.outage.name)
}

func (c clockCase) nodes() (names []string) {
	for i, region := range clockRegions {
		for n := range c.group.sizes[i] {
			names = append(names, fmt.Sprintf("%s-%d", region, n+1))
		}
	}
	return names
}

// end returns a time by which all is well again.
func (c clockCase) end() time.Duration {
	end := clocksRightAt + allowance
	if c.outage.until != endless {
		end = max(end, c.outage.until+allowance)
	}
	return end + 2*allowance
}

// scenario has one client at each node, which hardly ever uses a key twice. A write has to reach
// two other regions, and may cross twice as often.
func (c clockCase) scenario() string {
	var regions, faults []string
	for i, region := range clockRegions {
		regions = append(regions, fmt.Sprintf("{id: %s, nodes: %d}", region, c.group.sizes[i]))
	}
	const span = clocksRightAt - clocksWrongAt
	do := fmt.Sprintf("clock.step, by: %v", c.err)
	if c.drifts {
		do = fmt.Sprintf("clock.drift, ppm: %d", c.err*1e6/span)
	}
	const line = "{at: %v, for: %v, on: %s, do: %s}"
	for _, on := range c.group.wrong {
		faults = append(faults, fmt.Sprintf(line, clocksWrongAt, span, on, do))
	}
	if o := c.outage; o.do != "" {
		faults = append(faults, fmt.Sprintf(line, o.from, min(o.until, c.end())-o.from, o.on, o.do))
	}
	return fmt.Sprintf(`scenario: v1
name: wrong-clocks
time: {warmup: %v, run: %v, formed: true}
topology: {regions: [%s]}
workload: {sessions: %d, place: by-node, arrival: {model: closed, think: 400ms}, keys: {count: 1000000}, mix: {get: 40%%, put: 60%%}}
faults: [%s]
assert: [{always: contract}, {expect: wan_crossings_per_write, le: 4}]`,
		clockWarmup, c.end(), strings.Join(regions, ", "), len(c.nodes()), strings.Join(faults, ", "))
}

func (c clockCase) isWrong(n string) bool {
	return c.err.Abs() > harmlessError && slices.ContainsFunc(c.group.wrong, func(on string) bool { return strings.HasPrefix(n, on) })
}

func (c clockCase) allWrong() bool { return slices.Equal(c.group.wrong, clockRegions) }

// separates reports whether the outage keeps a from b. A node that is down is kept from itself.
func (o secondFault) separates(a, b string) bool {
	hitsA, hitsB := strings.HasPrefix(a, o.on), strings.HasPrefix(b, o.on)
	if o.do == "proc.crash" {
		return hitsA || hitsB
	}
	return hitsA != hitsB
}

// affects reports whether a request that begins at the given time can meet the outage, or the
// seconds in which the nodes connect again.
func (o secondFault) affects(at time.Duration) bool {
	return o.do != "" && o.from-2*time.Second <= at && at < o.until+allowance
}

// margin returns the correct clocks minus the wrong ones that n reaches, including its own.
func (c clockCase) margin(n string, at time.Duration) (votes int) {
	for _, other := range c.nodes() {
		switch {
		case other != n && c.outage.from <= at && at < c.outage.until && c.outage.separates(n, other):
		case c.isWrong(other):
			votes--
		default:
			votes++
		}
	}
	return votes
}

// isMisled reports whether the clock of n is ahead, and is not outvoted from the beginning.
func (c clockCase) isMisled(n string) bool {
	// A node that restarts believes the first two peers that agree with it.
	believesRegion := c.outage.separates(n, n) && c.isWrong("us-east-3") && c.group.sizes[0] == 3
	unnoticed := c.err <= noticedError || c.drifts || c.margin(n, clocksWrongAt) <= 0 || c.margin(n, 0) <= 0 || believesRegion
	return c.err > 0 && c.isWrong(n) && unnoticed
}

// maxLead returns how far a timestamp that is issued at the given time may be ahead of that time.
// After the correction, a lead shrinks by a second every two.
func (c clockCase) maxLead(at time.Duration) time.Duration {
	if !slices.ContainsFunc(c.nodes(), c.isMisled) {
		return noticedError
	}
	shrinksFrom := clocksRightAt
	if c.err <= smallStep {
		shrinksFrom += c.err // the node doubts the correction until its clock has caught up
	}
	return noticedError + max(0, c.err-max(0, at-shrinksFrom)/2)
}

// mayRefuse reports whether a clock entitles n to refuse a write that begins at the given time.
func (c clockCase) mayRefuse(n string, at time.Duration) bool {
	const inFlight = 100 * time.Millisecond
	within := func(from, span time.Duration) bool { return from-inFlight <= at && at < from+span }
	switch {
	case c.err.Abs() <= harmlessError, at < clocksWrongAt-inFlight, at >= clocksRightAt+resumeTime:
		return false
	case !c.allWrong():
		return c.isWrong(n) || c.margin(n, clocksWrongAt) < 0 || c.margin(n, at) < 0 || c.margin(n, at-allowance) < 0
	default:
		return within(clocksWrongAt, compareTime) || within(clocksRightAt, compareTime)
	}
}

// mustRefuse reports whether a majority has proof against the clock of n at the given time.
func (c clockCase) mustRefuse(n string, at time.Duration) bool {
	isOff := c.isWrong(n) && !c.drifts && c.err.Abs() > noticedError
	isProved := !c.isMisled(n) // the verdict outlasts an outage
	if c.err < 0 {
		isProved = c.margin(n, at) > 0 && !c.outage.affects(at)
	}
	return isOff && isProved && clocksWrongAt+time.Second < at && at < clocksRightAt-time.Second
}

// mayLackRegion reports whether n may fail to confirm a request with its region.
func (c clockCase) mayLackRegion(n string, at time.Duration) bool {
	region := n[:strings.LastIndex(n, "-")]
	for _, step := range []time.Duration{clocksWrongAt, clocksRightAt} {
		if step <= at && at < step+leaseRenewal {
			return true // a step looks like a suspension, which ends a lease
		}
	}
	inOutage := c.outage.affects(at) || c.outage.affects(at-allowance)
	return slices.ContainsFunc(c.nodes(), func(other string) bool {
		isTroubled := c.mayRefuse(other, at) || c.mayRefuse(other, at-allowance)
		if !strings.HasPrefix(other, region) {
			// A region of two has its third grantor elsewhere.
			return isTroubled && inOutage && c.group.sizes[slices.Index(clockRegions, region)] == 2
		}
		return isTroubled || (inOutage && c.outage.separates(n, other))
	})
}

// arrivesBy returns when a write that from accepted at the given time must have reached to. No
// clock has any part in that.
func (c clockCase) arrivesBy(from, to string, at time.Duration) time.Duration {
	due := at + allowance
	if c.outage.affects(at) {
		due += allowance
	}
	if c.outage.separates(from, to) && due > c.outage.from {
		due = max(due, c.outage.until+2*allowance)
	}
	return due
}

func (c clockCase) test(t *testing.T) {
	t.Parallel()
	r := run(t, c.scenario())
	if v := r.Result.Violation; v != nil {
		t.Fatalf("%v\n%s", v, c.scenario())
	}

	if !r.Result.Finished {
		t.Fatalf("%s\n%s", r.Unchecked(), c.scenario())
	}

	if traffic := r.Verdicts[1]; !traffic.Holds {
		t.Errorf("%s: %s\n%s", traffic.Assertion.Text, traffic.Message, c.scenario())
	}

	fates := fatesOf(r)
	requests := map[string]int{}
	for _, op := range r.History.Ops() {
		n := r.History.Nodes()[op.Node]
		at := op.Invoked - clockWarmup
		requests[n]++
		problem := c.judgeResponse(op, n, at)
		if problem == "" && op.Kind == consistency.Put && op.Outcome == consistency.OK && fates.puts[op.Key] == 1 {
			problem = c.judgeFate(op, n, at, fates)
		}
		if problem != "" {
			t.Fatalf("the %v at %s at %v %s\n%s", op.Kind, n, at.Round(time.Millisecond), problem, c.scenario())
		}
	}
	for _, n := range c.nodes() {
		if requests[n] < 20 {
			t.Errorf("%s got only %d requests", n, requests[n])
		}
	}
}

// judgeResponse says what is wrong with the response of n to op, or returns "".
func (c clockCase) judgeResponse(op consistency.Op, n string, at time.Duration) string {
	isRead := op.Kind == consistency.Get
	restarts := c.outage.separates(n, n) && (c.outage.affects(at) || c.outage.affects(at-time.Second))
	if op.Outcome != consistency.OK {
		// The client gives up after the 2 s for which a write may wait for its region.
		waited := op.Outcome == consistency.Info && c.mayLackRegion(n, at)
		if restarts || (!isRead && (waited || c.mayRefuse(n, at))) {
			return ""
		}
		return "fails: " + op.Refusal.Error()
	}
	confirmed := op.Region || (!isRead && !op.Local)
	switch {
	case c.mustRefuse(n, at) && !isRead:
		return "is accepted under a clock that is outvoted"
	case c.mustRefuse(n, at) && confirmed && !restarts: // reads do not wait for the comparison of clocks
		return "is not marked stale under a clock that is outvoted"
	case !confirmed && !c.mayLackRegion(n, at):
		return "is not confirmed by its region"
	}
	return ""
}

// judgeFate says what is wrong with the fate of the acknowledged put op, which is the only one
// to its key, or returns "".
func (c clockCase) judgeFate(op consistency.Op, n string, at time.Duration, fates writeFates) string {
	v := op.Version
	ahead := v.Timestamp.Wall.Sub(sim.TimeAt(op.Returned))
	switch {
	case string(v.Origin.Node) != n:
		return "shows that the node was removed"
	case ahead > c.maxLead(at):
		return fmt.Sprintf("has a timestamp that is %v ahead", ahead)
	case !fates.kept[v]:
		return "is lost"
	}
	for _, to := range c.nodes() {
		due := c.arrivesBy(n, to, at)
		arrival, arrived := fates.arrivals[delivery{version: v, node: to}]
		if to != n && due < c.end() && (!arrived || arrival > due) {
			return fmt.Sprintf("has not reached %s by %v", to, due.Round(time.Millisecond))
		}
	}
	return ""
}

// writeFates says what became of the writes of a run.
type writeFates struct {
	puts     map[string]int // by key
	kept     map[store.Version]bool
	arrivals map[delivery]time.Duration
}

type delivery struct {
	version store.Version
	node    string
}

func fatesOf(r *scenario.Run) writeFates {
	fates := writeFates{puts: map[string]int{}, kept: map[store.Version]bool{}, arrivals: map[delivery]time.Duration{}}
	for _, op := range r.History.Ops() {
		if op.Kind == consistency.Put {
			fates.puts[op.Key]++
		}
	}
	for held := range r.History.FinalVersions() {
		fates.kept[held.Version] = true
	}
	for applied := range r.History.Applied() {
		d := delivery{version: applied.Version, node: r.History.Nodes()[applied.Node]}
		if _, again := fates.arrivals[d]; !again {
			fates.arrivals[d] = time.Duration(applied.At) - clockWarmup
		}
	}
	return fates
}

func TestWritesFromTheFutureAreNotDelayed(t *testing.T) {
	const head = `scenario: v1
name: future-writes
time: {warmup: 3s, run: 40s, formed: true}
topology: {regions: [{id: us-east, nodes: 2}, {id: eu-west, nodes: 2}]}
`
	const slightlyOff = `workload: {sessions: 8, arrival: {rate: 40/s}, keys: {count: %d}, mix: {put: 100%%}, write: local}
faults: [{at: 1s, for: 39s, do: clock.step, on: eu-west-1, by: %s}]
assert: [{always: contract}, {expect: propagation, quantile: 100%%, le: 200ms}]`
	for name, text := range map[string]string{
		"a clock is a little ahead":          fmt.Sprintf(slightlyOff, 1000000, "1500ms"),
		"and its node keeps rewriting a key": fmt.Sprintf(slightlyOff, 1, "1500ms"),
		"a clock is behind a rewritten key":  fmt.Sprintf(slightlyOff, 1, "-1500ms"),
		"a relay has entries from the future": `store: {bound: 10s}
workload: {sessions: 8, arrival: {rate: 20/s}, keys: {count: 50}, mix: {put: 100%}}
faults:
  - {at: 1s, for: 10s, do: net.isolate, on: us-east-1}
  - {at: 7s, for: 33s, do: clock.step, by: 1h, on: us-east-1}
assert: [{always: contract}]`,
	} {
		t.Run(name, func(t *testing.T) { mustHold(t, head+text) })
	}
}

// Every write seems to come from the future to a node whose clock is behind. The writes need a
// sixth of the link that it shares with its neighbors, and must cross that link no more often than
// usual.
func TestClockThatIsBehindDelaysNoWrite(t *testing.T) {
	const text = `scenario: v1
name: clock-behind
time: {warmup: 3s, run: 45s, formed: true}
topology: {regions: [{id: us-east, nodes: 3}, {id: eu-west, nodes: 3}]}
network: {bandwidth: {inter_region: 2Mbit}}
workload: {sessions: 60, weights: {us-east: 1}, arrival: {rate: 20/s}, keys: {count: 1000000}, values: {bytes: 2kB}, mix: {put: 100%%}}
faults: [{at: 1s, for: 44s, do: clock.step, on: eu-west-1, by: -20s}%s]
assert:
  - {always: contract}
  - {expect: wan_crossings_per_write, le: 2}
  - {expect: propagation, quantile: 100%%, le: 5s}`
	for name, fault := range map[string]string{
		"every push arrives":   "",
		"some pushes are lost": `, {at: 1s, for: 44s, do: net.drop, p: 2%, link: "all -> eu-west-1"}`,
	} {
		t.Run(name, func(t *testing.T) { mustHold(t, fmt.Sprintf(text, fault)) })
	}
}

// The clocks of each region are ahead by one of the steps for a few seconds. The replicas then
// converge as soon as they would with correct clocks.
func TestReplicasConvergeAfterAllClocksWereAhead(t *testing.T) {
	for _, tt := range []struct{ name, steps, fault string }{
		{name: "by the same amount", steps: "3m 3m 3m"},
		{name: "by different amounts", steps: "3m 2h"},
		{"in two steps that overlap", "61m 61m", "{at: 1s, for: 2s, do: clock.step, by: 24h, on: all}"},
		{"a lone member admits the other", "3m 3m", "{at: 0s, for: 6s, do: member.leave, on: eu-west}"},
		{"a lone member has restarted", "2h", "{at: 6s, for: 10ms, do: proc.crash, on: all}"},
		{"beside a node that has no error", "3m 3m 3m", "{at: 2s, for: 4s, do: proc.wipe, on: us-east}"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			steps := strings.Fields(tt.steps)
			var faults []string
			for i, by := range steps {
				faults = append(faults, fmt.Sprintf("{at: 1s, for: %ds, do: clock.step, by: %s, on: %s}", 2+i, by, clockRegions[i]))
			}
			mustHold(t, fmt.Sprintf(`scenario: v1
name: all-ahead
time: {run: 8s}
topology: {regions: [%s]}
store: {status_interval: 1s}
faults: [%s]
assert: [{always: contract}, {always: convergence}]`,
				strings.Join(clockRegions[:len(steps)], ", "), strings.Join(append(faults, tt.fault), ", ")))
		})
	}
}

// A node whose clock is far ahead reports its clock, and the propagation bound only if it does miss
// writes for that long.
func TestClockThatIsAheadRaisesOnlyTrueAlarms(t *testing.T) {
	const text = `scenario: v1
name: clock-ahead
time: {run: 22s, formed: true}
store: {bound: 5s}
topology: {regions: [{id: us-east, nodes: 3}, {id: eu-west, nodes: 3}]}
workload: {sessions: 6, arrival: {rate: 5/s}}
assert:
  - {always: contract}
  - {expect: event.clock_skew_detected, ge: 1}
  - {expect: event.propagation_bound_exceeded, within: 15s, le: 0}
  - {expect: event.propagation_bound_exceeded, after: 15s, within: 3s, ge: 1, le: 1}
faults:
  - {at: 2s, for: 20s, do: clock.step, by: 1h, on: us-east-1}
  - {at: 12s, for: 10s, do: net.isolate, on: us-east-1}
`
	t.Run("the clock jumps", func(t *testing.T) { mustHold(t, text) })
	t.Run("the node starts with it", func(t *testing.T) { mustHold(t, text+"  - {at: 1s, for: 2s, do: proc.crash, on: us-east-1}") })
}

// The bookmarks from before the step are ahead of every clock, but the nodes have their writes.
func TestRequestsWithBookmarksSucceedAfterAllClocksAreSetBack(t *testing.T) {
	mustHold(t, `scenario: v1
name: bookmarks-ahead
time: {run: 15s}
topology: {regions: [us-east, eu-west, sa-east]}
workload: {sessions: 30, arrival: {rate: 40/s}, mix: {get: 50%, put: 50%}, session: {bookmark: causal}}
faults: [{at: 5s, for: 10s, do: clock.step, on: all, by: -20s}]
assert: [{always: contract}, {always: causal}, {expect: availability, ge: 100%}]`)
}
