package suite

import (
	"cmp"
	"slices"

	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
)

// This file keeps the order in which calls arrive out of a report. The hook sends the calls of one
// request in the order of its code, but a runner may run several files at once, and a test may send
// several requests at once.

// sort orders the records of a run that has ended by file, and its requests by their start.
func (r *run) sort() {
	byFile := func(a, b string) int { return cmp.Compare(fileOf(a).File, fileOf(b).File) }
	slices.SortStableFunc(r.results, func(a, b hook.Result) int { return byFile(a.Test, b.Test) })
	slices.SortStableFunc(r.anomalies, func(a, b worker.Anomaly) int { return byFile(a.Test, b.Test) })
	slices.SortStableFunc(r.traces.order, func(a, b *trace) int { return byFile(a.test, b.test) })
	sortByStart(r.traces.order)
	slices.Sort(r.log.Gaps)

	position := make(map[string]int) // by the id of a request
	for i, t := range r.traces.order {
		position[t.request.ID] = i
	}
	slices.SortStableFunc(r.store.order, func(a, b *writer) int { return position[a.request] - position[b.request] })
	for _, w := range r.store.order {
		slices.SortStableFunc(w.readers, func(a, b reader) int { return position[a.request] - position[b.request] })
	}
}

// sortByStart orders the requests of each test by their start. Starts are comparable only within
// one runtime and Durable Object, so each such group is sorted within the positions that it already
// occupies.
func sortByStart(requests []*trace) {
	type group struct{ test, runtime, object string }
	groupOf := func(t *trace) group { return group{test: t.test, runtime: t.request.Runtime, object: t.request.Object} }
	groups := make(map[group][]*trace)
	for _, t := range requests {
		groups[groupOf(t)] = append(groups[groupOf(t)], t)
	}
	for _, members := range groups {
		slices.SortStableFunc(members, func(a, b *trace) int { return a.request.Started - b.request.Started })
	}
	for i, t := range requests {
		g := groupOf(t)
		requests[i] = groups[g][0]
		groups[g] = groups[g][1:]
	}
}

// numberWriters gives the writers of the control run their final targets, once the run has been
// sorted.
func (r *run) numberWriters() {
	numbers := make(map[attempt]int)
	for _, w := range r.store.order {
		a := attempt{test: w.Test, number: r.traces.byID[w.request].request.Attempt}
		numbers[a]++
		w.Number = numbers[a]
	}
}

// targetOfTwin returns the target that the request of the call c has in the control run, if it
// writes there too.
func (r *run) targetOfTwin(c *worker.Call) (Target, bool) {
	control := r.plan.control
	if control == nil {
		return Target{}, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	t := r.traces.of(c.Request)
	r.traces.identify(t, siteOf(c))
	if twin := control.traces.twin(t); twin != nil {
		if w := control.store.writers[twin.request.ID]; w != nil {
			return w.Target, true
		}
	}
	return Target{}, false
}
