package server

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node"
	"hearsay/store"
)

type set struct{ at clock.Reading }

func (s *set) Read() clock.Reading { return s.at }

// The clock is set back between two reads of one view. An entry that was
// expired for the first read must not return.
func TestExpiredStaysExpiredBetweenSteps(t *testing.T) {
	const start = int64(1_800_000_000)
	e := &store.Entry{Key: store.Key{Namespace: "n", Name: "k"}, Value: []byte("v"), Expires: start + 2}
	view := &node.ReadView{Entries: single{e}, Wall: start * int64(time.Second)}
	machine := &set{}
	c := &latestClock{Clock: machine}
	for _, read := range []struct {
		wall    time.Duration
		expired bool
	}{{1900 * time.Millisecond, false}, {2100 * time.Millisecond, true}, {1900 * time.Millisecond, true}} {
		machine.at = clock.Reading{Wall: view.Wall + int64(read.wall), Mono: machine.at.Mono + time.Millisecond}
		if _, err := node.Read(c.Read(), view, e.Key); (err != nil) != read.expired {
			t.Errorf("read at %v = %v, want it expired: %v", read.wall, err, read.expired)
		}
	}
}

type single struct{ e *store.Entry }

func (s single) Get(store.Key) (*store.Entry, error)                { return s.e, nil }
func (s single) Scan(_, _ store.Key, _ int) ([]*store.Entry, error) { return []*store.Entry{s.e}, nil }
func (s single) Close() error                                       { return nil }
