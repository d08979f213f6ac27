package gossip

// A mode lists the conditions that currently restrict an engine. Several can hold at once, and the
// zero mode is normal operation. The Engine passes the mode by value to the parts whose behavior
// depends on it.
type mode struct {
	// joining is set while the node is not a member of the epoch that it follows. The node neither
	// fetches entries nor closes timestamps.
	joining bool
	// readOnly is set while the disk is full. The node accepts no entries or chunks, but it still
	// closes timestamps, votes and serves the data that it has.
	//
	// A fenced node is read-only too, unless it needs a snapshot. Until that is installed it cannot
	// report which writes it has, and a recovery waits for the report of every survivor.
	readOnly bool
	// needsSnapshot is set while the node may store values whose tombstones the cluster has already
	// collected. The node exchanges no entries, other than the pages of its snapshot.
	needsSnapshot bool
	// fenced is set while the node's timestamps are far ahead of the cluster's clocks. The node
	// votes and serves the data that it has, but it closes no timestamps and grants no leases.
	fenced bool
}

// servesEntries reports whether the node may send log batches and snapshot pages.
func (m mode) servesEntries() bool { return !m.needsSnapshot }

// pullsGaps reports whether the node asks its peers for missing rows.
func (m mode) pullsGaps() bool { return !m.joining && !m.readOnly }

// forgoesLease reports whether the node stays out of its region's holder set, so that no write
// waits for it.
func (m mode) forgoesLease() bool { return m.readOnly || m.fenced }

// votesOnStable reports whether the node takes part in advancing the stable timestamp.
func (m mode) votesOnStable() bool { return !m.joining && !m.needsSnapshot }

// comparesReplicas reports whether the node takes part in comparisons.
func (m mode) comparesReplicas() bool { return !m.joining && !m.readOnly && !m.needsSnapshot }
