package clock_test

import (
	"testing"
	"time"

	"hearsay/clock"
)

func TestReadingShowsAStep(t *testing.T) {
	earlier := clock.Reading{Wall: noon, Mono: time.Minute}
	if got, want := earlier.WallAt(time.Hour), noon+59*minute; got != want {
		t.Errorf("WallAt 59 minutes later = %d, want %d", got, want)
	}
	if got, want := earlier.WallAt(0), noon-minute; got != want {
		t.Errorf("WallAt a minute earlier = %d, want %d", got, want)
	}
	for _, tt := range []struct {
		name  string
		later clock.Reading
		want  time.Duration
	}{
		{"both clocks have run", clock.Reading{Wall: noon + minute, Mono: 2 * time.Minute}, 0},
		{"the wall clock has jumped ahead", clock.Reading{Wall: noon + hour, Mono: 2 * time.Minute}, 59 * time.Minute},
		{"the wall clock was set back", clock.Reading{Wall: noon, Mono: 2 * time.Minute}, -time.Minute},
		{"a suspension counts as a step", clock.Reading{Wall: noon + hour, Mono: time.Minute, Slept: time.Hour}, time.Hour},
	} {
		if got := tt.later.StepSince(earlier); got != tt.want {
			t.Errorf("%s: StepSince = %v, want %v", tt.name, got, tt.want)
		}
	}
}
