package report

import "hearsay/sim/scenario"

// A Measurement is one number about a run.
type Measurement struct {
	Name        string           `json:"name"`
	Part        scenario.Variant `json:"part,omitempty"` // see scenario.Measurement
	Value       float64          `json:"value"`
	Unit        string           `json:"unit"`         // s, share, B, or empty for a count
	Of          uint64           `json:"of,omitempty"` // the number of observations on which Value is based
	Description string           `json:"description,omitempty"`
}

func measurements(run *scenario.Run) []Measurement {
	var all []Measurement
	for _, m := range [...]struct {
		name, metric string
		permille     int
	}{
		{"availability", "availability", 0},
		{"stale_reads", "stale_reads", 0},
		{"staleness_p99", "staleness", 990},
		{"replicas_alike", "replicas_alike", 0},
		{"everywhere_p50", "propagation", 500},
		{"everywhere_p99", "propagation", 990},
		{"messages_per_write", "messages_per_write", 0},
		{"bytes_per_write", "bytes_per_write", 0},
		{"lost_updates", "lost_updates", 0},
		{"converged", "converged", 0},
	} {
		if f := run.Metric(m.metric, m.permille); f.Of > 0 {
			all = append(all, Measurement{Name: m.name, Value: f.Value, Unit: f.Unit, Of: f.Of, Description: scenario.MetricLabel(m.metric, m.permille)})
		}
	}
	return all
}
