package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/node/kv/profile"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/yamlfile"
)

// This file has the notes which say that a result describes the set-up of a run, and not only the
// store.

// readsCaches reports whether w may have gets that the caches of workers-kv answer.
func readsCaches(cfg *sim.Config, w *sim.Workload) bool {
	return cfg.Profile == profile.WorkersKV && w.Sessions > 0 && !w.Bookmark && w.Gets()
}

// cacheNotes says so if the caches of workers-kv were filling up for more than half of the time in
// which clients read them.
func (r *Run) cacheNotes() []string {
	cfg := &r.Result.Config
	var ttl, end time.Duration
	begin := cfg.For
	remedy := "raise time.run"
	for _, w := range cfg.Workloads {
		if !readsCaches(cfg, &w) || w.NewKeys { // no cache has a new key, however long the run is
			continue
		}
		ttl = max(ttl, cmp.Or(w.CacheTTL, profile.DefaultCacheTTL))
		begin = min(begin, max(w.Begin, w.SharesFrom))
		if w.Replay == nil {
			end = max(end, min(cmp.Or(w.End, cfg.For), cfg.For))
		}
		for _, rows := range w.Replay {
			end = max(end, w.Begin+rows[len(rows)-1].At)
			remedy = "replay a longer log"
		}
	}
	if ttl == 0 || end-begin >= 2*ttl {
		return nil
	}
	if _, asked := r.answered(consistency.Get.String()); asked == 0 {
		return nil
	}
	return []string{fmt.Sprintf("caches begin empty and keep a value for %s, so this run understates how often and how far reads are stale: "+
		"%s, so that clients read for at least %s", fault.FormatDuration(ttl), remedy, fault.FormatDuration(2*ttl))}
}

// measuresFreshness reports whether a measures how soon readers get the writes.
func measuresFreshness(a Assertion) bool {
	return a.Verb == Measure && (a.Outcome != "" || slices.Contains([]string{propagation, "stale_reads", "staleness", visibility}, a.Subject))
}

// shortRunNotes says so if the file measures stale reads, and its own time.run is less than twice
// the time for which it hides a write.
func (r *Run) shortRunNotes() []string {
	c := r.Case
	measuresStaleReads := func(a Assertion) bool {
		begins, _ := a.period()
		return measuresFreshness(a) && a.Subject != propagation && a.Outcome == "" && begins < c.Config.Warmup+c.hiddenFor
	}
	if c.defaultLength || c.Config.IsScripted() || c.Config.For-c.Config.Warmup >= 2*c.hiddenFor || !slices.ContainsFunc(c.Asserts, measuresStaleReads) {
		return nil
	}
	return []string{"a run begins with no write on its way, and this one is short for the time that its writes take, " +
		"so it understates how often and how far reads are stale: raise time.run, or leave it out"}
}

// clockNotes says so if the file shifts a clock, and measures only what hides the effect of that on
// the order of writes.
func (r *Run) clockNotes() []string {
	shiftsClock := func(f sim.Fault) bool {
		return !isDrawn(f) && (fault.Is[fault.ClockStep](f.Spec) || fault.Is[fault.ClockDrift](f.Spec))
	}
	hidesOrder := func(a Assertion) bool {
		return a.Verb == Measure && slices.Contains([]string{"stale_reads", "staleness", "conflicts"}, a.Subject)
	}
	const others = "stores with plain timestamps, such as Cassandra, lose more writes to a wrong clock, " +
		"because hearsay lets a write win over all that its node has seen"
	switch asserts := r.Case.Asserts; {
	case !slices.ContainsFunc(r.Case.Config.Faults, shiftsClock), r.Case.fileAsksAbout(consistency.Linearizable):
		return nil
	case slices.ContainsFunc(asserts, func(a Assertion) bool { return a.Verb == Measure && a.Subject == inversions }):
		return []string{others}
	case slices.ContainsFunc(asserts, hidesOrder) && !r.Case.fileAsksAbout(consistency.NoLWWInversion):
		return []string{"a wrong clock makes writes lose to earlier ones, which shows in " + inversions +
			", and not in stale reads or conflicts; " + others}
	}
	return nil
}

