package engine

import (
	"hearsay/node"
	"hearsay/sim"
	"hearsay/sim/consistency"
)

// randomClients runs the client that belongs to each machine. It sends random operations to that
// machine, without a bookmark and without waiting for responses.
type randomClients struct {
	*env
	history *history
	reader  *reader
	writer  *writer
}

func (rc *randomClients) scheduleRequest(m *machine, ordinal uint64) {
	if at := rc.cfg.opAt(m.index, ordinal); at < rc.cfg.For {
		rc.schedule(event{at: at, kind: sim.ClientRequest, machine: m.index, id: ordinal})
	}
}

// clientRequest starts an operation of the random client that belongs to m, and schedules the next
// one.
func (rc *randomClients) clientRequest(m *machine, ordinal uint64) {
	rc.scheduleRequest(m, ordinal+1)
	if !rc.cfg.includes(m.index, ordinal) {
		return
	}
	op := rc.cfg.maybeRetry(rc.cfg.operation(m.index, ordinal))
	op.askedAt = rc.now
	if !m.running() {
		rc.stats.AtDownNode++
		rc.history.record(op, consistency.Op{Outcome: consistency.Fail, Refusal: node.ErrDown})
		return
	}
	if op.kind != consistency.Get {
		rc.writer.submit(m, new(op))
		return
	}
	if r := rc.reader.beginGet(m, op); r != nil {
		rc.completeGet(m, r)
	}
}

func (rc *randomClients) completeGet(m *machine, r *pendingRead) {
	got, err := rc.reader.finishGet(m, r)
	if err != nil {
		rc.history.record(r.op, consistency.Op{Outcome: consistency.Fail, Refusal: node.RefusalOf(err)})
		return
	}
	if rc.hooks.Record != nil { // making the record reads and hashes the whole value
		rc.history.record(r.op, rc.reader.readRecords(m, r.op, got)[0])
	}
	// Random sessions send a bookmark with each list, and a bookmark bypasses the profile. Run an
	// extra list here so that lists under a profile are tested too.
	rc.reader.throughProfile(m, operation{kind: consistency.List, key: r.op.key}, r.Now)
}
