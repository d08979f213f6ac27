package consistency

import (
	"cmp"
	"slices"
	"time"
)

// A Spread says how one write reached the nodes.
type Spread struct {
	Write Op
	Nodes []Receipt // by node
	// IsRead says that another node than the writer has read the key afterwards.
	IsRead bool
}

// A Receipt says when a node had a write. Its times are nanoseconds since the client sent the
// write, or Infinite for something that never happened.
type Receipt struct {
	// Arrived is the time that Propagation uses for the node.
	Arrived int64
	// Left is when the node left the cluster, or 0 if it was no member when the write was sent.
	// Propagation does not wait for it from then on.
	Left int64
	// Lost has the periods after Arrived in which the node lacked the write again, because a fault
	// had destroyed its data.
	Lost []Window
}

// Spreads considers the writes that took effect from the first of the sorted moments on. It returns
// the next write after each moment, or all of them if there are no more writes than moments.
func (x *Index) Spreads(moments []time.Duration) (all []Spread) {
	sent := func(w *spreadWrite) time.Duration { return time.Duration(x.h.ops[w.op].Invoked) }
	writes := slices.DeleteFunc(slices.Clone(x.spreadWrites()), func(w *spreadWrite) bool { return sent(w) < moments[0] })
	slices.SortStableFunc(writes, func(a, b *spreadWrite) int { return cmp.Compare(sent(a), sent(b)) })
	takesAll := len(writes) <= len(moments)
	for _, w := range writes {
		isFirst := false
		for len(moments) > 0 && moments[0] <= sent(w) {
			moments = moments[1:]
			isFirst = true
		}
		if isFirst || takesAll {
			all = append(all, x.spread(w))
		}
	}
	return all
}

func (x *Index) spread(w *spreadWrite) Spread {
	sent := x.h.ops[w.op].Invoked
	since := func(at int64) int64 {
		if at == never {
			return Infinite
		}
		return max(at-sent, 0)
	}
	s := Spread{Write: x.h.Op(w.op)}
	survives := x.lostAt(w) == never
	for node := range uint32(len(w.arrived)) {
		arrived := w.arrived[node]
		r := Receipt{Arrived: since(arrived), Left: since(x.memberUntil(node, sent))}
		if lost := x.nextDiskLoss(node, arrived); !survives && lost != never {
			r.Lost = []Window{{From: since(lost), To: Infinite}}
		}
		for _, loss := range x.o.DiskLosses {
			if survives && loss.Node == node && loss.SyncInterval == 0 && arrived < loss.To {
				r.Lost = append(r.Lost, Window{From: since(loss.From), To: since(x.copiedBack(w, loss))})
			}
		}
		s.Nodes = append(s.Nodes, r)
		s.IsRead = s.IsRead || x.isReadAt(&x.h.ops[w.op], node)
	}
	return s
}

// copiedBack returns when a node had w or a newer version again after the loss of its disk, or
// never.
func (x *Index) copiedBack(w *spreadWrite, loss DiskLoss) int64 {
	key := x.h.ops[w.op].Key
	slot := x.slot[w.op]
	for _, i := range x.appliedKey[key] {
		if held := &x.h.applied[i]; held.Node == loss.Node && held.At >= loss.To && x.applied[i] >= slot {
			return held.At
		}
	}
	return never
}
