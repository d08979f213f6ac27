package nodetest

import (
	"fmt"
	"net/http"
	"slices"

	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/server"
	"hearsay/node/server/chaos"
	"hearsay/node/wan"
)

// Isolate partitions a region or a node from all others, in both directions, until Heal. Clients
// can still reach it. Isolate panics if there is no such node or region.
func (c *Cluster) Isolate(name string) {
	c.node(name) // panics for an unknown name
	isolation := fault.Fault{ID: "isolate-" + name, Spec: fault.NetIsolate{}, On: []string{name}, For: chaos.MaxFor}
	if err := c.Inject(isolation); err != nil {
		panic("nodetest: " + err.Error())
	}
}

// Inject starts a fault, which lasts for its duration or until Heal. It returns an error if the
// fault is invalid or not Supported, or if it names a node or region that the cluster does not
// have.
func (c *Cluster) Inject(f fault.Fault) error {
	for _, name := range f.Names() {
		matches := func(n *server.Server) bool { return n.Identity().Name == name || n.Identity().Region == name }
		if !slices.ContainsFunc(c.Nodes(), matches) {
			return fmt.Errorf("the cluster has no node or region %q; its regions are %v", name, c.regions)
		}
	}
	_, err := c.faults.Begin(f)
	return err
}

// Faults returns the faults that are active.
func (c *Cluster) Faults() []fault.Fault { return c.faults.Faults() }

// Heal ends all faults. Replication then resumes in the background; call Settle to wait for it.
func (c *Cluster) Heal() { c.faults.Heal() }

// Network returns the emulated network between the nodes.
func (c *Cluster) Network() *wan.Network { return c.network }

// Supported returns an error if f needs a separate process for each node.
func Supported(f fault.Fault) error {
	switch f.Spec.(type) {
	case fault.ProcPause, fault.ProcWipe, fault.DiskFsyncFail, fault.MemberLeave:
		return fmt.Errorf("%s: this cluster runs all nodes in one process; "+
			"use the containers of 'docker compose up', or 'hearsay node --chaos'", f.Spec.Kind().Name)
	}
	return nil
}

// enableFaults gives each node an emulated clock and disk, and adds the fault API to its admin
// port.
func (c *Cluster) enableFaults(configs []server.Config) {
	var names, regions []string
	for _, cfg := range configs {
		names = append(names, cfg.Name)
		regions = append(regions, cfg.Region)
	}
	c.faults = chaos.NewController(names, regions, Supported, c.applyFaults)
	for i := range configs {
		cfg := &configs[i]
		m := chaos.NewMachine(wan.Node{Region: cfg.Region, Name: cfg.Name}, server.NewSystemClock())
		c.machines = append(c.machines, m)
		arrivals := &chaos.Arrivals{}
		port := http.NewServeMux()
		port.Handle(client.FaultsPath, c.faults)
		port.Handle(client.ArrivalsPath, arrivals)

		cfg.Clock = m.Clock()
		cfg.Store.FS = m.FS()
		cfg.Chaos = port
		cfg.Arrivals = arrivals
		cfg.Faults = m.Faults
	}
}

func (c *Cluster) applyFaults(faults []fault.Fault) {
	c.network.SetFaults(chaos.NetFaults(faults))
	for _, m := range c.machines {
		m.Apply(faults)
	}
}
