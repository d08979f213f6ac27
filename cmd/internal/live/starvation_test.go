package live

import (
	"testing"
	"time"
)

func TestStallsCountAsStarvationAndJitterDoesNot(t *testing.T) {
	var s starvation
	s.add(watchInterval + timerSlack)
	s.add(watchInterval - timerSlack)
	if got := s.share(); got != 0 {
		t.Errorf("the share with jitter is %v, want 0", got)
	}
	s.add(4 * watchInterval)
	if got := s.share(); got != 0.5 {
		t.Errorf("the share after a stall is %v, want 0.5", got)
	}
}

func TestOnlyOneLongStallDisturbsARun(t *testing.T) {
	var s starvation
	for range 10 {
		if _, tooLong := s.add(watchInterval + maxStall); tooLong {
			t.Fatal("a stall at the limit is too long")
		}
	}
	if _, tooLong := s.add(watchInterval + maxStall + 1); !tooLong {
		t.Error("a stall beyond the limit is accepted")
	}
}

func TestStallDisturbsARunOnlyIfItBeganBeforeTheHealing(t *testing.T) {
	for length, want := range map[time.Duration]bool{30 * time.Minute: false, 90 * time.Minute: true} {
		r := &run{audit: newAudit(&Cluster{})}
		r.cfg.For = time.Hour
		r.client.start = time.Now().Add(-2 * time.Hour)
		r.noteStall(length)
		if got := r.audit.first != nil; got != want {
			t.Errorf("an hour after the healing, a stall of %v ends: disturbed = %t, want %t", length, got, want)
		}
	}
}
