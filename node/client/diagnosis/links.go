package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"

	"hearsay/node/client"
	"hearsay/store"
)

// A regionLink is the sum of the links from the nodes of one region to another region.
type regionLink struct {
	from string
	client.Link
}

// saturatedLinks describes each direction between two regions that any sender reports as saturated.
// The figures include the other senders, which share the link.
func (c Status) saturatedLinks() (lines []string) {
	var sums []regionLink
	for _, n := range c.Nodes {
		if !n.knowsCluster() {
			continue
		}
		for _, link := range n.Status.Links {
			i := slices.IndexFunc(sums, func(sum regionLink) bool { return sum.from == n.Region && sum.Region == link.Region })
			if i < 0 {
				sums = append(sums, regionLink{from: n.Region, Link: link})
			} else {
				sums[i].add(link)
			}
		}
	}
	for _, sum := range sums {
		if sum.Saturated > 0 {
			lines = append(lines, sum.describe())
		}
	}
	return lines
}

func (l *regionLink) add(other client.Link) {
	l.DeliveryRate += other.DeliveryRate
	l.WriteRate += other.WriteRate
	l.Backlog.Add(other.Backlog)
	l.Saturated = max(l.Saturated, other.Saturated)
}

// rateTolerance is the fraction by which two measured rates must differ before one counts as
// higher.
const rateTolerance = 0.1

func (l *regionLink) describe() string {
	const advice = "write less, or add bandwidth"
	var outlook string
	switch written := formatRate(l.WriteRate); {
	case l.WriteRate > l.DeliveryRate*(1+rateTolerance):
		outlook = fmt.Sprintf("Clients write faster than that, at %s: %s", written, advice)
	case l.WriteRate > l.DeliveryRate*(1-rateTolerance):
		outlook = "Clients write about as fast, so it is not catching up: " + advice
	case l.WriteRate > 0:
		outlook = "It is catching up, because clients write at only " + written
	default:
		outlook = "It is catching up"
	}
	return fmt.Sprintf("The link from %s to %s has been saturated for %v: it carries %s, with %s waiting. %s.",
		l.from, l.Region, time.Duration(l.Saturated)*time.Second, formatRate(l.DeliveryRate), describeBacklog(l.Backlog), outlook)
}

func describeBacklog(b client.Backlog) string {
	const chunkKiB = store.ChunkBytes >> 10
	var parts []string
	if b.Writes == 1 {
		parts = append(parts, "1 write")
	} else if b.Writes > 1 {
		parts = append(parts, fmt.Sprintf("%d writes", b.Writes))
	}
	if b.Chunks > 0 {
		parts = append(parts, fmt.Sprintf("%d KiB or more of large values", b.Chunks*chunkKiB))
	}
	if b.Snapshots == 1 {
		parts = append(parts, "the rest of a snapshot")
	} else if b.Snapshots > 1 {
		parts = append(parts, fmt.Sprintf("the rest of %d snapshots", b.Snapshots))
	}
	return english.WordSeries(parts, "and")
}

func formatRate(bytesPerSecond float64) string {
	kbit := bytesPerSecond * 8 / 1000
	if kbit < 1000 {
		return fmt.Sprintf("%.0f kbit/s", max(kbit, 1))
	}
	return fmt.Sprintf("%.1f Mbit/s", kbit/1000)
}
