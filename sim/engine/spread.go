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
	numbers  map[store.Origin][]int32 // by sequence number: the index in writes plus one, or 0
	receipts []receipt                // by write, then by machine
	lastPush time.Duration            // when a write was last accepted, or a push of one arrived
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
	return &spreadMeter{env: e, fleet: fleet, numbers: map[store.Origin][]int32{}}
}

// receiptsOf returns the receipts of the write with that index, by machine.
func (sm *spreadMeter) receiptsOf(write int) []receipt {
	return sm.receipts[write*sm.cfg.Nodes:][:sm.cfg.Nodes]
}

// countWrite begins to follow a write that a machine has just accepted.
func (sm *spreadMeter) countWrite(writer *machine, dot store.Dot) {
	if sm.hooks.SkipReceipts {
		return
	}
	sm.receipts = append(sm.receipts, make([]receipt, sm.cfg.Nodes)...)
	at := sm.receiptsOf(len(sm.writes))
	nodes := 1
	at[writer.index] = receipt{live: true, received: true, pushed: true}
	for _, m := range sm.fleet.present {
		if m != writer && m.refusesReads() == nil {
			at[m.index] = receipt{live: true}
			nodes++
		}
	}
	sm.writes = append(sm.writes, sim.PushedWrite{At: sm.now, Nodes: nodes, Reached: make([]time.Duration, 1, nodes)})
	numbers := sm.numbers[dot.Origin]
	for uint64(len(numbers)) <= dot.Seq {
		numbers = append(numbers, 0)
	}
	numbers[dot.Seq] = int32(len(sm.writes))
	sm.numbers[dot.Origin] = numbers
	sm.lastPush = sm.now
}

// countDelivery counts the writes of a batch that has arrived over l.
func (sm *spreadMeter) countDelivery(l link, batch *gossip.LogBatch) {
	isPush := batch.IsRumor || (batch.Kind != gossip.PulledBatch && sm.cfg.Strategy.IsRelay())
	numbers := sm.numbers[batch.Origin]
	for seq := batch.From + 1; seq <= batch.Through() && seq < uint64(len(numbers)); seq++ {
		write := int(numbers[seq]) - 1
		if write < 0 {
			continue
		}
		at := sm.receiptsOf(write)
		if again := at[l.to].noteArrival(); again {
			sm.stats.Spread.Redundant++
		}
		if isPush && at[l.from].pushed {
			at[l.to].notePush(&sm.writes[write], sm.now)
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
