package textbook

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
)

func TestRandomCycles(t *testing.T) {
	const histories = 5000
	random := rand.New(rand.NewPCG(3, 4))
	reasons := map[Reason]int{}
	for range histories {
		text := randomText(random)
		h := mustParse(t, text)
		for m := range none {
			v := h.check(m)
			if v.Allowed {
				if slices.ContainsFunc(h.views(m), func(view set) bool { return h.cycle(m, h.all(), view) != nil }) {
					t.Fatalf("model %d allows a history with a circle:\n%s", m, text)
				}
				continue
			}
			if v.Cycle == nil {
				t.Fatalf("model %d has no circle in\n%s", m, text)
			}
			marked := definition{model: m, history: h, part: v.Counterexample}
			for i, s := range v.Cycle {
				reasons[s.Reason]++
				if next := v.Cycle[(i+1)%len(v.Cycle)]; s.To != next.From || !marked.confirms(s, marked.views()[v.Client]) {
					t.Fatalf("model %d: step %d of %+v is wrong in\n%s", m, i, v.Cycle, text)
				}
			}
		}
	}
	t.Logf("steps by their reason: %v", reasons)
	if len(reasons) != 5 {
		t.Error("some reason never occurs")
	}
}

// confirms reports whether s holds for the reason that it gives, in an order of view.
func (d definition) confirms(s Step, view []int) bool {
	if !slices.Contains(d.part, s.From) || !slices.Contains(d.part, s.To) {
		return false
	}
	operations := d.history.Operations
	from, to := operations[s.From], operations[s.To]
	switch s.Reason {
	case OwnOrder:
		return d.inProgram(s.From, s.To)
	case RealTime:
		return d.model == Linearizable && from.To <= to.From
	case ReadBy:
		return d.isReadBy(s.From, s.To) && (d.model == Causal || slices.Contains(view, s.To))
	case Overwritten:
		overwrites := to.Write && to.Key == from.Key && to.Value != from.Value
		sourceIsEarlier := from.Value == "0" || slices.ContainsFunc(d.part, func(source int) bool {
			return d.isReadBy(source, s.From) && d.leads(source, s.Via, s.To, view)
		})
		return !from.Write && slices.Contains(view, s.From) && overwrites && sourceIsEarlier
	case ReadAfterBoth:
		competes := from.Write && from.Key == to.Key && from.Value != to.Value
		return competes && slices.Contains(view, s.Read) && d.isReadBy(s.To, s.Read) && d.leads(s.From, s.Via, s.Read, view)
	}
	return false
}

// leads reports whether from must precede to, and each link of the chain through via holds.
func (d definition) leads(from int, via []int, to int, view []int) bool {
	a := from
	for _, b := range append(slices.Clone(via), to) {
		inView := slices.Contains(view, a) && slices.Contains(view, b)
		if !d.mustPrecede(a, b) && !(inView && d.isForced(a, b, view)) {
			return false
		}
		a = b
	}
	return d.isForced(from, to, view)
}

// isForced reports whether a must precede b. A forbidden part has no legal order, so anything would
// be true of all of them. isForced therefore looks for some reads of view that can all be legal,
// and that are so only in orders in which a precedes b.
func (d definition) isForced(a, b int, view []int) bool {
	for legal := range d.history.all() + 1 {
		if slices.ContainsFunc(legal.members(), func(i int) bool { return d.history.Operations[i].Write || !slices.Contains(view, i) }) {
			continue
		}
		orders := d.relaxedOrders(nil, view, legal)
		reversed := func(order []int) bool { return slices.Index(order, b) < slices.Index(order, a) }
		if len(orders) > 0 && !slices.ContainsFunc(orders, reversed) {
			return true
		}
	}
	return false
}

// relaxedOrders returns the permutations of view that begin with prefix, respect the model, and
// have each read after its write. Only the reads in legal must return the latest write.
func (d definition) relaxedOrders(prefix, view []int, legal set) (orders [][]int) {
	values := map[string]string{}
	for position, i := range prefix {
		isWrong := !apply(values, d.history.Operations[i]) && legal.has(i)
		belongsAfter := func(earlier int) bool { return d.mustPrecede(i, earlier) || d.isReadBy(i, earlier) }
		if isWrong || slices.ContainsFunc(prefix[:position], belongsAfter) {
			return nil
		}
	}
	if len(prefix) == len(view) {
		return [][]int{slices.Clone(prefix)}
	}
	for _, i := range view {
		if !slices.Contains(prefix, i) {
			orders = append(orders, d.relaxedOrders(append(prefix, i), view, legal)...)
		}
	}
	return orders
}

func TestShortestCycleTakesAShortcut(t *testing.T) {
	steps := []Step{{From: 0, To: 1}, {From: 1, To: 2}, {From: 2, To: 3}, {From: 3, To: 0}, {From: 3, To: 1}}
	if got, want := shortestCycle(steps), []Step{steps[1], steps[2], steps[4]}; !reflect.DeepEqual(got, want) {
		t.Errorf("the circle is %v, want %v", got, want)
	}
}
