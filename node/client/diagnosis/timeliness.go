package diagnosis

import (
	"fmt"
	"math"
	"time"

	"hearsay/node/client"
)

// UsualDelay is an upper bound for how long a write takes to spread in a healthy cluster, once it
// has left its region. A longer delay is the first sign of a partition, because nodes need some
// seconds more to notice that their connections are broken.
const UsualDelay = 5 * time.Second

// A Timeliness says whether writes arrive within the propagation bound.
type Timeliness string

// The values of Timeliness.
const (
	OnTime  Timeliness = "on time"
	Delayed Timeliness = "delayed" // slower than usual or unknown, but not known to exceed the bound
	Late    Timeliness = "late"    // the bound is exceeded
)

// DescribeBound says whether writes arrive within the propagation bound. It says that writes arrive
// in time only if every node whose region staleness is known confirms it.
func (c Status) DescribeBound() string {
	_, text := c.timeliness()
	return text
}

func (c Status) timeliness() (Timeliness, string) {
	var exceeded, unknown []string
	var first *client.Freshness // status of the node that exceeded the bound first
	var worst float64           // age of the oldest write that a node may lack
	for _, n := range c.Nodes {
		if n.Foreign || n.Removed || n.hasLeft() {
			continue
		}
		if n.Status == nil {
			if n.Member && n.RegionStaleness != nil { // second-hand, and up to an exchange interval old
				worst = max(worst, *n.RegionStaleness-c.maxSkew-c.exchangeInterval)
			}
			continue
		}
		switch f := &n.Status.Freshness; {
		case !f.ExceededSince.IsZero():
			exceeded = append(exceeded, c.label(n))
			if first == nil || f.ExceededSince.Before(first.ExceededSince) {
				first = f
			}
		case f.RegionStaleness == nil:
			unknown = append(unknown, c.label(n))
		default:
			worst = max(worst, *f.RegionStaleness-f.MaxSkew)
		}
	}

	switch {
	case first != nil:
		return Late, fmt.Sprintf("writes exceed the bound of %v s since %s at %s",
			first.PropagationBound, first.ExceededSince.Format(time.RFC3339), c.list(exceeded))
	case worst > c.PropagationBound: // a node that has just started does not yet say that it exceeds the bound
		return Late, fmt.Sprintf("writes exceed the bound of %v s, and those of the last %.0f s may be missing",
			c.PropagationBound, worst)
	case len(unknown) > 0:
		return Delayed, fmt.Sprintf("it is unknown whether writes reach %s in the %v s that the bound allows",
			c.list(unknown), c.PropagationBound)
	case len(c.sides()) > 0, worst > UsualDelay.Seconds()+c.exchangeInterval:
		return Delayed, fmt.Sprintf("writes of the last %.0f s may be missing; the bound of %v s is not exceeded so far",
			math.Ceil(worst), c.PropagationBound)
	}
	text := fmt.Sprintf("writes arrive within the bound of %v s", c.PropagationBound)
	if c.exchangeInterval > 0 {
		text += fmt.Sprintf(", in batches every %v s", c.exchangeInterval)
	}
	return OnTime, text
}
