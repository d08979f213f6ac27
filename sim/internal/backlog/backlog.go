// Package backlog compares replication between regions with what ideal links would have done.
//
// A [Meter] watches a simulated run, and records which writes each region lacked and when clients
// could first read them there. It looks at disks, read views and the true time, and uses none of
// the nodes' counters.
//
// The same writes are then replayed over an ideal link for each ordered pair of regions. That link
// has the real bandwidth and no delay. It sends each write once, in order, and skips a write that
// has been overwritten before its turn. A backlog consists of the writes that the ideal link sends
// without a pause, so its ideal drain time is its size divided by the bandwidth. Its real drain
// time lasts from the same beginning until the last of those writes has really arrived. Neither
// time includes outages of the link.
//
// Backlogs are delimited by the ideal link because under steady traffic a real link always has a
// write in flight. The whole run would then be one backlog, whose ratio is near 1 however slowly a
// burst drains. A backlog also ends when the real link falls idle, which it may do first if other
// regions help.
package backlog

import (
	"math"
	"time"
)

// never is the time of something that has not happened.
const never time.Duration = math.MaxInt64

// A Result says how well a run used the links between its regions.
type Result struct {
	// Drain is the longest time that any backlog took to drain. Ideal is the longest that any took
	// on an ideal link, which is 0 if the bandwidth is unlimited.
	Drain, Ideal time.Duration
	// Crossings counts how often a write had to enter a region, and NeededBytes is the total size
	// of those writes.
	Crossings   uint64
	NeededBytes int64
	// Undelivered counts the crossings that were not complete when the run ended. In Drain, they
	// arrive at the end of the time that the run had to converge.
	Undelivered uint64
}

// Links has what each link between two regions had to carry during a run.
type Links []link

// Replay returns the result for the writes that a region began to lack in the period [from, until).
func (links Links) Replay(from, until time.Duration) Result {
	return links.replay(func(t transfer) bool { return from <= t.needed && t.needed < until })
}

// Delivered is like Replay, for the writes that arrived in the period.
func (links Links) Delivered(from, until time.Duration) Result {
	return links.replay(func(t transfer) bool { return from <= t.arrived && t.arrived < until })
}

func (links Links) replay(selects func(transfer) bool) (r Result) {
	for i := range links {
		links[i].replay(&r, selects)
	}
	return r
}

// A transfer is a write that has to cross a link.
type transfer struct {
	bytes       int64
	needed      time.Duration // when the receiving region began to lack the write
	overwritten time.Duration // when a newer write to its key became durable, or never
	arrived     time.Duration
	undelivered bool
}

// A period includes the time from, but not the time until.
type period struct{ from, until time.Duration }

func (p period) contains(t time.Duration) bool { return p.from <= t && t < p.until }

// A link leads from one region to another.
type link struct {
	rate      int64         // in bytes per second, or 0 for no limit
	delay     time.Duration // of the real link
	outages   []period      // they do not overlap
	transfers []transfer    // in the order in which they were needed
}

// uptime returns for how long the link has worked until the time t.
func (l *link) uptime(t time.Duration) time.Duration {
	up := t
	for _, o := range l.outages {
		up -= max(min(o.until, t)-o.from, 0)
	}
	return up
}

// replay sends the selected transfers over the ideal link, and adds its backlogs to r.
func (l *link) replay(r *Result, selects func(transfer) bool) {
	// All times are uptimes of the link.
	var began time.Duration      // when the current backlog began
	var idle time.Duration       // when the ideal link will have sent it
	var reallyIdle time.Duration // when the real link had sent it
	for _, t := range l.transfers {
		if !selects(t) {
			continue
		}
		needed, arrived := l.uptime(t.needed), l.uptime(t.arrived)
		if arrived == needed { // the write came through a third region during an outage
			r.count(t)
			continue
		}
		if needed > min(idle, reallyIdle) {
			began = needed
			idle = needed
		}
		reallyIdle = max(reallyIdle, arrived-l.delay)
		if t.overwritten != never && l.uptime(t.overwritten) <= idle {
			continue
		}

		r.count(t)
		if l.rate > 0 {
			idle += time.Duration(t.bytes * int64(time.Second) / l.rate)
		}
		r.Ideal = max(r.Ideal, idle-began)
		r.Drain = max(r.Drain, arrived-began)
	}
}

func (r *Result) count(t transfer) {
	r.Crossings++
	if t.undelivered {
		r.Undelivered++
	}
	r.NeededBytes += t.bytes
}
