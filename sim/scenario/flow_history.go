package scenario

import (
	"cmp"
	"slices"
	"time"

	"hearsay/sim"
	"hearsay/sim/consistency"
)

// This file finds the flows of a run in its history, by passing the requests through the same
// sim.ClientFlow that has chosen them. No target therefore has to record a flow.

// A flowHistory has the flows of a run whose steps name an outcome.
type flowHistory struct {
	requests  []flowRequest           // those of each flow are consecutive, and in order
	byOutcome map[string][]flowResult // all flows that could have had it, in the order of op
	outlasts  bool                    // withoutLateFlows has left out over a tenth of some of those
}

// A flowRequest identifies a request of a flow.
type flowRequest struct {
	ordinal uint64
	client  int32  // the session, or inScript
	op      uint32 // in the history
}

// inScript stands for all sessions of the script, because one flow may have several people.
const inScript = -1

// A flowResult says whether one flow had one outcome.
type flowResult struct {
	op       uint32 // its first operation, by which a scope selects the flow
	from, to uint32 // the part of flowHistory.requests until the outcome, or until the flow's end
	// rival is the index of the first flow that had the outcome on the same key, if this one had
	// the outcome later. Otherwise it is noRival.
	rival int32
	has   bool
	// undecided is set if the flow was cut off, or ended with a failure that no outcome names.
	undecided bool
	wasTried  bool // a step that names the outcome took place
	// at is the time of the outcome or of the flow's end, and took the time until then from the
	// acknowledgement of the flow's last write, or else from its beginning.
	at, took time.Duration
}

const noRival = -1

// findFlows returns the flows in the history of r.
func (r *Run) findFlows() *flowHistory {
	h := &flowHistory{byOutcome: map[string][]flowResult{}}
	if r.Case.outcomes == nil {
		return h
	}
	h.requests = r.flowRequests()
	script := r.Case.Config.ScriptFlows()
	var own sim.ClientFlow
	for next := 0; next < len(h.requests); {
		first := r.History.Op(h.requests[next].op)
		flow := &own
		if w, _ := r.Case.Config.WorkloadOf(first.Session); w == nil {
			flow = script[first.Ordinal]
		} else {
			_, action := w.Arrival(first.Ordinal)
			own.Begin(w, first.Ordinal-uint64(action), first.Kind)
		}
		if flow.Actions == nil || flow.First != first.Ordinal { // a single request, or the rest of a flow that lacks one
			next++
			continue
		}
		next = h.follow(r.History, flow, next)
	}
	for outcome, all := range h.byOutcome {
		results := r.withoutLateFlows(all)
		h.byOutcome[outcome], h.outlasts = results, h.outlasts || 10*len(results) < 9*len(all)
		slices.SortFunc(results, func(a, b flowResult) int { return cmp.Compare(a.op, b.op) })
		h.findRivals(r.History, results)
	}
	return h
}

// withoutLateFlows leaves out the flows that slow requests have carried beyond the run, if a fault
// ends there only because the run does. It leaves out all flows that began later too, because the
// quick ones alone would distort the result.
func (r *Run) withoutLateFlows(all []flowResult) []flowResult {
	cfg := &r.Case.Config
	if !slices.ContainsFunc(cfg.Faults, func(f sim.Fault) bool { return f.At+f.For >= cfg.For }) {
		return all
	}
	begin := func(f flowResult) time.Duration {
		op := r.History.Op(f.op)
		return op.Scheduled()
	}
	var end time.Duration = consistency.Infinite
	for _, f := range all {
		if f.at > cfg.For {
			end = min(end, begin(f))
		}
	}
	return slices.DeleteFunc(all, func(f flowResult) bool { return begin(f) >= end })
}

// flowNotes says so if withoutLateFlows has left out many flows.
func (r *Run) flowNotes() []string {
	if !r.flows.outlasts {
		return nil
	}
	return []string{"the flows that began late are left out, because slow requests made some of them outlast the run and its faults: " +
		"raise time.run for more samples"}
}

