package containers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"hearsay/node/fault"
	"hearsay/sim"
)

// An Injector injects faults into the containers of one cluster. It is safe for concurrent use.
type Injector struct {
	lock         net.Listener
	stop         context.CancelFunc
	watcher      sync.WaitGroup
	interference atomic.Pointer[string]

	mu         sync.Mutex
	containers []*container
	active     []*activeFault
	log        log
	inspected  time.Time // when refresh last ran
	err        error     // the first error of the watcher
}

// ErrBusy means that another Injector is open for the same cluster.
var ErrBusy = errors.New("another run is using these containers; wait until it ends")

// An activeFault is a fault that has begun. It names nodes by their indexes in Injector.containers.
type activeFault struct {
	sim.Fault
	ends    time.Time
	counter string // the name of its packet counter
}

const (
	// watchInterval is how often the Injector looks for faults that have ended and containers that
	// have restarted.
	watchInterval = 100 * time.Millisecond
	// inspectInterval is how often it asks Docker whether somebody else has changed a container.
	inspectInterval = time.Second
	// maxAttempts is how often a docker command is tried.
	maxAttempts = 5
)

// Open finds the containers that publish the given ports on the host, one for each port. It removes
// the faults that an earlier Injector left behind, and returns a description of each. It returns an
// error that says what is missing if real faults are not possible on this machine.
func Open(ports []string) (in *Injector, leftovers []string, err error) {
	if err := CheckHost(); err != nil {
		return nil, nil, err
	}
	// The kernel releases an abstract socket when its process dies, and like the published ports it
	// belongs to one network namespace.
	lock, err := net.Listen("unix", "@hearsay-real-faults-"+ports[0])
	if errors.Is(err, syscall.EADDRINUSE) {
		return nil, nil, ErrBusy
	}
	if err != nil {
		return nil, nil, fmt.Errorf("lock the cluster: %w", err)
	}
	in = &Injector{lock: lock}
	if leftovers, err = in.adopt(ports); err != nil {
		return nil, nil, errors.Join(err, lock.Close())
	}
	ctx, stop := context.WithCancel(context.Background())
	in.stop = stop
	in.watcher.Go(func() { in.watch(ctx) })
	return in, leftovers, nil
}

// adopt finds the containers and removes all faults from them.
func (in *Injector) adopt(ports []string) (leftovers []string, err error) {
	found, err := find(ports)
	if err != nil {
		return nil, err
	}
	for _, inspected := range found {
		c := &container{inspection: inspected, killed: !inspected.isUp()}
		in.containers = append(in.containers, c)
		if c.killed {
			leftovers = append(leftovers, "started "+c.name()+", which had been killed")
			continue
		}
		if err := c.check(); err != nil {
			return nil, err
		}
		if c.isPaused() {
			leftovers = append(leftovers, "resumed "+c.name()+", which had been paused")
		}
		counters, err := c.counters()
		if err != nil {
			return nil, err
		}
		if len(counters) > 0 {
			leftovers = append(leftovers, "removed the nftables rules of "+c.name())
		}
	}
	if leftovers == nil {
		return nil, nil
	}
	return leftovers, in.restore()
}

// Inject begins f, which lasts for f.For, and is in force when Inject returns. A fault without a
// Mechanism is only recorded for Notes, and the caller must send it to the nodes.
func (in *Injector) Inject(f fault.Fault) error {
	asked := time.Now()
	in.mu.Lock()
	defer in.mu.Unlock()
	resolved, err := sim.ResolveFault(f, in.names())
	if err != nil {
		return err
	}
	now := time.Now()
	a := &activeFault{Fault: resolved, ends: now.Add(f.For), counter: fmt.Sprint("fault", len(in.log.faults)+1)}
	if a.isReal() {
		in.active = append(in.active, a)
		err = in.reconcile(now)
	}
	in.log.addFault(a, time.Since(asked))
	return cmp.Or(in.err, err)
}

// Heal ends all real faults. It also fails if the Injector could not end or reapply a fault
// earlier.
func (in *Injector) Heal() error {
	in.mu.Lock()
	defer in.mu.Unlock()
	return errors.Join(in.err, in.restore())
}

// Close ends all real faults and releases the cluster.
func (in *Injector) Close() error {
	in.stop()
	in.watcher.Wait()
	in.mu.Lock()
	defer in.mu.Unlock()
	return errors.Join(in.restore(), in.lock.Close())
}

// Notes describes the faults so far: which were real, what they did, and which were emulated. The
// counts of packets are complete only after Heal.
func (in *Injector) Notes() []string {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.log.notes()
}

// Interference describes the first change to a container that the Injector has not made, or returns
// "".
func (in *Injector) Interference() string {
	if what := in.interference.Load(); what != nil {
		return *what
	}
	return ""
}

func (in *Injector) watch(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(watchInterval):
		}
		in.mu.Lock()
		if len(in.log.faults) > 0 && in.err == nil && time.Since(in.inspected) > inspectInterval {
			in.err = in.refresh()
		}
		if len(in.active) > 0 && in.err == nil {
			in.err = in.reconcile(time.Now())
		}
		in.mu.Unlock()
	}
}

