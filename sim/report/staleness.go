package report

import "time"

// Staleness describes how stale the reads were, both in time and in missed writes.
type Staleness struct {
	Reads uint64 `json:"reads"`
	// Ages is in ascending order, and Older[i] counts the reads that were staler than Ages[i]. Both
	// are empty if all reads were fresh.
	Ages  []float64 `json:"ages"`
	Older []uint64  `json:"older"`
	// Missed says how many reads missed at least 1, 2, 3 or more acknowledged writes. The list stops
	// after the first element with no reads.
	Missed [][2]uint64 `json:"missed"`
}

// Indexes into an element of Staleness.Missed.
const (
	MissedWrites  = iota // a number of acknowledged writes
	MissedByReads        // the number of reads that missed at least that many
)

func (r *analyzedRun) staleness() *Staleness {
	found := &r.Report.Staleness
	s := &Staleness{Reads: found.Reads, Ages: []float64{}, Older: []uint64{}}
	const firstAge = 100 * time.Microsecond // after 0; each later age is an eighth greater
	age := time.Duration(0)
	for older := found.Stale; older > 0; older = found.Time.Above(int64(age)) {
		s.Ages = append(s.Ages, seconds(age))
		s.Older = append(s.Older, older)
		age = max(age+age/8, firstAge)
	}
	thresholds := [...]int64{1, 2, 3, 4, 5, 10, 20, 50, 100, 1000}
	for _, writes := range thresholds {
		reads := found.Missed.Above(writes - 1)
		s.Missed = append(s.Missed, [2]uint64{MissedWrites: uint64(writes), MissedByReads: reads})
		if reads == 0 {
			break
		}
	}
	return s
}
