package scenario

import "testing"

func TestPercent(t *testing.T) {
	for value, want := range map[int64]string{
		0: "0.00 %", 19: "0.0019 %", 4499: "0.45 %", 991_071: "99.11 %", 999_990: "99.9990 %", 1_000_000: "100.00 %",
	} {
		if got := percent(value); got != want {
			t.Errorf("percent(%d) = %q, want %q", value, got, want)
		}
	}
}
