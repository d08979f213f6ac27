package gossip

import (
	"testing"
	"time"

	"hearsay/clock"
)

func TestCreditFollowsTheRate(t *testing.T) {
	const mib = 1 << 20
	tests := []struct {
		name string
		// Log batches of this size arrive at this interval.
		bytes  int
		every  time.Duration
		minRTT time.Duration
		want   [2]int // least and most
	}{
		{"100 Mbit/s, far", 256 << 10, 21 * time.Millisecond, 200 * time.Millisecond, [2]int{3 * mib, 3 * mib}},
		{"40 Mbit/s", 256 << 10, 50 * time.Millisecond, 100 * time.Millisecond, [2]int{3 * mib / 2, 3 * mib / 2}},
		{"a node that is short of time", mib, 500 * time.Millisecond, 50 * time.Millisecond, [2]int{mib / 2, mib / 2}},
		{"next to nothing", 10_000, time.Second, 0, [2]int{3 * mib / 8, 3 * mib / 8}},
		{"all at once", mib, 0, time.Second, [2]int{3 * mib / 8, 3 * mib / 8}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			cfg := DefaultConfig()
			now := clock.Reading{Mono: time.Minute}
			var m meter
			m.begin(cfg.Credit)
			for _, after := range []time.Duration{2 * tt.minRTT, tt.minRTT, 3 * tt.minRTT} {
				m.sentAt = now.Mono - after
				m.respond(now)
			}
			for range 20 {
				now.Mono += tt.every
				before := m.credit
				m.count(now, &cfg, tt.bytes)
				if m.credit > 2*before || m.credit < before/2 {
					t.Fatalf("credit went from %d to %d at once", before, m.credit)
				}
			}
			if m.credit < tt.want[0] || m.credit > tt.want[1] {
				t.Errorf("credit = %d, want %d to %d", m.credit, tt.want[0], tt.want[1])
			}
		})
	}
}

func TestCreditOfMinimalConfig(t *testing.T) {
	cfg := DefaultConfig()
	cfg.Credit = 1
	var m meter
	now := clock.Reading{Mono: time.Minute}
	m.begin(cfg.Credit)
	for range 5 {
		now.Mono += time.Second
		if got := m.count(now, &cfg, 1); got != 1 {
			t.Fatalf("%d granted after a credit of 1 was used up, want 1: a peer without credit never sends again", got)
		}
	}
}

// Bytes that a slow path delays are not granted again before they arrive.
func TestCreditIsNotGrantedTwice(t *testing.T) {
	cfg := DefaultConfig()
	var m meter
	now := clock.Reading{Mono: time.Minute}
	open := m.begin(cfg.Credit)
	for range 100 {
		const batch = 64 << 10
		now.Mono += 100 * time.Millisecond
		open += m.count(now, &cfg, batch) - batch
		if open > m.credit && open > cfg.Credit/8 {
			t.Fatalf("%d granted bytes have not arrived, want at most %d", open, m.credit)
		}
	}
	if got, want := m.begin(cfg.Credit), m.credit-m.credit*3/4; got != want {
		t.Errorf("%d granted with another pull, want %d: all bytes in flight may be lost", got, want)
	}
}
