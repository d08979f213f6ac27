package consistency

import (
	"slices"

	"hearsay/store"
)

// The checks compare writes by their versions. A write that the cluster discarded, when it removed
// the writer for its clock, needs another place in that order. Its timestamp no longer counts in
// the store, and may be above all others of the run:
//
//   - If its node has brought it back, it has the place of its new version. Both versions are the
//     same write.
//   - Otherwise it comes directly after the newest version that its node had. It is then lost
//     unless some other write has won over it.

// A Return says that a node brought back a write that its removal had discarded.
type Return struct {
	Key     string
	Written store.Version // the version that the client got
	As      store.Version // the new version
}

type keyVersion struct {
	key     uint32
	version version
}

// rank returns the version that gives v its place among the versions of key.
func (x *Index) rank(key uint32, v version) version {
	if len(x.ranks) > 0 {
		if ranked, ok := x.ranks[keyVersion{key, v}]; ok {
			return ranked
		}
	}
	return v
}

// rankDiscarded returns the value of Index.ranks.
func (h *History) rankDiscarded(o *Options) map[keyVersion]version {
	if len(o.RemovedForClock) == 0 {
		return nil
	}
	discarded, applied := h.findDiscarded(o)
	ranks := map[keyVersion]version{}
	for _, r := range slices.Backward(o.Returns) {
		key := h.Key(r.Key)
		written := keyVersion{key, h.version(r.Written)}
		as := keyVersion{key, h.version(r.As)}
		if !applied[as] {
			continue // a crash has undone it
		}
		if _, again := ranks[written]; !again {
			ranks[written] = as.version
		}
		ranks[as] = ranks[written]
	}

	byTime := indices(len(h.applied))
	sortByTime(byTime, func(i uint32) int64 { return h.applied[i].At })
	newest := map[keyAtNode]version{}
	for _, i := range byTime {
		held := &h.applied[i]
		where := keyAtNode{key: held.Key, node: held.Node}
		v := keyVersion{held.Key, held.Version}
		ranked, known := ranks[v]
		switch had := newest[where]; {
		case known:
		case discarded[v]:
			ranked = version{Wall: had.Wall + 1, Origin: held.Version.Origin}
			ranks[v] = ranked
		default:
			ranked = held.Version
		}
		if h.compare(ranked, newest[where]) > 0 {
			newest[where] = ranked
		}
	}
	return ranks
}

// findDiscarded returns the versions that were discarded, and all that any node has applied. The
// former never left the nodes that were removed. If those are all nodes, that says nothing, so a
// version must also have been applied only before its time.
func (h *History) findDiscarded(o *Options) (discarded, applied map[keyVersion]bool) {
	isRemoved := func(node uint32) bool { return slices.Contains(o.RemovedForClock, node) }
	anyStayed := slices.ContainsFunc(indices(len(h.nodes.values)), func(node uint32) bool { return !isRemoved(node) })
	discarded = map[keyVersion]bool{}
	applied = map[keyVersion]bool{}
	for _, held := range h.applied {
		v := keyVersion{held.Key, held.Version}
		isEarly := held.Version.Wall-o.ClockStart-held.At > int64(o.MaxOffset)
		discarded[v] = (discarded[v] || !applied[v]) && isRemoved(held.Node) && (anyStayed || isEarly)
		applied[v] = true
	}
	for _, held := range h.finalVersions {
		delete(discarded, keyVersion{held.Key, held.Version})
	}
	return discarded, applied
}
