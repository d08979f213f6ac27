package textbook

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/anishathalye/porcupine"
)

func TestRandomHistories(t *testing.T) {
	const histories = 5000
	random := rand.New(rand.NewPCG(1, 2))
	var counts [none + 1]int
	for range histories {
		counts[checkProofs(t, randomText(random))]++
	}
	t.Logf("histories by their strongest model: %v", counts)
	if slices.Min(counts[:]) < histories/200 {
		t.Error("the histories seldom tell two of the models apart")
	}
}

// randomText returns a history of up to eight operations on one or two keys.
func randomText(random *rand.Rand) string {
	lines := []string{"A:", "B:", "C:", "D:"}[:2+random.IntN(3)]
	keys := 1 + random.IntN(2)
	var operations []string
	for value := range 2 + random.IntN(2) {
		operations = append(operations, fmt.Sprintf("W(k%d)%d", value%keys, 1+value/keys))
	}
	readable := append([]string{"W(k0)0", "W(k1)0"}[:keys], operations...)
	for range 2 + random.IntN(4) {
		write := readable[random.IntN(len(readable))]
		operations = append(operations, "R"+write[1:])
	}
	for _, i := range random.Perm(len(operations)) {
		pause := strings.Repeat(" ", 1+random.IntN(2))
		dashes := strings.Repeat("-", random.IntN(5))
		lines[random.IntN(len(lines))] += pause + operations[i] + dashes
	}
	return strings.Join(lines, "\n")
}

// checkProofs compares the verdicts on a history with Porcupine and with the definitions, and
// returns its strongest model.
func checkProofs(t *testing.T, text string) Model {
	t.Helper()
	h := mustParse(t, text)
	verdicts := h.Check()
	if verdicts[Linearizable].Allowed != porcupineAllows(h) {
		t.Fatalf("Porcupine disagrees with %+v on\n%s", verdicts[Linearizable], text)
	}
	strongest := none
	for m := range none {
		v := verdicts[m]
		require := func(ok bool, problem string) {
			if !ok {
				t.Fatalf("model %d: %s: %+v on\n%s", m, problem, v, text)
			}
		}
		whole := definition{model: m, history: h, part: h.all().members()}
		require(v.Allowed == whole.allows(), "brute force disagrees")
		if !v.Allowed {
			require(strongest == none, "a stronger model allows the history")
			marked := definition{model: m, history: h, part: v.Counterexample}
			require(marked.isCounterexample(), "the counterexample is wrong")
			require(!marked.canExtend(nil, marked.views()[v.Client]), "the named client has an order")
			for part := range h.all() {
				other := definition{model: m, history: h, part: part.members()}
				require(len(other.part) >= len(marked.part) || !other.isCounterexample(), "a smaller counterexample exists")
			}
			continue
		}
		strongest = min(strongest, m)
		require(len(v.Orders) == len(whole.views()), "an order is missing")
		for i, view := range whole.views() {
			require(slices.Equal(slices.Sorted(slices.Values(v.Orders[i])), view), "an order has the wrong operations")
			require(whole.accepts(v.Orders[i]), "an order is wrong")
		}
		if m == Linearizable {
			for position, i := range v.Orders[0] {
				op := h.Operations[i]
				at := v.Instants[position]
				require(float64(op.From) < at && at < float64(op.To), "an instant is outside its operation")
				require(position == 0 || v.Instants[position-1] < at, "the instants do not increase")
			}
		}
	}
	return strongest
}

func porcupineAllows(h *History) bool {
	type values = map[string]string
	registers := porcupine.Model{
		Init:  func() any { return values{} },
		Equal: func(a, b any) bool { return maps.Equal(a.(values), b.(values)) },
		Step: func(state, input, _ any) (bool, any) {
			next := maps.Clone(state.(values))
			return apply(next, input.(Operation)), next
		},
	}
	var operations []porcupine.Operation
	for _, op := range h.Operations {
		// Porcupine's intervals include their ends.
		operations = append(operations, porcupine.Operation{Input: op, Call: int64(op.From), Return: int64(op.To - 1)})
	}
	return porcupine.CheckOperations(registers, operations)
}

// apply performs op on a single copy of the data, and reports whether its result is right.
func apply(values map[string]string, op Operation) bool {
	if op.Write {
		values[op.Key] = op.Value
	}
	return op.Value == cmp.Or(values[op.Key], "0")
}

// A definition applies a model literally to a part of a history. Unlike the search, it compares
// values and ignores Operation.Source.
type definition struct {
	model   Model
	history *History
	part    []int
}

func (d definition) views() [][]int {
	if d.model <= Sequential {
		return [][]int{d.part}
	}
	var views [][]int
	for client := range d.history.Clients {
		views = append(views, slices.DeleteFunc(slices.Clone(d.part), func(i int) bool {
			op := d.history.Operations[i]
			return !op.Write && op.Client != client
		}))
	}
	return views
}

func (d definition) allows() bool {
	return !slices.ContainsFunc(d.views(), func(view []int) bool { return !d.canExtend(nil, view) })
}

// canExtend tries every permutation of view that begins with prefix, unless the prefix is wrong
// already.
func (d definition) canExtend(prefix, view []int) bool {
	if !d.accepts(prefix) {
		return false
	}
	return len(prefix) == len(view) || slices.ContainsFunc(view, func(i int) bool {
		return !slices.Contains(prefix, i) && d.canExtend(append(prefix, i), view)
	})
}

func (d definition) accepts(order []int) bool {
	values := map[string]string{}
	for position, i := range order {
		if !apply(values, d.history.Operations[i]) {
			return false
		}
		if slices.ContainsFunc(order[:position+1], func(earlier int) bool { return d.mustPrecede(i, earlier) }) {
			return false
		}
	}
	return true
}

func (d definition) mustPrecede(a, b int) bool {
	switch d.model {
	case Linearizable:
		return d.history.Operations[a].To <= d.history.Operations[b].From
	case Causal:
		return d.leadsTo(a, b, new([maxOperations]bool))
	default:
		return d.inProgram(a, b)
	}
}

// leadsTo reports whether a chain of causes leads from a to b.
func (d definition) leadsTo(a, b int, visited *[maxOperations]bool) bool {
	if visited[a] {
		return false
	}
	visited[a] = true
	return slices.ContainsFunc(d.part, func(next int) bool {
		caused := d.inProgram(a, next) || d.isReadBy(a, next)
		return caused && (next == b || d.leadsTo(next, b, visited))
	})
}

func (d definition) inProgram(a, b int) bool {
	return a < b && d.history.Operations[a].Client == d.history.Operations[b].Client
}

func (d definition) isReadBy(a, b int) bool {
	write := &d.history.Operations[a]
	read := &d.history.Operations[b]
	return write.Write && !read.Write && write.Key == read.Key && write.Value == read.Value
}

// isCounterexample reports whether the part is forbidden although it has every write that it reads.
func (d definition) isCounterexample() bool {
	for _, read := range d.part {
		for write := range d.history.Operations {
			if d.isReadBy(write, read) && !slices.Contains(d.part, write) {
				return false
			}
		}
	}
	return !d.allows()
}
