package engine

import (
	"hearsay/sim"
	"hearsay/store"
)

// workloadOf returns the workload of a session, nil for none.
func (cfg *config) workloadOf(session int) *sim.Workload {
	for i := range cfg.Workloads {
		if session < cfg.Workloads[i].Sessions {
			return &cfg.Workloads[i]
		}
		session -= cfg.Workloads[i].Sessions
	}
	return nil
}

// workloadOp returns the operation of s with the given ordinal.
func (w *World) workloadOp(s *session, ordinal uint64) operation {
	ask := s.workload.Operation(ordinal)
	return operation{
		author: w.cfg.Nodes + s.number, ordinal: ordinal, machine: s.workload.Machine(w.now, ordinal),
		kind: ask.Kind, key: store.Key{Namespace: namespace, Name: ask.Key}, ttl: ask.TTL,
	}
}

// readBeforeUpdate reports whether s may begin an operation. In a counter workload, an increment is
// a read followed by a write, and the write may begin only if the read succeeded.
func (s *session) readBeforeUpdate(ordinal uint64) bool {
	return !s.isUpdate(ordinal) || s.answered && s.op.ordinal == ordinal-1
}

func (s *session) isUpdate(ordinal uint64) bool {
	return s.workload != nil && s.workload.IsUpdate(ordinal)
}

// next is like sim.Client.Next, but also works for a random session.
func (s *session) next(ordinal uint64) uint64 {
	if s.workload == nil {
		return ordinal + 1
	}
	return s.workload.Next(ordinal)
}

// scheduleUpdate schedules the write of an increment whose read has just succeeded.
func (w *World) scheduleUpdate(s *session) {
	at := w.now + operationGap
	if s.workload.ClosedLoop {
		s.nextAt = at
	}
	if at < w.cfg.For {
		w.schedule(event{at: at, kind: sim.SessionRequest, other: s.number, id: s.op.ordinal + 1})
	}
}

// scheduleWorkload schedules the next operation of s, unless the run or the workload ends before
// it.
func (w *World) scheduleWorkload(s *session, ordinal uint64) {
	if s.workload.ClosedLoop && ordinal > 0 {
		s.nextAt = w.now
	}
	if s.nextAt += s.workload.Wait(ordinal); s.nextAt < w.cfg.For && !s.workload.Ended(s.nextAt) {
		w.schedule(event{at: s.nextAt, kind: sim.SessionRequest, machine: 0, other: s.number, id: ordinal})
	}
}
