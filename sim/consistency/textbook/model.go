package textbook

// A Model is a consistency model. Each model implies the next.
type Model int

const (
	// Linearizable requires a legal order of all operations, in which an operation precedes those
	// that began after it had ended (Herlihy and Wing, "Linearizability: A Correctness Condition
	// for Concurrent Objects", 1990).
	Linearizable Model = iota
	// Sequential requires a legal order of all operations that respects each client's own order
	// (Lamport, "How to Make a Multiprocessor Computer That Correctly Executes Multiprocess
	// Programs", 1979).
	Sequential
	// Causal requires, for each client, a legal order of its reads and all writes that respects
	// causality: the transitive closure of each client's own order, and of a write coming before
	// its reads (Ahamad, Neiger, Burns, Kohli and Hutto, "Causal Memory", 1995). Clients may
	// disagree on the order of concurrent writes to one key. Package consistency checks causal+, in
	// which they may not.
	Causal
	// FIFO requires, for each client, a legal order of its reads and all writes that respects each
	// client's own order (Lipton and Sandberg, "PRAM: A Scalable Shared Memory", 1988, as
	// formalized in "Causal Memory").
	FIFO
)

// A Verdict says whether a model allows a history, and proves it. It names operations by their
// indexes.
type Verdict struct {
	Allowed bool `json:"allowed"`
	// Orders has the legal orders of an allowed history: a single one, or under Causal and FIFO one
	// for each client.
	Orders [][]int `json:"orders,omitempty"`
	// Instants has a linearization point for each position of the order under Linearizable, in
	// columns.
	Instants []float64 `json:"instants,omitempty"`
	// Counterexample is a smallest part of a forbidden history that is forbidden too. It includes
	// the source of each of its reads.
	Counterexample []int `json:"counterexample,omitempty"`
	// Client is, under Causal and FIFO, the first client that has no legal order within
	// Counterexample.
	Client int `json:"client"`
	// Cycle shows why Counterexample has no such order: each step begins where the one before it
	// ends, and the last leads back to the first. It is empty in the rare case that no single
	// circle shows that.
	Cycle []Step `json:"cycle,omitempty"`
}

// Check returns a verdict for each Model on a history that Parse has returned.
func (h *History) Check() []Verdict {
	return []Verdict{h.check(Linearizable), h.check(Sequential), h.check(Causal), h.check(FIFO)}
}

func (h *History) check(m Model) Verdict {
	orders, allowed := h.orders(m, h.all())
	if !allowed {
		part := h.counterexample(m)
		found, _ := h.orders(m, part)
		client := len(found)
		return Verdict{Counterexample: part.members(), Client: client, Cycle: h.cycle(m, part, h.views(m)[client])}
	}
	v := Verdict{Allowed: true, Orders: orders}
	if m == Linearizable {
		v.Instants = h.instants(orders[0])
	}
	return v
}

// orders returns the legal orders that m requires of a part of the history, up to the first that
// does not exist.
func (h *History) orders(m Model, part set) (orders [][]int, allowed bool) {
	before := h.predecessors(m, part)
	for _, view := range h.views(m) {
		s := search{operations: h.Operations, before: before, order: []int{}}
		if !s.place(view & part) {
			return orders, false
		}
		orders = append(orders, s.order)
	}
	return orders, true
}

// views returns the sets of operations for which m requires an order.
func (h *History) views(m Model) []set {
	if m == Linearizable || m == Sequential {
		return []set{h.all()}
	}
	views := make([]set, len(h.Clients))
	for client := range views {
		for i, op := range h.Operations {
			if op.Write || op.Client == client {
				views[client] |= only(i)
			}
		}
	}
	return views
}

// predecessors returns, for each operation in part, the operations in part that m puts before it.
func (h *History) predecessors(m Model, part set) []set {
	before := make([]set, len(h.Operations))
	members := part.members()
	for _, i := range members {
		for _, j := range members {
			if m.precedes(&h.Operations[j], &h.Operations[i]) {
				before[i] |= only(j)
			}
		}
	}
	for _, via := range members { // Warshall's transitive closure
		for _, i := range members {
			if before[i].has(via) {
				before[i] |= before[via]
			}
		}
	}
	return before
}

// precedes reports whether m directly requires a to come before b.
func (m Model) precedes(a, b *Operation) bool {
	inRealTime := a.To <= b.From
	inProgram := inRealTime && a.Client == b.Client
	isReadBy := a.Write && !b.Write && a.Source == b.Source
	switch m {
	case Linearizable:
		return inRealTime
	case Causal:
		return inProgram || isReadBy
	default:
		return inProgram
	}
}

// counterexample returns a smallest part of the history that m forbids. It considers all parts,
// because removing operations one at a time could end in the larger of two anomalies.
func (h *History) counterexample(m Model) set {
	smallest := h.all()
	for part := range h.all() {
		if part.size() >= smallest.size() || !h.hasSources(part) {
			continue
		}
		if _, allowed := h.orders(m, part); !allowed {
			smallest = part
		}
	}
	return smallest
}

// hasSources reports whether part has every write that its reads return.
func (h *History) hasSources(part set) bool {
	for i, op := range h.Operations {
		if part.has(i) && op.Source != Initial && !part.has(op.Source) {
			return false
		}
	}
	return true
}

// instants returns increasing moments within the operations of a linearization. Each lies after the
// starts of the operations up to its own, and before the ends of those from its own on. Neither
// bound ever falls, so it suffices to go a growing share of the way.
func (h *History) instants(order []int) []float64 {
	instants := make([]float64, len(order))
	earliest := 0
	for position, i := range order {
		earliest = max(earliest, h.Operations[i].From)
		latest := maxColumns
		for _, j := range order[position:] {
			latest = min(latest, h.Operations[j].To)
		}
		offset := float64((latest-earliest)*(position+1)) / float64(len(order)+1)
		instants[position] = float64(earliest) + offset
	}
	return instants
}

func (h *History) all() set { return 1<<len(h.Operations) - 1 }
