package consistency

import (
	"cmp"
	"slices"
	"time"
)

// UntilShown returns an Index of the same history in which a write arrives at a node only when the
// last read there has missed it. The two differ if a profile hides writes that have arrived.
//
// The times come from the reads, so they are lower bounds: a node hides a write for up to the
// pause between two reads longer, and a key that nobody reads counts from its arrival; see Unread
// and Unconfirmed.
func (x *Index) UntilShown() *Index {
	shown := *x
	shown.spreadWrites = x.shownWrites
	return &shown
}

// findShownWrites returns the result of findSpreadWrites with the times of UntilShown.
//
// A read misses every version above the one that it has found. The writes of a key are in the
// order of their versions, so each one has the misses of the previous one, and those of the reads
// that found a version in between.
func (x *Index) findShownWrites() (all []*spreadWrite) {
	key := uint32(none)
	var reads []uint32   // the stale reads of key that no write has counted yet, by version
	var lastMiss []int64 // by node
	for _, w := range x.spreadWrites() {
		if key != x.h.ops[w.op].Key {
			key = x.h.ops[w.op].Key
			reads = x.staleReads(key)
			lastMiss = slices.Repeat([]int64{always}, len(w.arrived))
		}
		for ; len(reads) > 0 && x.slot[reads[0]] < x.slot[w.op]; reads = reads[1:] {
			read := &x.h.ops[reads[0]]
			lastMiss[read.Node] = max(lastMiss[read.Node], read.Invoked)
		}
		shown := *w
		shown.arrived = make([]int64, len(w.arrived))
		for node, arrived := range w.arrived {
			shown.arrived[node] = max(arrived, lastMiss[node])
		}
		all = append(all, &shown)
	}
	return all
}

// staleReads returns the reads of a key that missed an acknowledged write, sorted by the version
// that they found.
func (x *Index) staleReads(key uint32) (reads []uint32) {
	for _, op := range x.invoked[key] {
		if !x.h.ops[op].Kind.IsWrite() && x.lag(op) > 0 {
			reads = append(reads, op)
		}
	}
	slices.SortFunc(reads, func(a, b uint32) int { return cmp.Compare(x.slot[a], x.slot[b]) })
	return reads
}

// A keyAtNode identifies the reads of one key at one node.
type keyAtNode struct{ key, node uint32 }

// findReadTimes returns when each key was read successfully at each node, in ascending order.
func (x *Index) findReadTimes() map[keyAtNode][]int64 {
	times := map[keyAtNode][]int64{}
	for _, i := range x.byInvoked {
		if op := &x.h.ops[i]; !op.Kind.IsWrite() {
			at := keyAtNode{key: op.Key, node: op.Node}
			times[at] = append(times[at], op.Invoked)
		}
	}
	return times
}

// nextRead returns when node first read key after the given time, or never.
func (x *Index) nextRead(key, node uint32, after int64) int64 {
	times := x.readTimes()[keyAtNode{key: key, node: node}]
	if i, _ := slices.BinarySearch(times, after+1); i < len(times) {
		return times[i]
	}
	return never
}

// isReadAt reports whether node is not the one that accepted write, and read its key afterwards.
func (x *Index) isReadAt(write *operation, node uint32) bool {
	return node != write.Node && x.nextRead(write.Key, node, write.Invoked) != never
}

// Unread counts the samples of Propagation whose key no other node in scope has read afterwards.
// Their time is that of the arrival, even after UntilShown.
func (x *Index) Unread(from string) (count uint64) {
	for write, deliveries := range x.deliveries {
		isRead := slices.ContainsFunc(deliveries, func(d delivery) bool { return x.isReadAt(write, d.node) })
		if !isRead && x.isPropagationSample(write, deliveries, from) {
			count++
		}
	}
	return count
}

// Unconfirmed counts the samples of Propagation whose time after UntilShown may be far too low,
// because no other node in scope has read the key within pause of that time. If the scope has other
// regions than the writer's, only their nodes count, since a profile may show a write at once in
// its own region.
func (x *Index) Unconfirmed(from string, pause time.Duration) (count uint64) {
	for write, deliveries := range x.UntilShown().deliveries {
		isRemote := func(d delivery) bool { return x.h.Region(d.node) != x.h.Region(write.Node) }
		hasRemote := slices.ContainsFunc(deliveries, isRemote)
		confirms := func(d delivery) bool {
			if d.node == write.Node || d.took == never || isRemote(d) != hasRemote {
				return false
			}
			shown := write.Invoked + d.took
			return x.nextRead(write.Key, d.node, shown) <= shown+int64(pause)
		}
		if !slices.ContainsFunc(deliveries, confirms) && x.isPropagationSample(write, deliveries, from) {
			count++
		}
	}
	return count
}
