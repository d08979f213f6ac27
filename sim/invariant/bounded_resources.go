package invariant

import (
	"time"

	"hearsay/gossip"
	"hearsay/sim"
	"hearsay/store"
)

// BoundedResources (I6): batches, steps and staged values keep to their bounds.

// maxIdleSteps bounds the steps without input that a machine takes within idleWindow. A node that
// always has something due, and does nothing about it, would keep a processor busy.
const (
	maxIdleSteps = 1000
	idleWindow   = 100 * time.Millisecond
)

// checkIdle counts a step of m without input.
func (c *checker) checkIdle(m sim.Machine) {
	idle := &c.state[m.Index()].idle
	if c.cluster.Now()-idle.since > idleWindow {
		idle.since, idle.steps = c.cluster.Now(), 0
	}
	if idle.steps++; idle.steps > maxIdleSteps {
		c.violated(sim.BoundedResources, m, "takes more than %d steps in %v though no input came", maxIdleSteps, idleWindow)
	}
}

// checkBatchSize checks a batch that reached m. A single entry may be larger than the bound.
func (c *checker) checkBatchSize(m sim.Machine, b *gossip.LogBatch) {
	bytes := 0
	for _, e := range b.Entries {
		bytes += e.Size()
	}
	maxRows, maxBytes := c.cluster.MaxBatch()
	if len(b.Rows) > maxRows || len(b.Entries) > 1 && bytes > maxBytes {
		c.violated(sim.BoundedResources, m, "receives a batch of %d rows and %d bytes", len(b.Rows), bytes)
	}
}

// checkTakesNothingWhenFull checks that a node takes nothing in once it learned that its disk is full.
func (c *checker) checkTakesNothingWhenFull(m sim.Machine, e gossip.BatchApplied) {
	if m.DiskFull() {
		c.violated(sim.Durability, m, "takes in %d rows of %v, though its disk is full", e.Rows, e.Origin)
	}
}

// leftover returns a machine that has staged what none of its entries names, nil if there is none.
func (c *checker) leftover() *difference {
	for _, m := range c.cluster.Machines() {
		if d := c.unnamedUpload(m); d != nil {
			return d
		}
	}
	return nil
}

func (c *checker) unnamedUpload(m sim.Machine) *difference {
	named := map[store.Upload]bool{}
	for _, e := range c.entries(m.Disk()) {
		if e.Manifest != nil {
			named[e.Manifest.Upload] = true
		}
	}
	for _, u := range m.Disk().Uploads() {
		if !named[u] {
			return differs(m, "has staged %v, which no entry names", u)
		}
	}
	return nil
}

// checkSweep checks at the end that the sweep of a starting node takes only what no entry names.
func (c *checker) checkSweep() {
	for _, m := range c.cluster.Machines() {
		if err := m.Disk().Sweep(); err != nil {
			c.violated("store", m, "sweep: %v", err)
			return
		}
		for _, e := range c.entries(m.Disk()) {
			c.checkValue(m, e)
		}
		if d := c.unnamedUpload(m); d != nil {
			c.violated(sim.BoundedResources, m, "%s after a sweep", d.message)
		}
	}
}
