package server

import (
	"testing"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/store"
)

func origin(name store.NodeID) store.Origin {
	return store.Origin{Node: name, Incarnation: store.Incarnation{Start: clock.Timestamp{Wall: 1}}}
}

func vector(of ...any) store.VersionVector {
	var w store.VersionVector
	for i := 0; i < len(of); i += 2 {
		w.Set(origin(store.NodeID(of[i].(string))), uint64(of[i+1].(int)))
	}
	return w
}

func TestPeerLag(t *testing.T) {
	own := vector("a", 10, "b", 5)
	tests := []struct {
		name          string
		reported      []store.VersionVector
		ahead, behind uint64
	}{
		{"no report", nil, 0, 0},
		{"equal", []store.VersionVector{vector("a", 10, "b", 5)}, 0, 0},
		{"behind", []store.VersionVector{vector("a", 7)}, 0, 8},
		{"ahead", []store.VersionVector{vector("a", 12, "b", 5, "c", 3)}, 5, 0},
		{"both", []store.VersionVector{vector("a", 11, "b", 1)}, 1, 4},
		{"reported in parts", []store.VersionVector{vector("a", 10), vector("b", 5)}, 0, 0},
		{"an old report comes late", []store.VersionVector{own, vector("a", 3)}, 0, 0},
		{"more origins than the bound", []store.VersionVector{vector("a", 10, "b", 5, "c", 1), vector("d", 9), vector("c", 2)}, 2, 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			p := newPeerTable(3)
			p.update("p", statusOf(own, 9), 1, 1) // ignored while it is down
			p.add("p")
			for _, w := range tt.reported {
				p.update("p", statusOf(w, 0), 1, 1)
			}
			got, known := p.lag("p", own, clock.Timestamp{}, 1)
			if got.missingHere != tt.ahead || got.missingThere != tt.behind || known != (tt.reported != nil) {
				t.Errorf("lag = %d missing here, %d there, known %v, want %d and %d, known %v", got.missingHere, got.missingThere, known, tt.ahead, tt.behind, tt.reported != nil)
			}
			p.remove("p")
			if _, known := p.lag("p", own, clock.Timestamp{}, 1); known {
				t.Error("lag is known of a peer that is down")
			}
		})
	}
}

// statusOf returns a status with a whole vector, or with all changes.
func statusOf(vector store.VersionVector, w int64) *gossip.Status {
	return &gossip.Status{Vector: vector, Hash: 1, Facts: gossip.Facts{Resolved: clock.Timestamp{Wall: w}}}
}

func TestPeerAckedThrough(t *testing.T) {
	p := newPeerTable(3)
	p.add("p")
	p.update("p", statusOf(nil, 5), 1, 1)
	p.update("p", statusOf(nil, 3), 1, 1) // an old report comes late
	if got, _ := p.lag("p", nil, clock.Timestamp{}, 1); got.ackedThrough.Wall != 5 {
		t.Errorf("acked up to %v, want wall 5", got.ackedThrough)
	}
}

// A peer that reports to others still answers this node sometimes. Such an
// answer is no report.
func TestPeerThatReportsToOthers(t *testing.T) {
	p := newPeerTable(3)
	p.add("p")
	answer := &gossip.Status{Vector: vector("a", 1)}
	p.update("p", answer, 1, 1)
	if _, known := p.lag("p", nil, clock.Timestamp{}, 1); known {
		t.Error("an answer counts as a report")
	}
	p.update("p", statusOf(nil, 5), 1, 1)
	p.update("p", answer, 1, maxReportAge)
	if _, known := p.lag("p", nil, clock.Timestamp{}, 1+maxReportAge); !known {
		t.Errorf("the report is forgotten within %v", maxReportAge)
	}
	if _, known := p.lag("p", nil, clock.Timestamp{}, 2+maxReportAge); known {
		t.Errorf("the report still counts after %v", maxReportAge)
	}
}

// An origin that was removed at the stable timestamp is not missing here, even
// if a peer reports it.
func TestRemovedOriginIsNotMissing(t *testing.T) {
	p := newPeerTable(3)
	p.add("p")
	p.update("p", statusOf(vector("former", 7, "present", 3), 0), 1, 1)
	stable := origin("former").Incarnation.Start
	if got, _ := p.lag("p", vector("present", 2), stable, 1); got.missingHere != 1 {
		t.Errorf("%d writes are missing here, want 1", got.missingHere)
	}
}
