package engine

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/fault"
	"hearsay/node/testsupport/testenv"
	"hearsay/sim"
	"hearsay/sim/generate"
)

// A second machine starts on a copy of a disk. One of the two stops, even if the original is down
// or partitioned while the copy starts. In the end each machine runs a node of its own.
func TestCopiedDiskIsDetected(t *testing.T) {
	testenv.LongOnly(t, "simulates many seeds")
	const beforeCopy = 2900 * time.Millisecond
	atOriginal := func(spec fault.Spec, span time.Duration) []sim.Fault {
		return []sim.Fault{{ID: 2, Spec: spec, At: beforeCopy, For: span, On: []int{1}}}
	}
	for _, tt := range []struct {
		name   string
		faults []sim.Fault
	}{
		{"while the original runs", nil},
		{"while the original is down", atOriginal(fault.ProcCrash{}, 4*time.Second)},
		{"while the original is suspended", atOriginal(fault.ProcSuspend{}, 3*time.Second)},
		{"while the original is partitioned", apart(5, beforeCopy, 4*time.Second, 1, 2)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var copied, found uint64
			for seed := range uint64(8) {
				w := newWorld(sim.Config{Seed: seed, Nodes: 5, Regions: 1, For: 16 * time.Second, Faults: append([]sim.Fault{
					{ID: 1, Spec: fault.ProcClone{}, At: 3 * time.Second, For: 6 * time.Second, On: []int{1}},
				}, tt.faults...)})
				if v := w.Run().Violation; v != nil {
					t.Errorf("seed %d: %v", seed, v)
				}
				copied += w.stats.Copied
				found += w.stats.StaleDisksFound
			}
			if copied == 0 {
				t.Error("no disk was copied")
			}
			if found == 0 {
				t.Errorf("none of %d copies was detected", copied)
			}
		})
	}
}

// A peer has a stream to the copy, and reconnects to the original before the copy's machine is back
// as another node. The peer keeps the new stream.
func TestReconnectToOriginal(t *testing.T) {
	for seed := range uint64(10) {
		w := newWorld(sim.Config{Seed: seed, Nodes: 5, Regions: 1, For: 8 * time.Second, Faults: []sim.Fault{
			{ID: 1, Spec: fault.ProcClone{}, At: 3 * time.Second, For: 1500 * time.Millisecond, On: []int{1}},
			{ID: 2, Spec: fault.MemberSuspect{}, At: 2900 * time.Millisecond, For: 1500 * time.Millisecond, On: []int{1}, By: []int{4}},
			// The slow disk delays the detection of the copy.
			{ID: 3, Spec: fault.DiskSlow{By: 1500 * time.Millisecond}, At: 2 * time.Second, For: 3 * time.Second, On: []int{0}},
		}})
		if v := w.Run().Violation; v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
	}
}

// The original of a copied disk was down while its copy ran as the same node. The entries that
// members collected in that time must not count as still needed by the original.
func TestCopyDoesNotBlockCollection(t *testing.T) {
	// The run is a shrunk failure. The random choices of a fault derive from its ID, so the IDs and
	// times must stay exactly as they are.
	const original = 2
	at := func(text string) time.Duration { return sim.Must(time.ParseDuration(text)) }
	cfg := sim.Config{
		Seed: 7000000193, Nodes: 6, Absent: []int{1}, For: at("16.167453536s"),
		NoJitter: true, Links: sim.Streams, GCMinAge: generate.ShortGCAge, MaxValue: 1,
	}
	cfg.Only = []sim.OperationID{{Client: 2, Ordinal: 95}, {Client: 5, Ordinal: 51}, {Client: 5, Ordinal: 63}}
	on := []int{original}
	cfg.Faults = []sim.Fault{
		{ID: 51539607554, Spec: fault.DiskFull{}, At: at("8.674919152s"), For: at("4.857935907s"), On: on},
		{ID: 8589934595, Spec: fault.NetCut{}, At: at("13.007966072s"), For: at("1.386273865s"), From: []int{3, 4, 5}, To: on},
		{ID: 111669149699, Spec: fault.ProcClone{}, At: at("13.595329718s"), For: at("1.286061909s"), On: on},
		{ID: 3, Spec: fault.ProcCrash{}, At: at("13.980370046s"), For: at("1.093541745s"), On: on},
	}
	r := run(cfg)
	if r.Violation != nil {
		t.Error(r.Violation)
	}
	if r.Stats.Copied == 0 {
		t.Error("the run no longer copies a disk")
	}
	if r.Stats.Collected == 0 {
		t.Error("the run no longer collects an entry")
	}
}

// A copied disk may cost both machines their data, because one disk is overwritten and the original
// may be rejected too. The fault is therefore skipped unless a third machine holds all writes.
func TestCopyNeedsAThirdReplica(t *testing.T) {
	w := newWorld(sim.Config{Seed: 1, Nodes: 5, Regions: 1, Faults: []sim.Fault{}})
	advance(w, 5*time.Second)
	setProgress := func(m *machine, p gossip.SavedProgress) {
		text, err := json.Marshal(p)
		if err != nil {
			t.Fatal(err)
		}
		b := m.disk.NewBatch()
		if err := errors.Join(b.SetMeta("progress", text), b.Commit(true)); err != nil {
			t.Fatal(err)
		}
	}
	original := w.fleet.machines[1] // its disk is copied onto that of machine 0
	third := w.fleet.machines[2]
	complete := sim.Must(node.ReadSavedState(third.disk)).Progress
	for _, m := range w.fleet.machines[2:] {
		setProgress(m, gossip.SavedProgress{NeedsSnapshot: true})
	}
	w.injector.diskSwaps.copyDisk(original, &sim.Fault{ID: 1})
	if w.stats.Copied != 0 {
		t.Fatal("the disk of one of the last two replicas was copied onto the other")
	}

	setProgress(third, complete)
	w.injector.diskSwaps.copyDisk(original, &sim.Fault{ID: 1})
	if w.stats.Copied != 1 {
		t.Error("the disk was not copied, although a third machine holds all writes")
	}
}
