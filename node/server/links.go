package server

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"go.uber.org/zap"

	"hearsay/gossip"
	"hearsay/node/client"
	"hearsay/store"
)

const (
	// linkPeriod is how long a backlog must last before its link counts as saturated. Rates are
	// averaged over the same period, so the rate of a saturated link includes no idle time.
	linkPeriod = 8 * time.Second
	// linkSilence is how long a link may deliver nothing before it counts as broken rather than
	// slow. That is enough for the largest entry at 128 kbit/s. It is less than linkPeriod, so the
	// backlog that an outage causes is never reported.
	linkSilence = 5 * time.Second
)

// A linkMeter derives rates and saturation from samples of the engine's links. It combines the
// peers of a region, because they share a path and take turns as the relay. The zero value is ready
// to use.
type linkMeter struct {
	delivered map[store.NodeID]uint64 // the last gossip.Link.Delivered of each peer
	regions   map[string]*linkHistory
}

// A linkHistory is the recent past of the link to one region. Its times are monotonic.
type linkHistory struct {
	samples       []linkSample  // those of the last linkPeriod, and one before it
	busiest       store.NodeID  // the peer that received the most in the last sample with any delivery
	deliveredAt   time.Duration // the time of that sample
	unsaturatedAt time.Duration // when the link last had no backlog, or was broken
}

// A linkSample has running totals in bytes.
type linkSample struct {
	at                 time.Duration
	delivered, written uint64
}

// observe takes a sample of node.Progress.Links and WrittenBytes. It returns the links, sorted by
// region.
func (m *linkMeter) observe(now time.Duration, links []gossip.Link, written uint64, names nodeNames) (shown []client.Link) {
	old := *m
	*m = linkMeter{delivered: map[store.NodeID]uint64{}, regions: map[string]*linkHistory{}}
	byRegion := map[string][]gossip.Link{}
	for _, link := range links {
		m.delivered[link.Peer] = link.Delivered
		if before := old.delivered[link.Peer]; before <= link.Delivered { // a new connection counts from 0
			link.Delivered -= before
		}
		region := labelValue(names.lookup(link.Peer).Region)
		byRegion[region] = append(byRegion[region], link)
	}
	for _, region := range slices.Sorted(maps.Keys(byRegion)) {
		m.regions[region] = cmp.Or(old.regions[region], &linkHistory{unsaturatedAt: now})
		link := m.regions[region].observe(now, byRegion[region], written)
		link.Region = region
		shown = append(shown, link)
	}
	return shown
}

// observe takes a sample of the peers in one region, in which Delivered counts from the previous
// sample.
func (h *linkHistory) observe(now time.Duration, peers []gossip.Link, written uint64) (link client.Link) {
	var delivered, most uint64
	for _, p := range peers {
		delivered += p.Delivered
		if p.Delivered > most {
			most = p.Delivered
			h.busiest = p.Peer
			h.deliveredAt = now
		}
		link.Backlog.Add(client.Backlog{Writes: p.Backlog.Writes, Chunks: p.Backlog.Chunks})
		if p.Backlog.Snapshot {
			link.Backlog.Snapshots++
		}
	}
	busiest := peers[0]
	if i := slices.IndexFunc(peers, func(p gossip.Link) bool { return p.Peer == h.busiest }); i >= 0 {
		busiest = peers[i]
	}
	link.Window = busiest.Window
	link.QueueDelay = seconds(busiest.QueueDelay)

	h.addSample(now, delivered, written)
	link.DeliveryRate, link.WriteRate = h.rates()

	if link.Backlog == (client.Backlog{}) || now-h.deliveredAt >= linkSilence {
		h.unsaturatedAt = now
	}
	if periodStart := h.samples[0].at; h.unsaturatedAt < periodStart { // the backlog has lasted for all of linkPeriod
		link.Saturated = seconds(now - h.unsaturatedAt)
	}
	return link
}

func (h *linkHistory) addSample(now time.Duration, delivered, written uint64) {
	if n := len(h.samples); n > 0 {
		delivered += h.samples[n-1].delivered
	}
	h.samples = append(h.samples, linkSample{at: now, delivered: delivered, written: written})
	for len(h.samples) > 1 && h.samples[1].at <= now-linkPeriod {
		h.samples = h.samples[1:]
	}
}

// rates returns the averages of the last linkPeriod in bytes per second.
func (h *linkHistory) rates() (delivered, written float64) {
	first, last := h.samples[0], h.samples[len(h.samples)-1]
	elapsed := max(last.at-first.at, linkPeriod).Seconds()
	return float64(last.delivered-first.delivered) / elapsed, float64(last.written-first.written) / elapsed
}

// logSaturation logs the links whose saturation has begun or ended between two samples. Saturation
// also ends when a link fails, so the log says whether the backlog has drained.
func logSaturation(log *zap.Logger, before, after []client.Link) {
	for _, link := range after {
		if old, _ := findLink(before, link.Region); link.Saturated > 0 && old.Saturated == 0 {
			log.Warn("the link to another region is saturated; see 'hearsay cluster status'", zap.String("peer_region", link.Region),
				zap.Int64("delivered_bytes_per_second", int64(link.DeliveryRate)),
				zap.Int64("written_bytes_per_second", int64(link.WriteRate)))
		}
	}
	for _, old := range before {
		if link, connected := findLink(after, old.Region); old.Saturated > 0 && link.Saturated == 0 {
			log.Info("the link to another region is no longer saturated", zap.String("peer_region", old.Region),
				zap.Duration("lasted", time.Duration(old.Saturated)*time.Second),
				zap.Bool("drained", connected && link.Backlog == client.Backlog{}))
		}
	}
}

func findLink(links []client.Link, region string) (client.Link, bool) {
	for _, link := range links {
		if link.Region == region {
			return link, true
		}
	}
	return client.Link{}, false
}
