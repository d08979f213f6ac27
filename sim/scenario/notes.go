package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/node/fault"
	"hearsay/node/kv/profile"
	"hearsay/sim"
	"hearsay/sim/consistency"
)

// This file has the notes which say that a result describes the set-up of a run, and not only the
// store.

// readsCaches reports whether w may have gets that the caches of workers-kv answer.
func readsCaches(cfg *sim.Config, w *sim.Workload) bool {
	gets := w.Mix.Get > 0 || w.Counter || w.Replay != nil
	return cfg.Profile == profile.WorkersKV && gets && w.Sessions > 0 && !w.Bookmark && !w.Preload
}

// cacheNotes says so if the caches of workers-kv were filling up for more than half of the time in
// which clients read them.
func (r *Run) cacheNotes() []string {
	cfg := &r.Result.Config
	var ttl, end time.Duration
	begin := cfg.For
	for _, w := range cfg.Workloads {
		if readsCaches(cfg, &w) {
			ttl = max(ttl, cmp.Or(w.CacheTTL, profile.DefaultCacheTTL))
			begin = min(begin, w.Begin)
			end = max(end, min(cmp.Or(w.End, cfg.For), cfg.For))
		}
	}
	if ttl == 0 || end-begin >= 2*ttl {
		return nil
	}
	if _, asked := r.answered(consistency.Get.String()); asked == 0 { // a log may have only writes
		return nil
	}
	return []string{fmt.Sprintf("caches begin empty and keep a value for %s, so this run understates how often and how far reads are stale: "+
		"raise time.run, so that clients read for at least %s", fault.FormatDuration(ttl), fault.FormatDuration(2*ttl))}
}

// strategyNotes says so if the file measures propagation, and that describes what runs underneath
// its strategy.
func (r *Run) strategyNotes() []string {
	measuresPushes := func(a Assertion) bool { return a.Subject == "push_time" }
	wasPushed := func(w sim.PushedWrite) bool { return len(w.Reached) > 1 }
	if r.Case.Config.Strategy.IsRelay() || slices.ContainsFunc(r.Case.Asserts, measuresPushes) {
		return nil
	}
	if !slices.ContainsFunc(r.Result.Writes, wasPushed) || !slices.ContainsFunc(r.Case.Asserts, r.overtakesPushes) {
		return nil
	}
	return []string{"writes arrived sooner than a strategy brought them, because a writer always pushes to its own region " +
		"and nodes pull what they lack: for the strategy alone, measure push_time"}
}

// overtakesPushes reports whether a is about propagation, and the pushes of the median write took
// over a quarter longer to reach as many nodes.
func (r *Run) overtakesPushes(a Assertion) bool {
	if a.Subject != "propagation" {
		return false
	}
	median := &Assertion{Permille: thousand / 2, Reach: a.Reach}
	if a.Scope != nil { // push_time can select only a period
		median.Scope = &consistency.Scope{From: a.Scope.From, To: a.Scope.To}
	}
	arrived := r.within(median.Scope).propagation("", median.reach()).Quantile(median.quantile()).Value
	return r.pushTime(median).Value > arrived+arrived/4
}

// FailedWrites counts the puts and deletes that did not succeed in time. A refused write causes no
// conflict and no stale read, so it improves most metrics without appearing in them.
type FailedWrites struct {
	Failed uint64 `json:"failed"`
	Of     uint64 `json:"of"`
	// Unseen counts those of Failed that the file's own results do not show.
	Unseen uint64 `json:"unseen"`
	Reason string `json:"reason,omitempty"` // the most frequent one
}

// FailedWrites returns the failed writes of r.
func (r *Run) FailedWrites() FailedWrites {
	all := r.failedWrites("")
	if all.Failed == 0 || r.Case.Config.Script != nil || r.Case.Scenario == "" {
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
	onlyCounters := workloads != nil && !slices.ContainsFunc(workloads, func(w sim.Workload) bool { return !w.Counter })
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
	if r.Case.Config.Script != nil {
		return nil
	}
	if !r.oftenQueued() && !slices.ContainsFunc(r.Case.Asserts, r.measuresQueues) {
		return nil
	}
	note := "requests waited for their own client, which sends one request at a time; that affects latencies, failures " +
		"and lost updates: raise sessions, unless you study bookmarks or what a single client sees"
	if !r.Case.Logs.IsZero() {
		note += "; in a log, also leave the column client empty"
	}
	return []string{note}
}

// oftenQueued reports whether many requests of some workload were sent late.
func (r *Run) oftenQueued() bool {
	type tally struct{ sent, late int }
	tallies := make([]tally, len(r.Case.Config.Workloads))
	var bySession []*tally
	for i, w := range r.Case.Config.Workloads {
		for range w.Sessions {
			bySession = append(bySession, &tallies[i])
		}
	}
	for i := range uint32(r.History.Len()) {
		op := r.History.Op(i)
		inWorkload := op.Session >= 0 && op.Session < len(bySession)
		if !inWorkload || op.Continues || op.Invoked < r.Case.PreloadEnd() {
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
