package consistency_test

import (
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"hearsay/clock"
	"hearsay/sim/consistency"
	"hearsay/store"
)

var histories = flag.Int("histories", 3000, "how many random histories to check against the definitions")

// random returns a history of at most eight operations with many kinds of errors.
func random(seed uint64) *record {
	rng := rand.New(rand.NewPCG(seed, 1))
	return randomOf(rng, 2+rng.IntN(7))
}

// randomOf returns a history of the given length. Its reads return random writes, and rarely
// impossible ones.
func randomOf(rng *rand.Rand, operations int) *record {
	r := &record{}
	for _, node := range []string{"a", "b"} {
		r.history.Node(node, node)
	}
	for _, key := range []string{"x", "y"} {
		r.history.Key(key)
	}
	ops := r.randomOperations(rng, operations)
	chooseResults(rng, ops)
	for _, op := range ops {
		r.add(op)
		if op.Kind.IsWrite() && op.Outcome != consistency.Fail {
			r.applyAtRandom(rng, op)
		}
	}
	limit := func() time.Duration { return time.Duration(rng.IntN(8)) }
	r.options = consistency.Options{MaxStaleness: limit(), Grace: limit(), ConvergedAt: int64(limit()), MaxOffset: limit()}
	return r
}

// randomOperations returns operations on the nodes and keys of r. Their reads have no results yet.
func (r *record) randomOperations(rng *rand.Rand, operations int) []consistency.Op {
	sessions := 1 + rng.IntN(3)
	keys := 1 + rng.IntN(2)
	outcomes := append(slices.Repeat([]consistency.Outcome{consistency.OK}, 5), consistency.Info, consistency.Fail)
	free := make([]int64, sessions) // by session: when it can continue
	used := map[store.Version]bool{}
	var ops []consistency.Op
	for range operations {
		s := rng.IntN(sessions)
		op := consistency.Op{Session: s, Node: uint32(rng.IntN(2)), Key: r.history.KeyName(uint32(rng.IntN(keys)))}
		op.Invoked = time.Duration(free[s] + rng.Int64N(4))
		op.Returned = op.Invoked + time.Duration(rng.Int64N(8))
		free[s] = int64(op.Returned) + 1
		op.Kind = consistency.Kind(rng.IntN(4))
		if rng.IntN(20) == 0 {
			op.Session = consistency.NoSession
		}
		if op.Kind.IsWrite() {
			op.Tombstone = op.Kind == consistency.Delete
			for used[op.Version] || op.Version == (store.Version{}) {
				op.Version.Timestamp = clock.Timestamp{Wall: 1 + clock.Time(op.Invoked) + clock.Time(rng.Int64N(8)), Logical: uint32(rng.IntN(2))}
				op.Version.Origin.Node = store.NodeID(nodeName(op.Node))
			}
			used[op.Version] = true
			op.Hash = rng.Uint64N(1000) + 1
			op.Outcome = outcomes[rng.IntN(len(outcomes))]
			op.Local = rng.IntN(3) == 0
		} else {
			op.Region = rng.IntN(2) == 0
			op.Staleness = time.Duration(rng.Int64N(12))
			op.StalenessOfRegion = op.Staleness%2 == 0
		}
		ops = append(ops, op)
	}
	return ops
}

// chooseResults makes each read return a random write to its key, or nothing. Rarely, that write
// has failed or begins after the read, or the read returns other content.
func chooseResults(rng *rand.Rand, ops []consistency.Op) {
	rarely := func() bool { return rng.IntN(60) == 0 }
	for i := range ops {
		read := &ops[i]
		if read.Kind.IsWrite() {
			continue
		}
		for _, w := range ops {
			if !w.Kind.IsWrite() || w.Key != read.Key {
				continue
			}
			possible := w.Invoked <= read.Returned && w.Outcome != consistency.Fail
			if (possible && rng.IntN(2) == 0) || rarely() {
				read.Version = w.Version
				read.Hash = w.Hash
				read.Tombstone = w.Tombstone
			}
		}
		if rarely() {
			read.Hash++
		}
	}
}

// applyAtRandom records that a write arrives at each of the two nodes with a probability of three
// quarters.
func (r *record) applyAtRandom(rng *rand.Rand, write consistency.Op) {
	for node := range uint32(2) {
		if rng.IntN(4) > 0 {
			r.addApplied(applied{node: node, key: write.Key, version: write.Version, at: int64(write.Invoked) + rng.Int64N(20)})
		}
	}
}