// fileAsksAbout reports whether any variant of the file has an assertion about p.
func (c *Case) fileAsksAbout(p consistency.Property) bool {
	return c.file != nil && slices.ContainsFunc(yamlfile.Items(c.file.spec.Assert), func(n object[assertionSpec]) bool {
		return slices.ContainsFunc(verbs, func(verb Verb) bool { return strings.HasPrefix(source(yamlfile.Lookup(n, string(verb))), string(p)) })
	})
}

const inversions = string(consistency.NoLWWInversion) + ".violated"

// overloadNotes says so if the file measures freshness behind a limited link, and its clients
// write more than that link carries until the run ends. Under such a load, the time of a write
// grows in proportion to when it is made, so that of the last quarter is 7/3 of the second one's.
func (r *Run) overloadNotes() []string {
	cfg := &r.Result.Config
	hasEnd := func(w sim.Workload) bool { return w.End > 0 && !w.Preload }
	isLimited := cfg.Network.Rate > 0 || slices.ContainsFunc(cfg.Faults, r.isLastingLimit)
	isPassing := func(f sim.Fault) bool { return !r.isBackground(f) }
	if !isLimited || !slices.ContainsFunc(r.Case.Asserts, measuresFreshness) {
		return nil
	}
	if slices.ContainsFunc(cfg.Workloads, hasEnd) || slices.ContainsFunc(cfg.Faults, isPassing) {
		return nil
	}
	quarter := (cfg.For - cfg.Warmup) / 4
	medianFrom := func(begin time.Duration) int64 {
		period := r.within(&consistency.Scope{From: int64(begin), To: int64(begin + quarter)})
		return period.arrivalTimes("", consistency.Million).Quantile(consistency.Million / 2).Value
	}
	early, late := medianFrom(cfg.Warmup+quarter), medianFrom(cfg.For-quarter)
	if late <= int64(backlogAge) || late <= early*3/2 {
		return nil
	}
	return []string{"the clients write more than a link carries, so its backlog was still growing at the end, " +
		"and a longer run would give worse results: lower the load, or end it with until"}
}

// detourNotes says so if the file measures the effect of a faulty link, and the writes have taken
// another way.
func (r *Run) detourNotes() []string {
	if !slices.ContainsFunc(r.Case.Asserts, measuresFreshness) || !slices.ContainsFunc(r.Case.Config.Faults, r.wasBypassed) {
		return nil
	}
	return []string{"writes went around the faulty link, through other nodes, and arrived sooner than that link could bring them: " +
		"to keep them from a region, put the fault on all of its links, with on: REGION"}
}

// wasBypassed reports whether f cuts or delays a link, and the median write of its first half
// reached the far end sooner than that link allows. Other faults of a link imply no such time, but
// nodes leave the link only by a detour, which they report.
func (r *Run) wasBypassed(f sim.Fault) bool {
	hasThirdParty := len(f.From)+len(f.To) < len(r.Case.Config.Topology.Home)
	if len(f.From) == 0 || len(f.To) == 0 || !hasThirdParty || isDrawn(f) {
		return false
	}
	half := (min(f.At+f.For, r.Result.Config.For) - f.At) / 2
	var least time.Duration // that such a write needs on the link
	if delay, ok := f.Spec.(fault.NetDelay); ok {
		least = delay.By - delay.By/thousand*time.Duration(delay.Jitter.Permille())
	} else if f.IsPartition() {
		least = half
	} else {
		return fault.ClassOf(f.Spec) == fault.Degrades && r.Result.Stats.Count(gossip.DetourTried{}.EventName()) > 0
	}
	if least == 0 || half <= 0 {
		return false
	}
	topology := r.Case.Config.Topology
	during := r.within(&consistency.Scope{Nodes: numbers(f.To), From: int64(f.At), To: int64(f.At + half)})
	median := during.arrivalTimes(topology.Regions[topology.Home[f.From[0]]], consistency.Million).Quantile(consistency.Million / 2)
	return median.Of > 0 && !median.Censored && median.Value < int64(least)
}

