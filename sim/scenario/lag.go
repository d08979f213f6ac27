package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"

	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/yamlfile"
)

// This file has the ways in which a file says that a replica lags, and the notes on those that
// model something else.
//
// A net.delay whose field "by" is a range is a lag that each seed draws once. It begins with the
// lead-in, because the first writes after a new delay take several times as long.

// lagsPerLeadIn is how many times as long as the longest lag its lead-in is. A congestion window
// grows once in each round trip, which is twice the lag.
const lagsPerLeadIn = 10

// seedsForALag is the number of seeds below which a result mostly shows which lags were drawn.
const seedsForALag = 30

// isDrawnLag reports whether an item of the list faults is a net.delay with a range.
func (r *reader) isDrawnLag(item ast.Node) bool {
	by := yamlfile.Lookup(item, "by")
	text := r.substitute(by, source(by))
	return fault.Is[fault.NetDelay](r.specOf(item)) && strings.Contains(text, "..") && !strings.Contains(text, "(")
}

// neededByLags returns the lead-in that the drawn lags of a file need.
func (r *reader) neededByLags(s *fileSpec) (needed time.Duration) {
	for _, n := range yamlfile.Items(s.Faults) {
		if r.isDrawnLag(n) {
			needed = max(needed, min(lagsPerLeadIn*r.longest(yamlfile.Lookup(n, "by")), longestSteadyRun))
		}
	}
	return needed
}

// drawLag draws the lag of item, and makes f last from the beginning of the lead-in.
func (p *planner) drawLag(item *faultItem, f *sim.Fault) {
	by := yamlfile.Lookup(item.node, "by")
	if when := cmp.Or(item.At, item.For, item.Every); when != nil {
		p.reject(when, "cannot be combined with a range of delays, which holds for the whole run: remove it, or write by: swarm(%s)", p.text(by))
	}
	p.readsRanges = true
	f.Spec = p.parameters(item.node, f.Spec)
	p.readsRanges = false
	f.At -= p.leadIn
	f.For += p.leadIn
	if p.seeds < seedsForALag {
		p.note(by, "each seed draws one delay from this range, so the result needs many seeds, such as seeds: 200")
	}
}

// lagNotes says so if the file measures the effect of a delay that is not the lag of a replica,
// although it looks like one.
func (r *Run) lagNotes() (notes []string) {
	if !slices.ContainsFunc(r.Case.Asserts, measuresFreshness) {
		return nil
	}
	cfg := &r.Case.Config
	for _, f := range cfg.Faults {
		delay, ok := f.Spec.(fault.NetDelay)
		if !ok || isDrawn(f) {
			continue
		}
		_, puts := r.answered(consistency.Put.String())
		spread := delay.By / thousand * time.Duration(delay.Jitter.Permille())
		if puts > 0 && spread > (cfg.For-cfg.Warmup)/time.Duration(puts) {
			notes = appendNew(notes, []string{fmt.Sprintf("a stream keeps its order, so with this much jitter most writes wait for a slower one: "+
				"for a lag that is anywhere in a range, remove jitter, and write by: %s..%s",
				fault.FormatDuration(delay.By-spread), fault.FormatDuration(delay.By+spread))})
		}
		if delay.OnlyReplication && r.writesWaitFor(f) {
			notes = appendNew(notes, []string{"writes wait for the lagging replica, because by default a write waits for its whole region: " +
				"for an asynchronous replica, set write: local"})
		}
	}
	return notes
}

// writesWaitFor reports whether some workload has writes of the default level, and f affects a link
// within a region.
func (r *Run) writesWaitFor(f sim.Fault) bool {
	cfg := &r.Case.Config
	waits := func(w sim.Workload) bool { return !w.Preload && w.Ack == node.AckPreferRegion && w.Writes() }
	if !slices.ContainsFunc(cfg.Workloads, waits) {
		return false
	}
	for region := range cfg.Topology.Regions {
		for _, from := range cfg.Topology.Machines(region) {
			if slices.ContainsFunc(cfg.Topology.Machines(region), func(to int) bool { return to != from && f.AffectsLink(from, to) }) {
				return true
			}
		}
	}
	return false
}
