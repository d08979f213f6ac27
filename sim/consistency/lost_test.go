package consistency_test

import (
	"fmt"
	"strings"
	"testing"

	"hearsay/sim/consistency"
)

// The cases of the definition are in TestLostUpdates of cmd/internal/worker, which gives them both
// to this package and to the Worker gateway.

func lostUpdates(t *testing.T, text string, scope consistency.Scope) *consistency.Finding {
	t.Helper()
	return consistency.Check(&parse(t, text).history, consistency.Options{Scope: scope}).Finding(consistency.NoLostUpdates)
}

// Each side of a partition reads only its own writes, so every change of sides loses an update.
func TestLostUpdatesInAPartition(t *testing.T) {
	const text = `
10-10 s1 a get x -
10-11 s1 a put x 10@a
20-20 s1 a get x 10@a
20-21 s1 a put x 20@a
30-30 s1 a get x 20@a
30-31 s1 a put x 30@a
40-40 s2 b get x -
40-41 s2 b put x 40@b # replaces 30@a
50-50 s2 b get x 40@b
50-51 s2 b put x 50@b
60-60 s1 a get x 30@a
60-61 s1 a put x 60@a # replaces 50@b`
	if f := lostUpdates(t, text, consistency.Scope{}); f.Violations != 2 || f.Checked != 6 {
		t.Errorf("%d of %d puts are lost updates, want 2 of 6", f.Violations, f.Checked)
	}
	if f := lostUpdates(t, text, consistency.Scope{From: 50}); f.Violations != 1 || f.Checked != 2 {
		t.Errorf("%d of the last %d puts are lost updates, want 1 of 2", f.Violations, f.Checked)
	}
}

func TestLostUpdatesIgnoreArrivals(t *testing.T) {
	if f := lostUpdates(t, "0-1 s1 a get x -\napplied a x 2@b at=2\n4-5 s1 a put x 4@a", consistency.Scope{}); !f.Holds() {
		t.Errorf("a version that no client knows of counts: %s", f.Message)
	}
}

func TestOnlyTheLatestReadsWithoutASessionWait(t *testing.T) {
	const limit = 64 // maxUnusedReads
	text := strings.Repeat("0-1 someone a get x -\n", limit+1)
	for i := range limit + 1 {
		text += fmt.Sprintf("%d-%[1]d someone a put x %[1]d@a\n", i+2)
	}
	f := lostUpdates(t, text, consistency.Scope{})
	if f.Checked != limit {
		t.Errorf("%d puts count as based on a read, want %d", f.Checked, limit)
	}
	if f.Undecided != limit-1 || !f.Holds() {
		t.Errorf("%d puts are undecided and %d are violations, want all but the first undecided", f.Undecided, f.Violations)
	}
	if !strings.Contains(f.Message, "may have been") {
		t.Errorf("the message is %q, want it to say that the loss is only possible", f.Message)
	}
}
