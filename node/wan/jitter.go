package wan

import "time"

// jitterQuantiles describes the distribution of jitter as a list of quantiles, between which Jitter
// interpolates linearly. Each sample is the difference between the slowest and the fastest of ten
// pings, one second apart, for 420 ordered pairs of AWS regions in April 2022, computed from
// profiles/latency.csv in skyplane-project/skyplane at 0f1c893 (Apache-2.0). These are round trips,
// but each one-way delay gets a draw of its own, so the emulated jitter is rather high.
var jitterQuantiles = [...]struct{ millionths, micros uint64 }{
	{0, 0},
	{500_000, 50},
	{950_000, 290},
	{990_000, 940},
	{1_000_000, 4600},
}

// Jitter returns a quantile, given in millionths, of the extra delay of a packet. For example,
// Jitter(500_000) is the median.
func Jitter(millionths uint64) time.Duration {
	i := 1
	for i < len(jitterQuantiles)-1 && jitterQuantiles[i].millionths <= millionths {
		i++
	}
	lo, hi := jitterQuantiles[i-1], jitterQuantiles[i]
	micros := lo.micros + (hi.micros-lo.micros)*(millionths-lo.millionths)/(hi.millionths-lo.millionths)
	return time.Duration(micros) * time.Microsecond
}