// failer returns a function like t.Fatalf that also prints the seed and the history.
func (r *record) failer(t *testing.T, seed uint64) func(format string, args ...any) {
	return func(format string, args ...any) {
		t.Helper()
		t.Fatalf("seed %d: %s\n%s", seed, fmt.Sprintf(format, args...), r.text())
	}
}

// TestAgainstDefinitions compares every check with the definition of its property.
func TestAgainstDefinitions(t *testing.T) {
	type count struct{ held, violated int }
	verdicts := map[consistency.Property]count{}
	for seed := range uint64(*histories) {
		r := random(seed)
		report := consistency.Check(&r.history, r.options)
		b := newBrute(r)
		fail := r.failer(t, seed)
		tally := func(p consistency.Property, violated bool) {
			v := verdicts[p]
			if violated {
				v.violated++
			} else {
				v.held++
			}
			verdicts[p] = v
		}
		b.checkOperations(report, tally, fail)
		b.checkOrders(report, tally, fail)
		b.checkMeasures(report, fail)
	}
	for _, p := range slices.Sorted(maps.Keys(verdicts)) {
		if v := verdicts[p]; *histories >= 3000 && min(v.held, v.violated) < 5 {
			t.Errorf("%s held %d times and was violated %d times: too one-sided for this test", p, v.held, v.violated)
		}
	}
}

func (b *brute) checkOperations(report *consistency.Report, tally func(consistency.Property, bool), fail func(string, ...any)) {
	cyclic := b.cyclic()
	if found := report.Finding(consistency.Causal); cyclic && found.Holds() {
		fail("causal holds despite a causal cycle")
	}
	want := b.violations()
	for _, p := range slices.Sorted(maps.Keys(want)) {
		f := report.Finding(p)
		ids := want[p]
		tally(p, len(ids) > 0)
		acrossSessions := p == consistency.Causal || p == consistency.MonotonicWrites || p == consistency.WritesFollowReads
		if cyclic && acrossSessions {
			continue // not checked: the session waits forever
		}
		if int(f.Violations) != len(ids) {
			fail("%s: %d violations, want operations %v; it says %q", p, f.Violations, ids, f.Message)
		}
		if len(ids) == 0 {
			continue
		}
		last := f.Witness[len(f.Witness)-1]
		first := slices.MinFunc(ids, func(i, j int) int { return int(b.record.ops[i].Invoked - b.record.ops[j].Invoked) })
		if !slices.Contains(ids, int(last)) || b.record.ops[last].Invoked != b.record.ops[first].Invoked {
			fail("%s: the witness is %v, want one that ends with operation %d", p, f.Witness, first)
		}
	}
}

// checkOrders compares the finding for Linearizable with a search for a valid order of all
// operations.
func (b *brute) checkOrders(report *consistency.Report, tally func(consistency.Property, bool), fail func(string, ...any)) {
	linearizable := true
	for _, key := range b.keys() {
		inVersionOrder := b.isLinearizable(key)
		linearizable = linearizable && inVersionOrder
		if inVersionOrder && !porcupine.CheckOperations(register, b.operations(key)) {
			fail("key %s is linearizable in the order of versions, but not for Porcupine", key)
		}
	}
	tally(consistency.Linearizable, !linearizable)
	if f := report.Finding(consistency.Linearizable); f.Holds() != linearizable {
		fail("linearizable holds: %v, want %v; it says %q", f.Holds(), linearizable, f.Message)
	}
	if !report.Finding(consistency.NoThinAirReads).Holds() {
		return // the implications assume that every read has a write
	}
	for _, stronger := range report.Findings {
		for _, p := range stronger.Property.Implies() {
			if weaker := report.Finding(p); stronger.Holds() && !weaker.Holds() {
				fail("%s holds but %s does not: %q", stronger.Property, p, weaker.Message)
			}
		}
	}
}

// register is Porcupine's model of a register of versions.
var register = porcupine.Model{
	Init: func() any { return store.Version{} },
	Step: func(state, input, _ any) (bool, any) {
		op := input.(bruteOp)
		return op.write || op.Version == state, op.Version
	},
}

func (b *brute) operations(key string) (ops []porcupine.Operation) {
	for _, op := range b.ops {
		if op.Key == key {
			ops = append(ops, porcupine.Operation{Input: op, Call: op.invoked, Return: op.returned})
		}
	}
	return ops
}