// flowRequests returns the requests of the script and of the workloads with steps.
func (r *Run) flowRequests() (all []flowRequest) {
	cfg := &r.Case.Config
	for i := range uint32(r.History.Len()) {
		op := r.History.Op(i)
		switch w, _ := cfg.WorkloadOf(op.Session); {
		case op.Session == consistency.NoSession:
		case w == nil && op.Ordinal < uint64(len(cfg.Script)):
			all = append(all, flowRequest{client: inScript, ordinal: op.Ordinal, op: i})
		case w != nil && w.Steps != nil:
			all = append(all, flowRequest{client: int32(op.Session), ordinal: op.Ordinal, op: i})
		}
	}
	slices.SortFunc(all, func(a, b flowRequest) int {
		return cmp.Or(cmp.Compare(a.client, b.client), cmp.Compare(a.ordinal, b.ordinal), cmp.Compare(a.op, b.op))
	})
	// A list has an operation for each of its keys.
	return slices.CompactFunc(all, func(a, b flowRequest) bool { return a.client == b.client && a.ordinal == b.ordinal })
}

// follow adds the results of the flow that begins with the request from. It returns the index of
// the request after that flow.
func (h *flowHistory) follow(history *consistency.History, flow *sim.ClientFlow, from int) (next int) {
	first := h.requests[from]
	state := flowResult{op: first.op, from: uint32(from), rival: noRival}
	var since time.Duration
	var had, tried []string
	for next = from; ; {
		op := history.Op(h.requests[next].op)
		if next == from {
			since = op.Invoked - op.Queued
		}
		next++
		turn := flow.Ended(&op)
		state.to, state.at, state.undecided = uint32(next), max(op.Returned, op.Invoked), turn.Result == sim.Failed
		state.took = state.at - since
		for _, o := range turn.Outcomes {
			tried = append(tried, o.Name)
			if o.Of&turn.Result == 0 {
				continue
			}
			state.undecided = false
			if !slices.Contains(had, o.Name) {
				had = append(had, o.Name)
				result := state
				result.has, result.wasTried = true, true
				h.byOutcome[o.Name] = append(h.byOutcome[o.Name], result)
			}
		}
		if turn.Result == sim.Done && op.Kind.IsWrite() {
			since = op.Returned
		}
		if turn.Next == nil {
			break
		}
		if next == len(h.requests) || h.requests[next].client != first.client || h.requests[next].ordinal != turn.Ordinal {
			state.undecided = true // the run has ended, or shrinking has removed the request
			break
		}
	}
	for o := range outcomesOf(flow.Actions) {
		if !slices.Contains(had, o.Name) {
			had = append(had, o.Name)
			state.wasTried = slices.Contains(tried, o.Name)
			h.byOutcome[o.Name] = append(h.byOutcome[o.Name], state)
		}
	}
	return next
}

// outcomesOf yields the outcomes that some steps name, each with the first try of its step.
func outcomesOf(actions []sim.Action) func(func(sim.Outcome, *sim.Action) bool) {
	return func(yield func(sim.Outcome, *sim.Action) bool) {
		for i := range actions {
			for _, o := range actions[i].Outcomes {
				if !actions[i].Again && !yield(o, &actions[i]) {
					return
				}
			}
		}
	}
}

// findRivals sets the field rival of the results of one outcome.
func (h *flowHistory) findRivals(history *consistency.History, results []flowResult) {
	earliest := map[string]int{} // by key
	for i := range results {
		if f := &results[i]; f.has {
			key := h.keyOf(history, f)
			if other, known := earliest[key]; !known || f.at < results[other].at {
				earliest[key] = i
			}
		}
	}
	for i := range results {
		if f := &results[i]; f.has && earliest[h.keyOf(history, f)] != i {
			f.rival = int32(earliest[h.keyOf(history, f)])
		}
	}
}

// keyOf returns the key of the request that has decided f.
func (h *flowHistory) keyOf(history *consistency.History, f *flowResult) string {
	return history.Op(h.requests[f.to-1].op).Key
}

// opsOf returns the operations of f.
func (h *flowHistory) opsOf(f *flowResult) (ops []uint32) {
	for _, request := range h.requests[f.from:f.to] {
		ops = append(ops, request.op)
	}
	return ops
}

// selectedFlows yields the flows in the scope of r that could have had the outcome of a.
func (r *Run) selectedFlows(a *Assertion) func(func(*flowResult) bool) {
	return func(yield func(*flowResult) bool) {
		results := r.flows.byOutcome[a.Outcome]
		for op := range r.Index.Selected {
			i, found := slices.BinarySearchFunc(results, op, func(f flowResult, op uint32) int { return cmp.Compare(f.op, op) })
			if found && !yield(&results[i]) {
				return
			}
		}
	}
}
