package engine

import (
	"time"

	"hearsay/gossip"
	"hearsay/sim"
)

// links carries encoded messages through the send buffers and bottlenecks of the network, and
// schedules their arrival.
type links struct {
	*env
	fleet   *fleet
	network *network
	spread  *spreadMeter
}

// offer hands a message to its link. If the queue of a bottleneck is full, a datagram is lost, and
// a stream waits in its send buffer. If that is full too, the stream breaks, unless the message is
// one that a real transport drops.
func (ls *links) offer(o *outgoing) {
	b := ls.network.bottleneck(o.link)
	switch {
	case b == nil || ls.network.isBlocked(o.link.from, o.link.to):
		ls.transmit(o, 0)
	case ls.cfg.Links == sim.Datagrams && b.roomAt(o.packet.size) > ls.now:
		ls.lose(o)
	case ls.cfg.Links == sim.Datagrams:
		ls.transmit(o, b.enqueue(ls.now, o.packet.size))
	default:
		if b.buffer(*o) {
			ls.fillQueue(b)
			return
		}
		ls.lose(o)
		_, isStatus := o.message.(*gossip.Status)
		droppable := isStatus || gossip.IsBulk(o.message)
		if !droppable {
			ls.schedule(event{at: ls.now, kind: sim.StreamReset, machine: o.link.from, other: o.link.to})
		}
	}
}

// fillQueue transmits the buffered messages for which the queue of b has room, and schedules the
// next attempt.
func (ls *links) fillQueue(b *bottleneck) {
	if b.scheduled {
		return
	}
	again, waiting := b.fill(ls.now, func(o outgoing, queued time.Duration) { ls.transmit(&o, queued) })
	if waiting {
		b.setScheduled(true)
		next := b.waiting[0].link
		ls.schedule(event{at: again, kind: sim.LinkReady, machine: next.from, other: next.to})
	}
}

// linkReady continues to fill the queue that l passes through.
func (ls *links) linkReady(l link) {
	b := ls.network.bottleneck(l)
	b.setScheduled(false)
	ls.fillQueue(b)
}

// discardBuffered loses the messages that wait in the send buffers of l, because its connections
// have broken.
func (ls *links) discardBuffered(l link) {
	if b := ls.network.bottleneck(l); b != nil {
		for _, o := range b.discard(l) {
			ls.lose(&o)
		}
	}
}

// transmit sends a message on its way. The argument queued is the time that it spends in the queue
// of a bottleneck.
func (ls *links) transmit(o *outgoing, queued time.Duration) {
	l := o.link
	sent := o.packet
	ls.countTraffic(l, o.message, sent.size)
	ls.spread.countData(l, o.message, sent.size)
	id := messageID(o.message, ls.now)
	delivery := ls.network.randomDelivery(l, id, ls.now, sent.size)
	if delivery.copies == 0 || ls.network.filters(l, o.message, ls.now) {
		ls.recordMessage(o, sim.Lost, id, delivery.delay)
		return
	}

	// Only the first copy keeps its order on a stream; a duplicate may overtake earlier messages.
	delay := ls.network.reserveArrival(l, ls.now+queued+delivery.delay) - ls.now
	delays := [...]time.Duration{delay, queued + delivery.duplicateDelay}
	ls.stats.Duplicated += uint64(delivery.copies - 1)
	ls.recordMessage(o, sim.Sent, id, delay)

	if delivery.corruptedBy != nil {
		frame, err := ls.network.encode(sent.message)
		if err != nil {
			ls.fleet.machines[l.from].violated("wire", "encode a decoded message: %v", err)
			return
		}
		random := ls.noise("flipped", delivery.corruptedBy.ID, uint64(l.from), uint64(l.to), id)
		// The decoder should fail, which leaves the packet without a message; see
		// checkRefusesCorrupted.
		sent, _ = ls.network.decode(corrupt(frame, random))
		sent.corrupted = true
	}
	for _, after := range delays[:delivery.copies] {
		ls.expect(l, letter{at: ls.now + after, sender: l.from, disks: ls.fleet.disksOf(l.from, l.to), packet: sent}, o.content)
	}
}

// expect arranges the arrival of a message, whose content has the hash id.
func (ls *links) expect(l link, message letter, id uint64) {
	canWait := gossip.CanWait(message.packet.message)
	if canWait {
		ls.fleet.machines[l.to].post(message)
	}
	if !canWait || ls.hooks.Trace != nil {
		ls.schedule(event{
			at:        message.at,
			kind:      sim.Arrived,
			traceOnly: canWait,
			machine:   l.to,
			other:     l.from,
			disks:     message.disks,
			id:        id,
			packet:    message.packet,
		})
	}
}

// lose records that a message is lost before it has entered its link.
func (ls *links) lose(o *outgoing) { ls.recordMessage(o, sim.Lost, messageID(o.message, ls.now), 0) }

// recordMessage adds a message to the statistics, the digest and the trace, as Sent or as Lost.
func (ls *links) recordMessage(o *outgoing, kind sim.Kind, id uint64, delay time.Duration) {
	if kind == sim.Lost {
		ls.stats.LostInNetwork++
	}
	ls.stats.Sent++
	ls.stats.SentBytes += uint64(o.packet.size)
	ls.recordStep(&sim.Step{Kind: kind, Machine: o.link.from, Other: o.link.to, ID: id, Delay: delay, Payload: o.message})
	ls.digest.add(o.content)
}

func (ls *links) countTraffic(l link, m gossip.Message, bytes int) {
	if ls.now < ls.cfg.Warmup {
		return
	}
	ls.stats.ByClass[trafficClassOf(m)].Add(bytes)
	from, to := ls.cfg.regionOf(l.from), ls.cfg.regionOf(l.to)
	ls.stats.ByRegions[from*ls.cfg.Regions+to].Add(bytes)
}

// reachable reports whether a and b can talk now, in both directions.
func (ls *links) reachable(a, b int) bool {
	up := ls.fleet.machines[a].node != nil && ls.fleet.machines[b].running()
	return up && !ls.network.isBlocked(a, b) && !ls.network.isBlocked(b, a)
}
