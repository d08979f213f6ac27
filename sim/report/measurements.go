package report

import "hearsay/sim/scenario"

// A Measurement is one number about a run.
type Measurement struct {
	Name        string  `json:"name"`
	Value       float64 `json:"value"`
	Unit        string  `json:"unit"`         // s, share, B, or empty for a count
	Of          uint64  `json:"of,omitempty"` // the number of observations on which Value is based
	Description string  `json:"description,omitempty"`
}

func measurements(run *scenario.Run) []Measurement {
	var all []Measurement
	for _, m := range [...]struct {
		name, metric string
		permille     int
		description  string
	}{
		{"availability", "availability", 0, "operations that succeeded within 2 s"},
		{"stale_reads", "stale_reads", 0, "reads that missed an acknowledged write"},
		{"staleness_p99", "staleness", 990, "99 % of reads were at most this stale"},
		{"replicas_alike", "replicas_alike", 0, "how often all nodes returned the same value for a key"},
		{"everywhere_p50", "propagation", 500, "50 % of writes reached every node within"},
		{"everywhere_p99", "propagation", 990, "99 % of writes reached every node within"},
		{"messages_per_write", "messages_per_write", 0, "messages sent per write"},
		{"bytes_per_write", "bytes_per_write", 0, "bytes sent per write"},
		{"lost_updates", "lost_updates", 0, "lost updates: acknowledged writes overwritten by a concurrent one"},
		{"converged", "converged", 0, "time to converge after the last fault healed"},
	} {
		if f := run.Metric(m.metric, m.permille); f.Of > 0 {
			all = append(all, Measurement{m.name, f.Value, f.Unit, f.Of, m.description})
		}
	}
	return all
}
