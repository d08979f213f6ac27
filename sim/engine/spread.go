package engine

import (
	"time"

	"hearsay/gossip"
	"hearsay/sim"
	"hearsay/store"
)

// A spreadMeter measures how writes spread, and what that costs; see sim.Spread and
// sim.PushedWrite.
type spreadMeter struct {
	*env
	fleet *fleet

	writes   []sim.PushedWrite
	receipts map[store.Dot]receipts
	lastPush time.Duration // when a write was last accepted, or a push of one arrived
}

// receipts says how one write has reached the machines so far.
type receipts struct {
	write int       // index into spreadMeter.writes
	at    []receipt // by machine
}

// A receipt says how one write has reached one machine.
type receipt struct {
	live     bool // the machine counts in PushedWrite.Nodes
	received bool
	pushed   bool // along a chain of pushes that began at the writer
}

// noteArrival records that the write has arrived, and reports whether it had done so before.
func (r *receipt) noteArrival() (again bool) {
	again = r.received
	r.received = true
	return again
}

// notePush records that a push has brought the write, and counts that push in write.
func (r *receipt) notePush(write *sim.PushedWrite, now time.Duration) {
	switch {
	case !r.live:
	case r.pushed:
		write.Repeats++
	default:
		write.Reached = append(write.Reached, now-write.At)
	}
	r.pushed = true
}

func newSpreadMeter(e *env, fleet *fleet) *spreadMeter {
	return &spreadMeter{env: e, fleet: fleet, receipts: map[store.Dot]receipts{}}
}

// countWrite begins to follow a write that a machine has just accepted.
func (sm *spreadMeter) countWrite(writer *machine, dot store.Dot) {
	at := make([]receipt, sm.cfg.Nodes)
	nodes := 1
	at[writer.index] = receipt{live: true, received: true, pushed: true}
	for _, m := range sm.fleet.present {
		if m != writer && m.canAnswer() {
			at[m.index] = receipt{live: true}
			nodes++
		}
	}
	sm.receipts[dot] = receipts{write: len(sm.writes), at: at}
	sm.writes = append(sm.writes, sim.PushedWrite{At: sm.now, Nodes: nodes, Reached: make([]time.Duration, 1, nodes)})
	sm.lastPush = sm.now
}

// countDelivery counts the writes of a batch that has arrived over l.
func (sm *spreadMeter) countDelivery(l link, batch *gossip.LogBatch) {
	isPush := batch.IsRumor || (batch.Kind != gossip.PulledBatch && sm.cfg.Strategy.IsRelay())
	for seq := batch.From + 1; seq <= batch.Through(); seq++ {
		r, known := sm.receipts[store.Dot{Origin: batch.Origin, Seq: seq}]
		if !known {
			continue
		}
		if again := r.at[l.to].noteArrival(); again {
			sm.stats.Spread.Redundant++
		}
		if isPush && r.at[l.from].pushed {
			r.at[l.to].notePush(&sm.writes[r.write], sm.now)
			sm.lastPush = sm.now
		}
	}
}

// countData counts a message that is sent over l, if it carries writes or belongs to a strategy.
func (sm *spreadMeter) countData(l link, m gossip.Message, bytes int) {
	spread := &sm.stats.Spread
	rows := 0
	switch m := m.(type) {
	case *gossip.LogBatch:
		spread.Messages++
		rows = len(m.Rows)
	case *gossip.SnapshotPage, *gossip.Chunk:
		spread.Messages++
	case *gossip.Signal:
		spread.Signals++
	default:
		return
	}
	if sm.cfg.regionOf(l.from) != sm.cfg.regionOf(l.to) {
		spread.WANCrossings += uint64(rows)
		spread.WANBytes += uint64(bytes)
	}
}

// mayPushAgain reports whether the strategy has pushed so recently that it may not have finished.
// It allows for two of the strategy's timers, and for a second in which messages travel.
func (sm *spreadMeter) mayPushAgain() bool {
	return !sm.cfg.Strategy.IsRelay() && sm.now < sm.lastPush+2*sm.strategy.LongestTimer()+time.Second
}
