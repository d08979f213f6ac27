package client

import (
	"encoding/json"
	"math"
	"time"

	"hearsay/clock"
)

// Release 0.1 has no region_staleness_seconds, and reports that figure as staleness_seconds. Its
// status is recognized by a known staleness beside an unknown region staleness, which no later
// release reports.

// UnmarshalJSON implements json.Unmarshaler. It also understands a node of release 0.1.
func (f *Freshness) UnmarshalJSON(data []byte) error {
	type fields Freshness // lacks this method
	if err := json.Unmarshal(data, (*fields)(f)); err != nil {
		return err
	}
	if f.RegionStaleness == nil && f.Staleness != nil {
		f.RegionStaleness = f.Staleness
		f.Staleness = f.stalenessOfResolved()
	}
	return nil
}

// stalenessOfResolved computes the staleness from the resolved timestamp, or returns nil if that is
// not possible. The status does not have the node's clock, but a member's timestamp and its age add
// up to it.
func (f *Freshness) stalenessOfResolved() *float64 {
	resolved, err := clock.ParseTimestamp(f.Resolved)
	if err != nil {
		return nil
	}
	for _, m := range f.Members {
		if acked, err := clock.ParseTimestamp(m.AckedThrough); err == nil && m.Age != nil {
			seconds := *m.Age + time.Duration(acked.Wall-resolved.Wall).Seconds() + f.MaxSkew
			return new(max(math.Round(seconds*1e3)/1e3, *f.RegionStaleness))
		}
	}
	return nil
}

// UnmarshalJSON implements json.Unmarshaler. It also understands a node of release 0.1, which knows
// only the region staleness of its peers.
func (p *Peer) UnmarshalJSON(data []byte) error {
	type fields Peer // lacks this method
	if err := json.Unmarshal(data, (*fields)(p)); err != nil {
		return err
	}
	if p.RegionStaleness == nil {
		p.RegionStaleness, p.Staleness = p.Staleness, nil
	}
	return nil
}
