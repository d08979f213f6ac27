package backlog

import (
	"testing"
	"time"
)

func TestReplay(t *testing.T) {
	const s = time.Second
	const bytesPerSecond = 1000
	sent := func(bytes int64, needed, arrived time.Duration) transfer {
		return transfer{bytes: bytes, needed: needed, overwritten: never, arrived: arrived}
	}
	for name, tt := range map[string]struct {
		outages      []period
		transfers    []transfer
		drain, ideal time.Duration
		bytes        int64
	}{
		"a burst that arrives in reverse order": {
			transfers: []transfer{sent(2000, 1*s, 8*s), sent(3000, 2*s, 5*s)},
			drain:     7 * s, ideal: 5 * s, bytes: 5000,
		},
		"later writes do not lengthen the ideal": {
			transfers: []transfer{sent(2000, 0, 9*s), sent(10, 3*s, 9*s), sent(10, 8*s, 10*s)},
			drain:     9 * s, ideal: 2 * s, bytes: 2020,
		},
		"a small backlog is the slowest": {
			transfers: []transfer{sent(2000, 0, 2*s), sent(10, 5*s, 35*s)},
			drain:     30 * s, ideal: 2 * s, bytes: 2010,
		},
		"the writes of an outage are one backlog": {
			outages:   []period{{from: 0, until: 20 * s}},
			transfers: []transfer{sent(1000, 1*s, 22*s), sent(1000, 15*s, 23*s)},
			drain:     3 * s, ideal: 2 * s, bytes: 2000,
		},
		"an outage interrupts a backlog": {
			outages:   []period{{from: 1 * s, until: 11 * s}},
			transfers: []transfer{sent(4000, 0, 15*s)},
			drain:     5 * s, ideal: 4 * s, bytes: 4000,
		},
		"a backlog ends when it has really arrived": {
			transfers: []transfer{sent(9000, 0, 3*s), sent(1000, 8*s, 9*s)},
			drain:     3 * s, ideal: 9 * s, bytes: 10000,
		},
		"a detour leaves no backlog": {
			outages:   []period{{from: 0, until: 20 * s}},
			transfers: []transfer{sent(4000, 1*s, 6*s)},
			bytes:     4000,
		},
		"a write is skipped only if it is overwritten before its turn": {
			transfers: []transfer{
				{bytes: 3000, needed: 0, overwritten: 1 * s, arrived: 3 * s},
				{bytes: 3000, needed: 1 * s, overwritten: 2 * s, arrived: 6 * s},
				sent(3000, 2*s, 9*s),
			},
			drain: 9 * s, ideal: 6 * s, bytes: 6000,
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := link{rate: bytesPerSecond, outages: tt.outages, transfers: tt.transfers}
			r := Links{l}.Replay(0, never)
			if r.Drain != tt.drain {
				t.Errorf("Drain = %v, want %v", r.Drain, tt.drain)
			}
			if r.Ideal != tt.ideal {
				t.Errorf("Ideal = %v, want %v", r.Ideal, tt.ideal)
			}
			if r.NeededBytes != tt.bytes {
				t.Errorf("NeededBytes = %d, want %d", r.NeededBytes, tt.bytes)
			}
		})
	}
}