// LateWritesSurprise reports whether the late writes of r deserve a note. They do not if the file's
// own fault or limit of bandwidth explains them, unless some never arrived, or the run would
// otherwise seem to have kept the bound because contract holds.
func (r *Run) LateWritesSurprise() bool {
	cfg := &r.Case.Config
	happened := func(f sim.Fault) bool {
		return !slices.ContainsFunc(r.Result.Denials, func(d sim.Denial) bool { return d.Fault != nil && d.Fault.ID == f.ID })
	}
	isExplained := slices.ContainsFunc(cfg.Faults, happened) || (cfg.Network != nil && cfg.Network.Rate > 0)
	contractHolds := func(v Verdict) bool { return v.Assertion.Subject == Contract && v.Holds }
	return r.LateWrites.Late > 0 && (!isExplained || r.LateWrites.NeverArrived > 0 || slices.ContainsFunc(r.Verdicts, contractHolds))
}

// OvertakesPushes reports whether the writes arrived much sooner than the run's strategy brought
// them.
func (r *Run) OvertakesPushes() bool { return r.overtakesPushes(Assertion{Subject: propagation}) }

// strategyNotes says so if the file measures propagation, and that describes what runs underneath
// its strategy.
func (r *Run) strategyNotes() []string {
	measuresPushes := func(a Assertion) bool { return a.Subject == "push_time" }
	if slices.ContainsFunc(r.Case.Asserts, measuresPushes) || !slices.ContainsFunc(r.Case.Asserts, r.overtakesPushes) {
		return nil
	}
	return []string{"writes arrived sooner than a strategy brought them, because a writer always pushes to its own region " +
		"and nodes pull what they lack: for the strategy alone, measure push_time"}
}

// overtakesPushes reports whether a is about propagation, and the pushes of the median write took
// over a quarter longer to reach as many nodes.
func (r *Run) overtakesPushes(a Assertion) bool {
	wasPushed := func(w sim.PushedWrite) bool { return len(w.Reached) > 1 }
	if a.Subject != propagation || r.Case.Config.Strategy.IsRelay() || !slices.ContainsFunc(r.Result.Writes, wasPushed) {
		return false
	}
	median := &Assertion{Permille: thousand / 2, Reach: a.Reach}
	if a.Scope != nil { // push_time can select only a period
		median.Scope = &consistency.Scope{From: a.Scope.From, To: a.Scope.To}
	}
	arrived := r.within(median.Scope).arrivalTimes("", median.reach()).Quantile(median.quantile()).Value
	return r.pushTime(median).Value > arrived+arrived/4
}

// FailedWrites counts the puts and deletes that did not succeed in time. A refused write causes no
// conflict and no stale read, so it improves most metrics without appearing in them.
type FailedWrites struct {
	Failed uint64 `json:"failed"`
	Of     uint64 `json:"of"`
	// Unseen counts those of Failed that the file's own results do not show.
	Unseen uint64       `json:"unseen"`
	Reason node.Refusal `json:"reason,omitempty"` // the most frequent one
}

// FailedWrites returns the failed writes of r.
func (r *Run) FailedWrites() FailedWrites {
	all := r.failedWrites("")
	if all.Failed == 0 || r.Case.Config.IsScripted() || r.Case.Scenario == "" {
		return all // a transcript shows them, and a random run asks no question
	}
	all.Unseen = all.Failed
	for _, a := range r.Case.Asserts {
		if (a.Subject == "latency" && a.Kind != "") || strings.TrimSuffix(a.Subject, ".violated") == "availability" {
			scoped := r.within(a.Scope)
			if scoped.failedWrites(a.Kind).Failed > 0 { // failed puts imply that deletes fail too
				all.Unseen = min(all.Unseen, all.Failed-scoped.failedWrites("").Failed)
			}
		}
	}
	return all
}