// checkMeasures compares the measurements.
func (b *brute) checkMeasures(report *consistency.Report, fail func(string, ...any)) {
	var stale uint64
	var mostTime int64
	var reads, fresh uint64 // of the reads that follow an acknowledged write
	for _, r := range b.ops {
		if r.write {
			continue
		}
		s, missed := b.staleness(r)
		if missed > 0 {
			stale++
		}
		mostTime = max(mostTime, s)
		var latest *bruteOp
		for i, w := range b.ops {
			if acked(w) && w.Key == r.Key && w.returned < r.invoked && (latest == nil || w.returned >= latest.returned) {
				latest = &b.ops[i]
			}
		}
		if latest != nil {
			reads++
			if r.Version.Compare(latest.Version) >= 0 {
				fresh++
			}
		}
	}

	st := &report.Staleness
	gotTime := st.Time.Quantile(consistency.Million).Value
	if st.Stale != stale {
		fail("%d reads are stale, want %d", st.Stale, stale)
	}
	if gotTime != mostTime {
		fail("the greatest staleness is %d, want %d", gotTime, mostTime)
	}
	for _, pair := range st.Pairs {
		for _, p := range pair.Probes {
			reads--
			if p.Fresh {
				fresh--
			}
		}
	}
	if reads != 0 || fresh != 0 {
		fail("%d reads and %d fresh ones are missing from the probes", int64(reads), int64(fresh))
	}
}

// A period is found by binary search, while Scope.Except examines every operation.
func TestPeriodEqualsExcludingTheRest(t *testing.T) {
	for seed := range uint64(60) {
		r := randomOf(rand.New(rand.NewPCG(seed, 4)), 40)
		from := int64(r.history.Op(0).Invoked)
		to := from + int64(seed) + 1
		rest := []consistency.Window{{From: math.MinInt64, To: from}, {From: to, To: math.MaxInt64}}
		want := r.history.Index(r.options).Within(consistency.Scope{Except: rest}).Check()

		index := r.history.Index(r.options)
		index.Within(consistency.Scope{From: to}).Check() // another scope computes what all of them share
		if got := index.Within(consistency.Scope{From: from, To: to}).Check(); !reflect.DeepEqual(got, want) {
			t.Errorf("seed %d: the report from %d to %d is %+v, want %+v", seed, from, to, got, want)
		}
	}
}

// TestLongHistories covers histories that are too long for the brute-force search for an order.
func TestLongHistories(t *testing.T) {
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 4))
		r := randomOf(rng, 40)
		noTally := func(consistency.Property, bool) {}
		newBrute(r).checkOperations(consistency.Check(&r.history, r.options), noTally, r.failer(t, seed))
	}
}

// altered multiplies all times by factor and shuffles the operations.
func (r *record) altered(factor int64, rng *rand.Rand) *record {
	a := &record{options: r.options}
	for _, name := range []string{"a", "b"} {
		a.history.Node(name, name)
	}
	stretch := func(v *store.Version) { v.Timestamp.Wall *= clock.Time(factor) }
	for _, d := range []*time.Duration{&a.options.MaxStaleness, &a.options.Grace, &a.options.MaxOffset} {
		*d *= time.Duration(factor)
	}
	a.options.ConvergedAt *= factor
	for _, name := range []string{"x", "y"} {
		a.history.Key(name)
	}
	for _, i := range rng.Perm(len(r.ops)) {
		op := r.ops[i]
		op.Invoked *= time.Duration(factor)
		op.Returned *= time.Duration(factor)
		op.Staleness *= time.Duration(factor)
		stretch(&op.Version)
		a.add(op)
	}
	for _, i := range rng.Perm(len(r.applies)) {
		v := r.applies[i]
		stretch(&v.version)
		a.history.AddApplied(v.node, a.history.Key(v.key), v.version, v.at*factor)
	}
	return a
}

// Results do not depend on the unit of time or the order of Add.
func TestUnitsAndOrderDoNotMatter(t *testing.T) {
	for seed := range uint64(500) {
		r := random(seed)
		want := consistency.Check(&r.history, r.options)
		factor := int64(1) << (seed % 40)
		a := r.altered(factor, rand.New(rand.NewPCG(seed, 2)))
		got := consistency.Check(&a.history, a.options)
		for i, f := range want.Findings {
			if g := got.Findings[i]; g.Violations != f.Violations || g.Checked != f.Checked {
				t.Errorf("seed %d, times %d: %s has %d violations of %d, want %d of %d\n%s", seed, factor, f.Property,
					g.Violations, g.Checked, f.Violations, f.Checked, r.text())
			}
		}
	}
}