// reconcile changes the containers to match the faults that are active at the time now.
func (in *Injector) reconcile(now time.Time) error {
	in.active = slices.DeleteFunc(in.active, func(f *activeFault) bool { return f.ends.Before(now) })
	if slices.ContainsFunc(in.containers, func(c *container) bool { return !c.killed && !c.isVisible() }) {
		if err := in.refresh(); err != nil {
			return err
		}
	}
	steps := []func() error{
		in.kill,
		in.writeRules, // a container that starts may get the address of one that was just killed, so forget that first
		in.pause,
		in.resume,
		in.start,
		in.writeRules, // for the containers that have just started
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// restore ends all faults and deletes our tables. It carries on after an error, to undo what it
// can.
func (in *Injector) restore() error {
	in.active = nil
	removeRules := func(_ int, c *container) error {
		err := errors.Join(in.collect(c), c.write(removeTable))
		c.rules = ""
		return err
	}
	return errors.Join(in.refresh(), in.start(), in.resume(), in.each(removeRules))
}

// refresh asks Docker for the state of all containers.
func (in *Injector) refresh() error {
	var ids []string
	for _, c := range in.containers {
		ids = append(ids, c.ID)
	}
	all, err := inspect(ids)
	for i, latest := range all {
		c := in.containers[i]
		if change := in.foreignChange(i, latest); change != "" {
			in.interference.CompareAndSwap(nil, new("the container of "+c.name()+" "+change))
		}
		if latest.State.Pid != c.State.Pid {
			c.rules = ""
		}
		c.inspection = latest
	}
	in.inspected = time.Now()
	return err
}

// foreignChange says what has happened to container i since the last refresh, or returns "" if the
// active faults account for its latest state.
func (in *Injector) foreignChange(i int, latest inspection) string {
	c := in.containers[i]
	switch {
	case c.killed && !c.isUp() && latest.isUp() && hits[fault.ProcCrash](in.active, i):
		return "was started during its proc.crash"
	case c.killed:
	case c.isUp() && latest.State.Pid != c.State.Pid:
		return "stopped, although no fault killed it"
	case latest.isPaused() != c.isPaused() && latest.isPaused() != hits[fault.ProcPause](in.active, i):
		return "was paused or resumed from outside"
	}
	return ""
}

// kill kills the containers that an active proc.crash affects.
func (in *Injector) kill() error {
	// Each attempt marks its own containers, because one that was down before may be up by then.
	markForKill := func(i int, c *container) bool {
		if !c.isUp() || !hits[fault.ProcCrash](in.active, i) {
			return false
		}
		if !c.killed && c.isVisible() {
			in.err = cmp.Or(in.err, in.collect(c)) // the counters disappear with the container
		}
		c.killed = true
		return true
	}
	return in.change("kill", markForKill)
}

// start restarts the killed containers whose faults have ended. Their restart policy does not,
// because Docker treats `docker kill` as a deliberate stop.
func (in *Injector) start() error {
	err := in.change("start", func(i int, c *container) bool {
		return c.killed && !c.isUp() && !hits[fault.ProcCrash](in.active, i)
	})
	for _, c := range in.containers {
		c.killed = c.killed && !c.isUp()
	}
	return err
}

func (in *Injector) pause() error {
	return in.change("pause", func(i int, c *container) bool {
		return c.isUp() && !c.isPaused() && hits[fault.ProcPause](in.active, i)
	})
}

func (in *Injector) resume() error {
	return in.change("unpause", func(i int, c *container) bool { return c.isPaused() && !hits[fault.ProcPause](in.active, i) })
}

// hits reports whether one of the faults has the type T and affects container i.
func hits[T fault.Spec](faults []*activeFault, i int) bool {
	return slices.ContainsFunc(faults, func(f *activeFault) bool { return fault.Is[T](f.Spec) && slices.Contains(f.On, i) })
}

// change runs a docker command on the containers that need it. It makes several attempts, because a
// container may stop in the meantime, and because a busy machine can fail to freeze a process in
// time.
func (in *Injector) change(command string, needs func(int, *container) bool) (err error) {
	for attempt := 0; ; attempt++ {
		var ids []string
		for i, c := range in.containers {
			if needs(i, c) {
				ids = append(ids, c.ID)
			}
		}
		if len(ids) == 0 {
			return nil
		}
		if attempt == maxAttempts {
			return err
		}
		_, err = docker(append([]string{command}, ids...)...)
		if refreshErr := in.refresh(); err == nil || refreshErr != nil {
			return errors.Join(err, refreshErr)
		}
	}
}

// writeRules updates the rules of all containers. Those with an empty namespace come first, because
// the others accept their packets again afterwards.
func (in *Injector) writeRules() error {
	addresses := make([][]string, len(in.containers))
	for i, c := range in.containers {
		if c.isUp() {
			addresses[i] = c.addresses()
		}
	}
	write := func(i int, c *container) error { return c.write(script(in.active, i, addresses)) }
	writeIfEmpty := func(i int, c *container) error {
		if c.rules != "" {
			return nil
		}
		return write(i, c)
	}
	if err := in.each(writeIfEmpty); err != nil {
		return err
	}
	return in.each(write)
}

// collect adds the packet counters of c to the log. Call it only just before they disappear.
func (in *Injector) collect(c *container) error {
	if c.rules == "" {
		return nil
	}
	counters, err := c.counters()
	in.log.addPackets(counters)
	return err
}

// each calls f concurrently for the containers that are up. It ignores the errors of containers
// that have stopped in the meantime, because the next round deals with them.
func (in *Injector) each(f func(int, *container) error) error {
	errs := make([]error, len(in.containers))
	var calls sync.WaitGroup
	for i, c := range in.containers {
		if c.isUp() {
			calls.Go(func() {
				if err := f(i, c); err != nil && c.isVisible() {
					errs[i] = fmt.Errorf("%s: %w", c.name(), err)
				}
			})
		}
	}
	calls.Wait()
	return errors.Join(errs...)
}

func (in *Injector) names() (all []string) {
	for _, c := range in.containers {
		all = append(all, c.name())
	}
	return all
}
