package consistency_test

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// Node a acknowledges a write at level local at the time 5. A read at node b misses it at the time
// 50, and states a staleness of 10.
func TestStalenessCoversLocalWrites(t *testing.T) {
	const a, b, c = 0, 1, 2
	during := func(from, to int64) consistency.Window { return consistency.Window{From: from, To: to} }
	loses := func(w consistency.Window, nodes ...uint32) (o consistency.Options) {
		for _, node := range nodes {
			o.DiskLosses = append(o.DiskLosses, consistency.DiskLoss{Node: node, Window: w})
		}
		return o
	}
	forgotten := []consistency.Absence{{Node: a, Window: during(20, 99)}}
	for _, tt := range []struct {
		name             string
		options          consistency.Options
		ofRegion, copied bool // copied: node c has the write
		honest           bool
	}{
		{name: "without faults"},
		{name: "the read asks for the region staleness", ofRegion: true, honest: true},
		{name: "the write is lost with its disk", options: loses(during(20, 30), a), honest: true},
		{name: "the disk is lost only after the read", options: loses(during(60, 70), a)},
		{name: "the disk was lost before the write", options: loses(during(0, 1), a)},
		{name: "another disk is lost", options: loses(during(20, 30), c)},
		{name: "a copy survives", options: loses(during(20, 30), a), copied: true},
		{name: "the copy is lost too", options: loses(during(20, 30), a, c), copied: true, honest: true},
		{name: "the node is forgotten", options: consistency.Options{Absences: forgotten}, honest: true},
		{name: "the node gives up its data", options: consistency.Options{Removed: []uint32{a}}, honest: true},
	} {
		var h consistency.History
		for _, name := range []string{"a", "b", "c"} {
			h.Node(name, "region")
		}
		v := store.Version{Timestamp: clock.Timestamp{Wall: 3}, Origin: store.Origin{Node: "a"}}
		h.Add(consistency.Op{Kind: consistency.Put, Node: a, Key: "k", Invoked: 2, Returned: 5, Version: v, Local: true})
		h.Add(consistency.Op{
			Kind: consistency.Get, Session: 1, Node: b, Key: "k", Invoked: 50, Returned: 51,
			Staleness: 10 * time.Nanosecond, StalenessOfRegion: tt.ofRegion,
		})
		if tt.copied {
			h.AddApplied(c, h.Key("k"), v, 8)
		}
		if f := h.Index(tt.options).ResponseClaims()[1]; f.Checked != 1 || (f.Violations == 0) != tt.honest {
			t.Errorf("%s: %d of %d reads violate %s, want honest: %v", tt.name, f.Violations, f.Checked, f.Property, tt.honest)
		}
	}
}
