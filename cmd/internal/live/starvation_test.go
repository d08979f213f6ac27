package live

import "testing"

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
