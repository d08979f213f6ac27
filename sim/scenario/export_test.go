package scenario

// MetricNames returns the names of all metrics.
func MetricNames() (names []string) {
	for _, m := range metrics {
		names = append(names, m.name)
	}
	return names
}

// SelectorWords has an example of each selector that is not the name of a place.
var SelectorWords = selectorWords
