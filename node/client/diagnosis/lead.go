package diagnosis

import (
	"fmt"
	"time"
)

const (
	// ShortestLead is the shortest lead that displays mention. The skew of correct clocks can
	// explain a shorter one.
	ShortestLead = 2 * time.Second
	// longLead is the lead above which an operator should look at it. The alert HearsayLongLead has
	// the same limit.
	longLead = 3 * time.Hour
)

// greatestLead ignores the nodes that are not ready, because a clock that is behind makes all
// timestamps seem to be ahead.
func (c Status) greatestLead() (seconds float64) {
	for _, n := range c.Nodes {
		if n.knowsCluster() && conditionOf(*n.Status) == Ready {
			seconds = max(seconds, n.Status.Freshness.Lead)
		}
	}
	return seconds
}

func (c Status) lead() time.Duration { return time.Duration(c.Lead * float64(time.Second)) }

// DescribeLead returns a sentence about the lead of the cluster time, or "" if there is none.
func (c Status) DescribeLead() string {
	if c.lead() < ShortestLead {
		return ""
	}
	amount := c.lead().Round(time.Second).String()
	if days := int64(c.lead() / (24 * time.Hour)); days >= 3 {
		amount = fmt.Sprint(days, " days")
	}
	return "Timestamps lead the clocks by " + amount + ", because a clock was ahead. The lead wears off in twice that time."
}
