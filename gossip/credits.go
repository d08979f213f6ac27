package gossip

import (
	"time"

	"hearsay/clock"
)

// credits is the receiver's side of flow control for pulled log batches and snapshot pages. A peer may
// send only as many bytes as this node has granted it.
type credits struct {
	cfg   *Config
	out   *outbox
	peers *peerSet

	meters perPeer[meter]
}

// Begin records that a pull or a snapshot request is being sent to p, and returns the credit to grant
// with it.
func (c *credits) Begin(now clock.Reading, p *peer) int {
	meter := c.meters.of(p)
	meter.sentAt = now.Mono
	return meter.begin(c.cfg.Credit)
}

// NoteResponse measures the round-trip time to p, if this is the first response since Begin.
func (c *credits) NoteResponse(now clock.Reading, p *peer) {
	if rtt, measured := c.meters.of(p).respond(now); measured {
		p.SetRTT(rtt)
	}
}

// Renew records that p has used bytes of its credit, and grants more if the credit is running low.
func (c *credits) Renew(now clock.Reading, p *peer, bytes int) {
	if more := c.meters.of(p).count(now, c.cfg, bytes); more > 0 {
		c.out.Send(p.ID, &Pull{Credit: more})
	}
}

// Timeout returns how long a pull from p may go without a response.
func (c *credits) Timeout(p *peer) time.Duration { return c.peers.RTT(p)*3/2 + c.cfg.PullTimeout }

// RemovePeer drops the meter of a peer whose connection broke.
func (c *credits) RemovePeer(p *peer) { delete(c.meters, p) }

// meterTime is the shortest interval over which a rate is measured. Messages arrive in bursts, because
// a step processes everything that was queued during the previous step.
const meterTime = 50 * time.Millisecond

// A meter measures the throughput of the pulls from one peer and sizes their credit. New writes queue
// behind pulled data on the connection, so the credit is limited to the bytes that arrive in one round
// trip plus Config.CreditTime.
type meter struct {
	credit int           // how many bytes should be in flight (the target), or 0 before the first pull
	open   int           // bytes that were granted and have not arrived yet
	bytes  int           // bytes that arrived in the current interval
	since  time.Duration // the start of the interval, or 0 if the pull has delivered nothing yet
	sentAt time.Duration // when the last pull was sent, or 0 once it has had a response
	minRTT time.Duration // the shortest time from a pull to its first response, or 0 if unknown
}

// begin starts a pull and returns the credit to grant with it. It always grants at least a quarter of
// the target, because the data for the earlier credit may have been lost on the way.
func (m *meter) begin(maxCredit int) int {
	if m.credit == 0 {
		m.credit = max(maxCredit/8, 1)
	}
	m.open, m.since = min(m.open, m.credit*3/4), 0
	return m.grant()
}

// respond records a response. For the first response to a pull, it returns the round-trip time.
func (m *meter) respond(now clock.Reading) (rtt time.Duration, measured bool) {
	if m.sentAt == 0 {
		return 0, false
	}
	rtt, m.sentAt = now.Mono-m.sentAt, 0
	if m.minRTT == 0 || rtt < m.minRTT {
		m.minRTT = rtt
	}
	return rtt, true
}

// grant raises the outstanding credit to the target, and returns the number of bytes that it added.
func (m *meter) grant() int {
	more := max(m.credit-m.open, 0)
	m.open += more
	return more
}

// count records that bytes have arrived and returns the credit to grant now. It returns 0 while more
// than three quarters of the target are granted but have not arrived.
func (m *meter) count(now clock.Reading, cfg *Config, bytes int) int {
	m.open -= bytes
	m.measure(now, cfg, bytes)
	if m.open > m.credit*3/4 {
		return 0
	}
	return m.grant()
}

// measure adapts the target to the throughput. The target at most doubles or halves each time, and it
// stays between an eighth of Config.Credit and Config.Credit.
func (m *meter) measure(now clock.Reading, cfg *Config, bytes int) {
	if m.since == 0 {
		m.bytes, m.since = 0, now.Mono
		return
	}
	m.bytes += bytes
	took := now.Mono - m.since
	if took < meterTime {
		return
	}
	credit := int(int64(m.bytes) * int64(m.minRTT+cfg.CreditTime) / int64(took))
	least, most := max(m.credit/2, cfg.Credit/8, 1), min(2*m.credit, cfg.Credit)
	m.credit = max(min(credit, most), min(least, most))
	m.bytes, m.since = 0, now.Mono
}
