package gossip

import (
	"sort"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// A collector does garbage collection. It removes the log rows, tombstones and expired entries at
// or below the stable timestamp, and the rows beyond Config.MaxRows.
type collector struct {
	cfg       *Config
	replica   GarbageCollector
	progress  timestamps
	coverage  *coverage
	relays    ownLogSender
	forwarder logSender

	rows  int // the total length of all logs
	sweep sweep
}

// A logSender has cursors into the logs, which must move past the rows that are trimmed.
type logSender interface {
	SkipTrimmed(origin store.Origin, seq uint64)
}

// An ownLogSender is the logSender for this node's own writes.
type ownLogSender interface {
	logSender
	LimitTrim(origin store.Origin, seq uint64) uint64
}

// A sweep is one pass of garbage collection, which may take many steps. It trims the logs before it
// removes entries, so that no row refers to a removed entry.
type sweep struct {
	stable      clock.Timestamp // the timestamp up to which it collects
	nextLog     store.Origin    // the logs before this origin are trimmed
	logsTrimmed bool
	done        bool
}

func newCollector(
	cfg *Config,
	replica GarbageCollector,
	progress timestamps,
	coverage *coverage,
	relays ownLogSender,
	forwarder logSender,
) *collector {
	c := &collector{cfg: cfg, replica: replica, progress: progress, coverage: coverage, relays: relays, forwarder: forwarder}
	for _, dot := range replica.VersionVector() {
		c.CountRows(dot.Origin, 0, dot.Seq)
	}
	return c
}

// HasWork reports whether there is garbage left to collect. Replicas with the same stable timestamp
// are comparable only after both finish sweeping.
func (c *collector) HasWork() bool {
	stable := c.progress.Stable()
	swept := stable.IsZero() || (c.sweep.stable == stable && c.sweep.done)
	return !swept || c.rows > c.cfg.MaxRows
}

// Tick collects a bounded amount of garbage.
func (c *collector) Tick() error {
	c.enforceMaxRows()
	if stable := c.progress.Stable(); stable != c.sweep.stable {
		c.sweep = sweep{stable: stable}
	}
	switch {
	case c.sweep.done || c.sweep.stable.IsZero():
		return nil
	case !c.sweep.logsTrimmed:
		return c.sweepLogs()
	}
	more := c.replica.Collect(c.sweep.stable, c.cfg.Sweep)
	c.sweep.done = !more
	return nil
}

// sweepLogs trims the next Config.Sweep logs up to the stable timestamp.
func (c *collector) sweepLogs() error {
	count := 0
	for _, dot := range c.replica.VersionVector() {
		if dot.Origin.Compare(c.sweep.nextLog) < 0 {
			continue
		}
		count++
		if count > c.cfg.Sweep {
			c.sweep.nextLog = dot.Origin
			return nil
		}
		seq, err := c.lastStableRow(dot)
		if err != nil {
			return err
		}
		c.Trim(dot.Origin, seq)
	}
	c.sweep.logsTrimmed = true
	return nil
}

// lastStableRow returns the last row of dot's origin whose timestamp is at or below the stable
// timestamp. dot is the end of that origin's log. The rows of a log are in timestamp order, so a
// binary search finds the row.
func (c *collector) lastStableRow(dot store.Dot) (uint64, error) {
	trimmed := c.replica.Trimmed().At(dot.Origin)
	var failed error
	n := sort.Search(c.logLength(dot.Origin, dot.Seq), func(i int) bool {
		rows, err := c.replica.Rows(dot.Origin, trimmed+uint64(i), 1)
		if err != nil {
			failed = err
		}
		// Rows added in this step are not committed and cannot be read yet, but they are newer than
		// the stable timestamp anyway.
		return len(rows) == 0 || rows[0].Timestamp.Compare(c.sweep.stable) > 0
	})
	return trimmed + uint64(n), failed
}

// trimMarginDivisor sets how much enforceMaxRows trims beyond the excess, as a fraction of
// Config.MaxRows. Without that margin, its search for the longest log would run in every step.
const trimMarginDivisor = 64

// enforceMaxRows trims the longest log if the logs together exceed Config.MaxRows.
func (c *collector) enforceMaxRows() {
	excess := c.rows - c.cfg.MaxRows
	if excess <= 0 {
		return
	}
	var longest store.Dot
	length := 0
	for _, dot := range c.replica.VersionVector() {
		if n := c.logLength(dot.Origin, dot.Seq); n > length {
			longest = dot
			length = n
		}
	}
	keep := length - min(length, excess+c.cfg.MaxRows/trimMarginDivisor)
	c.Trim(longest.Origin, c.relays.LimitTrim(longest.Origin, longest.Seq-uint64(keep)))
}

// CountRows records that the log of origin has grown from row old to row seq.
func (c *collector) CountRows(origin store.Origin, old, seq uint64) {
	c.rows += c.logLength(origin, seq) - c.logLength(origin, old)
}

// logLength returns the number of untrimmed rows of origin up to seq.
func (c *collector) logLength(origin store.Origin, seq uint64) int {
	return int(seq - min(seq, c.replica.Trimmed().At(origin)))
}

// Trim removes the rows of origin up to seq. A peer that still lacks them must get them elsewhere.
func (c *collector) Trim(origin store.Origin, seq uint64) {
	if seq <= c.replica.Trimmed().At(origin) {
		return
	}
	c.forwarder.SkipTrimmed(origin, seq)
	c.relays.SkipTrimmed(origin, seq)
	c.rows -= c.logLength(origin, min(seq, c.replica.VersionVector().At(origin)))
	c.replica.Trim(origin, seq)
}

// TrimBelowStable trims the rows of a newly applied batch that are at or below the stable
// timestamp. Their entries were not merged, and a row must not refer to a missing entry.
func (c *collector) TrimBelowStable(batch *LogBatch) {
	if n := c.coverage.RowsBelowStable(batch); n > 0 {
		c.Trim(batch.Origin, batch.From+uint64(n))
	}
}

// RemovableOrigins returns the last write of each origin that has ended and that every member has
// in full.
func (c *collector) RemovableOrigins(epoch *membership.Epoch) store.VersionVector {
	return removableOrigins(epoch, c.replica.VersionVector(), c.progress.Stable())
}

// RemoveOrigin removes the log that ends at dot, and removes its origin from the version vector.
func (c *collector) RemoveOrigin(dot store.Dot) {
	c.Trim(dot.Origin, dot.Seq)
	c.replica.RemoveOrigin(dot.Origin)
}
