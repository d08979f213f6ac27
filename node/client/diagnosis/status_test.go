package diagnosis

import (
	"slices"
	"testing"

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
