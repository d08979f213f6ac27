package diagnosis

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/client"
)

func TestSnapshotIsListedOnce(t *testing.T) {
	for _, blocking := range []bool{false, true} {
		snapshot := &client.Snapshot{Blocking: blocking}
		status := &client.Status{Freshness: client.Freshness{Snapshot: snapshot}}
		if blocking {
			status.NotReady = snapshot.String()
		}
		got := NodeStatus{Member: true, Status: status}.problems("a")
		if want := []string{"is " + snapshot.String()}; !slices.Equal(got, want) {
			t.Errorf("with Blocking = %v the problems are %q, want %q", blocking, got, want)
		}
	}
}

// A drained node that keeps running gets no more writes, which says nothing about the cluster.
func TestDrainedNodeIsNotLate(t *testing.T) {
	for state, wantLate := range map[string]bool{"active": true, "removed": false} {
		statuses := healthy("a", "b", "c")
		statuses[2].State = state
		statuses[2].Freshness.RegionStaleness = new(70.0)
		statuses[2].Freshness.ExceededSince = time.Unix(1, 0)
		merged := MergeStatus(statuses)
		if verdict, text := merged.timeliness(); (verdict == Late) != wantLate {
			t.Errorf("with a node that is %s, the status says: %s", state, text)
		}
		if got := strings.Contains(strings.Join(merged.Problems, " "), "bound is exceeded"); got != wantLate {
			t.Errorf("with a node that is %s, the problems are %q", state, merged.Problems)
		}
	}
}
