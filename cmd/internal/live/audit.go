package live

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"hearsay/node/client"
	"hearsay/node/fault"
)

const (
	// auditInterval is how often a run reads the lists of faults. It can miss a shorter foreign
	// fault.
	auditInterval = 200 * time.Millisecond
	// restartTimeout is how long a container may take to respond again after a real crash or pause.
	restartTimeout = 30 * time.Second
)

// An audit verifies that the nodes have the faults of one run, and no others. It is safe for
// concurrent use.
//
// A node that stops or restarts counts as a foreign fault. Emulated crashes are not mistaken for
// that, because the process that keeps the list of faults survives them.
type audit struct {
	cluster *Cluster
	prefix  string // of the IDs of this run's faults

	mu       sync.Mutex
	lastID   int
	expected []expectedFault
	excused  map[string]time.Time // by name: until when a node may be down because of the run's real faults
	first    *disturbance
}

// An expectedFault is one that all nodes must have in the period from since to until.
type expectedFault struct {
	fault.Fault
	since, until time.Time
}

// A disturbance is a difference between the faults of a run and those of its nodes, or a foreign
// change to its namespace.
type disturbance struct {
	at          time.Time
	reason      string
	inNamespace bool
}

func newAudit(c *Cluster) *audit {
	const randomLetters = 6
	return &audit{cluster: c, prefix: "run-" + rand.Text()[:randomLetters] + "-", excused: map[string]time.Time{}}
}

// newID returns an ID for a fault that no other run uses.
func (a *audit) newID() string {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.lastID++
	return fmt.Sprint(a.prefix, a.lastID)
}

func (a *audit) isOwn(f fault.Fault) bool { return strings.HasPrefix(f.ID, a.prefix) }

// expect records that all nodes have accepted f, and that it cannot end by itself before until.
func (a *audit) expect(f fault.Fault, until time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.expected = append(a.expected, expectedFault{Fault: f, since: time.Now(), until: until})
}

// expectNone records that the run is about to heal its faults.
func (a *audit) expectNone() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.expected = nil
}

// excuse records that the run is about to kill or pause the containers of some nodes. The injector
// of real faults still notices if somebody else changes them.
func (a *audit) excuse(names []string, lasts time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	until := time.Now().Add(lasts + restartTimeout)
	for _, name := range names {
		if until.After(a.excused[name]) {
			a.excused[name] = until
		}
	}
}

// disturbance returns the first disturbance, or nil if there has been none.
func (a *audit) disturbance() *disturbance {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.first
}

// report records a difference between the faults that has just been found.
func (a *audit) report(reason string) { a.record(disturbance{at: time.Now(), reason: reason}) }

// record keeps d unless the run has already been disturbed.
func (a *audit) record(d disturbance) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.first != nil {
		return
	}
	if a.cluster.isInterrupted() { // Ctrl-C in a terminal also stops the nodes that the run has started
		d.reason = wasInterrupted
	}
	a.first = &d
	if notify := a.cluster.onDisturbance; notify != nil {
		notify(d.reason)
	}
}

// unlessDown returns the error of a request to a fault port. If the port is down, it reports a
// disturbance instead, so that the run can finish.
func (a *audit) unlessDown(ctx context.Context, port Node, err error) error {
	if !isDown(err) || ctx.Err() != nil {
		return err
	}
	a.report(a.nameOf(port) + stoppedResponding)
	return nil
}

const (
	stoppedResponding = " stopped responding, although this run did not stop it"
	wasRestarted      = " was stopped or restarted from outside, which ends its faults"
	wasInterrupted    = "the run was interrupted"
)

func (a *audit) nameOf(port Node) string {
	if a.cluster.sharesFaults {
		return "the cluster's gateway"
	}
	return port.Name
}

// start reads the faults at all ports until the returned function is called, and once more at that
// time. That function may be called repeatedly.
func (a *audit) start(ctx context.Context) (stop func()) {
	done := make(chan struct{})
	var watchers sync.WaitGroup
	for _, port := range a.cluster.faultPorts() {
		list := a.check(ctx, port, nil)
		watchers.Go(func() {
			for last := false; !last && a.disturbance() == nil; {
				select {
				case <-time.After(auditInterval):
				case <-done:
					last = true
				}
				list = a.check(ctx, port, list)
			}
		})
	}
	return sync.OnceFunc(func() {
		close(done)
		watchers.Wait()
	})
}

// check reads and returns the faults at a port. previous is the result of the last call, or nil.
func (a *audit) check(ctx context.Context, port Node, previous *client.FaultList) *client.FaultList {
	asked := time.Now()
	list, err := port.faults(ctx)
	if previous == nil {
		previous = &list
	}
	var reason string
	switch {
	case a.cluster.containers != nil && a.cluster.containers.Interference() != "":
		reason = a.cluster.containers.Interference()
	case isDown(err):
		reason = a.nameOf(port) + stoppedResponding
	case err != nil:
		reason = fmt.Sprintf("the faults could not be read: %v", err)
	case list.Instance != previous.Instance:
		reason = a.nameOf(port) + wasRestarted
	default:
		reason = a.compare(&list, previous, asked)
	}
	if reason != "" {
		a.report(reason)
	}
	return &list
}

// compare returns what is wrong with a list that was requested at the time asked, or "". A missing
// fault is proof only if it should have been active from the request until now.
func (a *audit) compare(list, previous *client.FaultList, asked time.Time) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Now()
	for _, name := range list.Nodes {
		switch {
		case now.Before(a.excused[name]):
		case list.Restarts[name] != previous.Restarts[name]:
			return name + wasRestarted
		case slices.Contains(list.Down, name):
			return name + stoppedResponding
		}
	}

	a.expected = slices.DeleteFunc(a.expected, func(want expectedFault) bool { return !now.Before(want.until) })
	for _, want := range a.expected {
		isListed := slices.ContainsFunc(list.Faults, func(f fault.Fault) bool { return f.ID == want.ID })
		if !isListed && want.since.Before(asked) {
			return fmt.Sprintf("somebody healed the fault %s %s", fault.Describe(want.Spec), want.Where())
		}
	}
	for _, f := range list.Faults {
		if !a.isOwn(f) {
			return "somebody added the fault " + f.Effect()
		}
	}
	return ""
}

// describe returns d as a sentence. start is the end of the warmup, from which a scenario counts
// its times.
func (d *disturbance) describe(start time.Time) string {
	if d.at.Before(start) {
		return "during the warmup, " + d.reason
	}
	return fmt.Sprintf("at %.1f s, %s", d.at.Sub(start).Seconds(), d.reason)
}
