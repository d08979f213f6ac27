package profile_test

import (
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node/kv/profile"
)

func TestQuotaResetsAfterClockWasAhead(t *testing.T) {
	var usage profile.Usage
	one := profile.Quota{profile.Reads: 1}
	for _, day := range []int64{30, 1, 2} {
		if err := usage.Charge(clock.Reading{Wall: day * int64(24*time.Hour)}, one, one); err != nil {
			t.Errorf("first read on day %d: %v", day, err)
		}
	}
}