// With one followed session, violations may be missed. There are no false ones, and each session's
// own guarantees stay exact.
func TestFewWriters(t *testing.T) {
	missed := 0
	for seed := range uint64(1000) {
		r := random(seed)
		exact := consistency.Check(&r.history, r.options)
		r.options.Writers = 1
		for i, f := range consistency.Check(&r.history, r.options).Findings {
			all := exact.Findings[i]
			if f.Violations > all.Violations {
				t.Errorf("seed %d: %s has %d violations, but %d if all sessions are followed",
					seed, f.Property, f.Violations, all.Violations)
			}
			if f.Violations < all.Violations {
				missed++
			}
			withinSession := f.Property == consistency.ReadYourWrites || f.Property == consistency.MonotonicReads
			if withinSession && f.Violations != all.Violations {
				t.Errorf("seed %d: %s has %d violations, want %d", seed, f.Property, f.Violations, all.Violations)
			}
		}
	}
	if missed == 0 {
		t.Error("following one session missed nothing, so this test shows nothing")
	}
}

// A finalEntry is what a node stores for a key at the end of a history. The zero value is no entry.
type finalEntry struct {
	version   store.Version
	tombstone bool
	hash      uint64
}

// shown returns the version that a client sees.
func (e finalEntry) shown() store.Version {
	if e.tombstone {
		return store.Version{}
	}
	return e.version
}

// newestKept returns the newest of the writes to a key that the entries of two nodes account for.
func newestKept(writes []consistency.Op, entries [2]finalEntry, stable clock.Timestamp) store.Version {
	var newest store.Version
	keep := func(v store.Version) {
		if v.Compare(newest) > 0 {
			newest = v
		}
	}
	for _, e := range entries {
		keep(e.version)
		absent := e.version == (store.Version{})
		for _, w := range writes {
			collected := absent && w.Kind == consistency.Delete && w.Version.Timestamp.Compare(stable) <= 0
			if w.Outcome != consistency.Fail && collected {
				keep(w.Version)
			}
		}
	}
	return newest
}

// TestFinalStateAgainstDefinitions compares the checks of final versions with their definitions.
func TestFinalStateAgainstDefinitions(t *testing.T) {
	for seed := range uint64(1000) {
		rng := rand.New(rand.NewPCG(seed, 3))
		r := random(seed)
		stable := clock.Timestamp{Wall: clock.Time(rng.Int64N(30))}
		var writes [2][]consistency.Op // by key
		for _, op := range r.ops {
			if op.Kind.IsWrite() {
				key := r.history.Key(op.Key)
				writes[key] = append(writes[key], op)
			}
		}

		// Each node gets three quarters of the acknowledged writes.
		var held [2][2]finalEntry // by key and node
		for node := range uint32(2) {
			r.history.AddFinalNode(node, stable)
			for key := range uint32(2) {
				e := &held[key][node]
				for _, w := range writes[key] {
					if w.Outcome == consistency.OK && rng.IntN(4) > 0 && w.Version.Compare(e.version) > 0 {
						*e = finalEntry{version: w.Version, tombstone: w.Tombstone, hash: w.Hash}
					}
				}
				if e.version != (store.Version{}) {
					r.history.AddFinalVersion(node, key, e.version, e.tombstone, e.hash)
				}
			}
		}

		var differ, lost uint64
		for key, entries := range held {
			if entries[0].shown() != entries[1].shown() {
				differ++
			}
			newest := newestKept(writes[key], entries, stable)
			isLost := func(w consistency.Op) bool { return w.Outcome == consistency.OK && w.Version.Compare(newest) > 0 }
			if slices.ContainsFunc(writes[key], isLost) {
				lost++
			}
		}

		report := consistency.Check(&r.history, r.options)
		if f := report.Finding(consistency.Convergence); f.Violations != differ {
			t.Errorf("seed %d: %d keys differ, want %d: %s\n%s", seed, f.Violations, differ, f.Message, r.text())
		}
		if f := report.Finding(consistency.NoLostAckedWrite); f.Violations != lost {
			t.Errorf("seed %d: %d keys have lost writes, want %d: %s\n%s", seed, f.Violations, lost, f.Message, r.text())
		}
	}
}