// failedWrites counts the writes of one kind, or of both kinds if kind is empty. If all clients
// increment counters, a failed read counts too, because the write that it prepares is never sent.
func (r *Run) failedWrites(kind string) (w FailedWrites) {
	workloads := r.Case.Config.Workloads
	onlyCounters := workloads != nil && !slices.ContainsFunc(workloads, func(w sim.Workload) bool { return !w.Increments() })
	counts := func(k consistency.Kind) bool {
		return (k.IsWrite() || onlyCounters) && (kind == "" || k.String() == kind)
	}
	regions, refusals, _ := r.Index.Availability()
	for _, region := range regions {
		if !counts(region.Kind) {
			continue
		}
		failed := region.Asked - region.Answered
		w.Failed += failed
		w.Of += failed
		if region.Kind.IsWrite() {
			w.Of += region.Answered
		}
	}
	w.Reason, _ = commonestReason(refusals, counts)
	return w
}

// The clients' queues deserve a note if they delay more than one part in queueParts by more than
// queueDelay. With one part in a hundred, 13 of the examples had the note, mostly without cause.
const (
	queueParts = 10
	queueDelay = 10 * time.Millisecond
)

// queueNotes says so if the results depend on requests having waited for their own client. More
// sessions are not always the remedy, because each of them then has less of a past for its bookmark
// to name.
func (r *Run) queueNotes() []string {
	if r.Case.Config.IsScripted() {
		return nil
	}
	if !r.oftenQueued() && !slices.ContainsFunc(r.Case.Asserts, r.measuresQueues) {
		return nil
	}
	note := "requests waited for their own client, which sends one request at a time; that affects latencies, failures " +
		"and lost updates: raise sessions, unless you study bookmarks or what a single client sees"
	if r.Case.Replays() && !r.Case.isAboutSessions() {
		note += "; in a log, also leave the column client empty"
	}
	return []string{note}
}

// oftenQueued reports whether many requests of some workload were sent late.
func (r *Run) oftenQueued() bool {
	type tally struct{ sent, late int }
	tallies := make([]tally, len(r.Case.Config.Workloads))
	measuredFrom := r.Case.MeasuredFrom()
	var bySession []*tally
	for i, w := range r.Case.Config.Workloads {
		for range w.Sessions {
			bySession = append(bySession, &tallies[i])
		}
	}
	for i := range uint32(r.History.Len()) {
		op := r.History.Op(i)
		inWorkload := op.Session >= 0 && op.Session < len(bySession)
		if !inWorkload || op.Continues || op.Invoked < measuredFrom {
			continue
		}
		bySession[op.Session].sent++
		if op.Queued > queueDelay {
			bySession[op.Session].late++
		}
	}
	return slices.ContainsFunc(tallies, func(t tally) bool { return t.late > t.sent/queueParts })
}

// measuresQueues reports whether a, or one of its parts, is about a latency that the queues have
// clearly raised. A few late requests are enough for that at a high quantile.
func (r *Run) measuresQueues(a Assertion) bool {
	switch {
	case a.Subject != "latency":
		return false
	case a.Parts != nil:
		return slices.ContainsFunc(a.Parts, r.measuresQueues)
	}
	index := r.within(a.Scope).Index
	withQueues := index.Latency(a.Kind)
	withoutQueues := index.ServiceTime(a.Kind)
	for _, one := range a.points {
		served := withoutQueues.Quantile(one.quantile()).Value
		added := withQueues.Quantile(one.quantile()).Value - served
		if added > max(served/queueParts, int64(queueDelay)) {
			return true
		}
	}
	return false
}
