package transport

import (
	"testing"
	"time"

	"hearsay/gossip"
	"hearsay/node/testsupport/bubble"
	"hearsay/node/wan"
)

func TestOnlyRoutineMessagesWaitForARoundTime(t *testing.T) {
	const delay = 7 * time.Millisecond
	for _, tt := range []struct {
		name     string
		routine  []bool        // the messages that the writer has taken
		urgentAt time.Duration // when another message is queued, or 0
		want     time.Duration
	}{
		{"routine", []bool{true, true}, 0, wakeStep},
		{"urgent", []bool{false, true}, 0, delay},
		{"ahead of an urgent message", []bool{true, false}, 0, delay},
		{"urgent message before the arrival", []bool{true}, delay / 2, delay},
		{"urgent message after the arrival", []bool{true}, 2 * delay, 2 * delay},
	} {
		bubble.Test(t, func(t *testing.T) { // virtual time starts at a round time
			network := wan.New(wan.Matrix{}, func(string, uint64, uint64) uint64 { return 0 })
			s := &stream{ctx: t.Context(), path: &path{net: network}, wake: make(chan struct{}, 1)}
			start := time.Now()
			var items []item
			for _, routine := range tt.routine {
				items = append(items, item{arrival: wan.Arrival{Sent: start, Path: delay}, canWait: routine})
			}
			if tt.urgentAt > 0 {
				time.AfterFunc(tt.urgentAt, func() { s.push(nil, false) })
			}
			if err := s.awaitFirst(items); err != nil || time.Since(start) != tt.want {
				t.Errorf("%s: written after %v with the error %v, want %v", tt.name, time.Since(start), err, tt.want)
			}
		})
	}
}

// The window would mistake any delay of these messages for a queue.
func TestMarksAndEchoesAreNeverDelayed(t *testing.T) {
	for _, m := range []gossip.Message{&gossip.Mark{}, &gossip.Mark{Bulk: true}, &gossip.Mark{Patience: time.Second}, &gossip.Echo{}} {
		if gossip.CanWait(m) {
			t.Errorf("%#v may be delayed", m)
		}
	}
}
