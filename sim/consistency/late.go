package consistency

import (
	"fmt"
	"slices"
	"time"
)

// LateWrites counts the acknowledged writes that missed the propagation bound. It goes by the
// measured arrivals alone, so a write is late even if a partition explains the delay. Each field
// counts a subset of the previous one.
type LateWrites struct {
	Acknowledged uint64 `json:"acknowledged"`
	Late         uint64 `json:"late"`          // not on every node within the bound
	NeverArrived uint64 `json:"never_arrived"` // still missing on some node when the run ended
	InBackups    uint64 `json:"in_backups"`    // the backup file of a removed node has the write, or a newer one of its key
}

// LateWrites counts the writes in scope that took longer than bound. backups lists the contents of
// the backup files of removed nodes. If the history has no final state, the run was cut short, so a
// write that still had time to arrive is not late, and any write might have arrived yet.
func (x *Index) LateWrites(bound time.Duration, backups []Copy) (count LateWrites) {
	if !x.HasArrivals() {
		return count
	}
	saved := map[string][]Copy{}
	for _, c := range backups {
		saved[c.Key] = append(saved[c.Key], c)
	}
	cutShort := len(x.h.finalNodes) == 0
	for write, deliveries := range x.deliveries {
		slot := x.find(write.Key, write.Version)
		if x.acked[slot] == never {
			continue
		}
		count.Acknowledged++
		var took int64
		for _, d := range deliveries {
			took = max(took, d.took)
		}
		hadTimeLeft := cutShort && x.o.End-write.Invoked <= int64(bound)
		if took <= int64(bound) || hadTimeLeft {
			continue
		}
		count.Late++
		if took < never || cutShort {
			continue
		}
		count.NeverArrived++
		op := x.h.Op(x.writer[slot])
		hasWrite := func(c Copy) bool { return c.Version.Compare(op.Version) >= 0 }
		if slices.ContainsFunc(saved[op.Key], hasWrite) {
			count.InBackups++
		}
	}
	return count
}

// Add adds the writes of another run to l.
func (l *LateWrites) Add(other LateWrites) {
	l.Acknowledged += other.Acknowledged
	l.Late += other.Late
	l.NeverArrived += other.NeverArrived
	l.InBackups += other.InBackups
}

// String describes l in one sentence.
func (l LateWrites) String() string {
	text := fmt.Sprintf("%d of %d acknowledged writes did not reach every node within the propagation bound, "+
		"which holds only where nodes and links work", l.Late, l.Acknowledged)
	if l.NeverArrived > 0 {
		text += fmt.Sprintf("; %d of them never arrived", l.NeverArrived)
	}
	if l.InBackups > 0 {
		text += fmt.Sprintf("; the backup files of removed nodes have %d of those, or newer versions: see docs/guarantees.md#removed-nodes",
			l.InBackups)
	}
	return text
}
