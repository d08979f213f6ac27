package sim

import (
	"errors"
	"time"

	"hearsay/sim/consistency"
	"hearsay/store"
)

// A Row is one request of a workload that replays a log.
type Row struct {
	At     time.Duration // when it is due, counted from Workload.Begin
	Key    string
	Size   int32 // of the value, in bytes
	Region int16 // where its client is, as an index of Topology.Regions
	Kind   consistency.Kind
}

func (w *Workload) validateReplay(regions int) error {
	if len(w.Replay) != w.Sessions || w.Counter || w.Roam != nil {
		return errors.New("needs rows to replay for each session, and neither a counter nor roaming")
	}
	for _, rows := range w.Replay {
		for _, row := range rows {
			knownRegion := 0 <= row.Region && int(row.Region) < regions
			possibleSize := 0 <= row.Size && row.Size <= store.MaxValue
			if row.At < 0 || row.Key == "" || row.Kind > consistency.List || !knownRegion || !possibleSize {
				return errors.New("has an invalid row to replay")
			}
		}
	}
	return nil
}

// nextRow is Next for a client that replays a log. The ordinal of an operation is the index of its
// row.
func (c *Client) nextRow(now time.Duration) (Request, bool) {
	ordinal := c.next
	if ordinal == uint64(len(c.rows)) {
		return Request{}, false
	}
	row := &c.rows[ordinal]
	due := c.Begin + row.At
	if due >= c.end {
		return Request{}, false
	}
	c.next++
	c.region = int(row.Region)
	return c.request(ordinal, due, max(due, now)), true
}
