package chaos

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/node/client"
	"hearsay/node/fault"
)

const (
	// pollInterval is how often a Fleet compares its faults with those of each node.
	pollInterval = 500 * time.Millisecond
	// maxOverrun is how much longer a fault may last at a node that got it late.
	maxOverrun = time.Second
)

// A Fleet makes one Controller stand for those of several nodes in other processes.
//
// A request to that Controller reaches all nodes that are up before it gets its response. A node
// that was down, or has restarted, gets the active faults within a few seconds, with their
// remaining time. A fault that somebody begins or heals directly at a node begins or ends
// everywhere, which is also how a new Fleet learns the active faults.
type Fleet struct {
	controller *Controller
	nodes      []*mirror
}

// A mirror is a Fleet's record of the faults of one node.
type mirror struct {
	name     string
	admin    *client.Admin
	down     atomic.Bool // the last request has failed
	restarts atomic.Uint64

	mu       sync.Mutex            // held during requests, so that they arrive in order
	instance string                // see client.FaultList.Instance
	given    map[string]givenFault // by ID
}

// A givenFault is a fault that a node has, or may have if it is not confirmed.
type givenFault struct {
	*activeFault
	confirmed bool
}

// NewFleet ties c, which must not be serving yet, to the admin ports of its nodes, in their order,
// and reads their faults. A node counts as down while its requests fail, so the clients should have
// a short timeout.
func NewFleet(ctx context.Context, c *Controller, nodes []*client.Admin) *Fleet {
	f := &Fleet{controller: c}
	for i, admin := range nodes {
		m := &mirror{name: c.nodes[i], admin: admin, given: map[string]givenFault{}}
		f.nodes = append(f.nodes, m)
		f.reconcile(ctx, m)
	}
	c.forward = func(begun *activeFault) { f.forward(ctx, begun) }
	c.describe = f.describe
	return f
}

// describe implements Controller.describe.
func (f *Fleet) describe(list *client.FaultList) {
	list.Restarts = map[string]uint64{}
	for _, m := range f.nodes {
		if m.down.Load() {
			list.Down = append(list.Down, m.name)
		}
		if count := m.restarts.Load(); count > 0 {
			list.Restarts[m.name] = count
		}
	}
}

// IsUp reports whether node i responds at its admin port. That is also the case while a fault has
// crashed the node, but not if another node has taken its address.
func (f *Fleet) IsUp(i int) bool { return !f.nodes[i].down.Load() }

// Watch keeps the faults of all nodes equal until ctx ends. The nodes then keep the faults that
// they have.
func (f *Fleet) Watch(ctx context.Context) {
	var watchers sync.WaitGroup
	for _, m := range f.nodes {
		watchers.Go(func() {
			for ticks := time.Tick(pollInterval); ; {
				select {
				case <-ticks:
					f.reconcile(ctx, m)
				case <-ctx.Done():
					return
				}
			}
		})
	}
	watchers.Wait()
}

// forward implements Controller.forward.
func (f *Fleet) forward(ctx context.Context, begun *activeFault) {
	var requests sync.WaitGroup
	for _, m := range f.nodes {
		if m.down.Load() {
			continue
		}
		requests.Go(func() {
			m.mu.Lock()
			defer m.mu.Unlock()
			var err error
			switch {
			case m.down.Load(): // the previous request has just failed
				return
			case begun != nil: // it gets its whole duration, even if it is so short that it has ended here
				err = m.give(ctx, begun, begun.For)
			default:
				err = m.push(ctx, f.controller.current())
			}
			m.down.Store(err != nil)
		})
	}
	requests.Wait()
}

// reconcile learns what has changed at the node, and then gives it what it lacks.
func (f *Fleet) reconcile(ctx context.Context, m *mirror) {
	m.mu.Lock()
	defer m.mu.Unlock()
	list, err := m.admin.Faults(ctx)
	if err != nil || !slices.Contains(list.Nodes, m.name) {
		m.down.Store(true)
		return
	}
	f.learn(m, list)
	err = m.push(ctx, f.controller.current())
	m.down.Store(err != nil)
}

// learn applies to the Controller the changes that others have made to the faults of a node. It
// requires m.mu.
func (f *Fleet) learn(m *mirror, list client.FaultList) {
	restarted := list.Instance != m.instance
	if restarted && m.instance != "" {
		m.restarts.Add(1)
	}
	m.instance = list.Instance
	for id, given := range m.given {
		if slices.ContainsFunc(list.Faults, func(held fault.Fault) bool { return held.ID == id }) {
			continue
		}
		delete(m.given, id)
		if given.confirmed && !restarted {
			f.controller.end(func(a *activeFault) bool { return a == given.activeFault })
		}
	}
	for _, held := range list.Faults {
		if _, known := m.given[held.ID]; known {
			continue
		}
		if a, ok := f.adopt(held); ok {
			m.given[held.ID] = givenFault{activeFault: a, confirmed: true}
		}
	}
}

// adopt returns the Controller's copy of a node's fault, and creates it if necessary. It returns
// false if the fault is just ending, or if the Controller is full.
func (f *Fleet) adopt(held fault.Fault) (*activeFault, bool) {
	for _, a := range f.controller.current() {
		if a.ID == held.ID {
			return a, true
		}
	}
	held.For = held.EndsIn
	held.EndsIn = 0
	a, err := f.controller.begin(held)
	return a, err == nil
}

// push makes the node's faults equal to active. It leaves those whose time is just up to end by
// themselves. It requires m.mu.
func (m *mirror) push(ctx context.Context, active []*activeFault) error {
	for _, a := range active {
		if left := time.Until(a.ends); left > 0 {
			if err := m.give(ctx, a, left); err != nil {
				return err
			}
		}
	}
	for id, given := range m.given {
		overrun := time.Since(given.ends)
		isEnding := overrun > 0 && overrun < maxOverrun
		if slices.Contains(active, given.activeFault) || isEnding {
			continue
		}
		if err := m.admin.Heal(ctx, id); err != nil {
			return err
		}
		delete(m.given, id)
	}
	return nil
}

// give begins a at the node, unless the node has it already. It requires m.mu.
func (m *mirror) give(ctx context.Context, a *activeFault, lasts time.Duration) error {
	if given := m.given[a.ID]; given.activeFault == a && given.confirmed {
		return nil
	}
	sent := a.Fault
	sent.For = lasts
	err := m.admin.Inject(ctx, sent)
	m.given[a.ID] = givenFault{activeFault: a, confirmed: err == nil}
	return err
}
