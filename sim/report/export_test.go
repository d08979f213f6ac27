package report

// Limits that the tests exceed.
const (
	MaxRuns      = maxRuns
	MaxTimelines = maxTimelines
)
