package live

import (
	"fmt"
	"slices"
	"time"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/wan/latency"
	"hearsay/sim"
	"hearsay/sim/scenario"
)

// A running cluster supplies the settings that a scenario leaves out, and must have those that it
// states.

// SettingsOf returns the settings of the node that has the status s.
func SettingsOf(s client.Status) scenario.NodeSettings {
	duration := func(seconds float64) time.Duration {
		return time.Duration(seconds * float64(time.Second)).Round(time.Microsecond)
	}
	settings := scenario.NodeSettings{
		Propagation:      sim.Immediate,
		PropagationBound: duration(s.Freshness.PropagationBound),
		SyncInterval:     max(duration(s.Disk.SyncInterval), sim.SyncAlways),
		StatusInterval:   duration(s.Freshness.StatusInterval),
	}
	if s.Freshness.ExchangeInterval > 0 {
		settings.Propagation = sim.Batched
	}
	return settings
}

// settingsIn returns the settings that the nodes of cfg need.
func settingsIn(cfg sim.Config) scenario.NodeSettings {
	return scenario.NodeSettings{
		Propagation:      cfg.Propagation,
		PropagationBound: cfg.PropagationBound,
		SyncInterval:     cfg.SyncInterval,
		StatusInterval:   cfg.StatusInterval,
	}
}

// flagsFor returns the flags that give a node the settings s. It omits the two intervals if they
// are the defaults.
func flagsFor(s scenario.NodeSettings) string {
	flags := fmt.Sprintf("--propagation %s --propagation-bound %v", s.Propagation, s.PropagationBound)
	if s.SyncInterval > sim.SyncAlways {
		flags += " " + syncFlags(s)
	}
	if s.StatusInterval != node.DefaultConfig().Gossip.StatusInterval {
		flags += fmt.Sprintf(" --status-interval %v", s.StatusInterval)
	}
	return flags
}

func syncFlags(s scenario.NodeSettings) string {
	if s.SyncInterval > sim.SyncAlways {
		return fmt.Sprintf("--sync interval --sync-interval %v", s.SyncInterval)
	}
	return "--sync always"
}

// checkCluster compares the settings of running nodes with those that a scenario wants.
func (s *Support) checkCluster(nodes []Node, want scenario.NodeSettings) {
	has := nodes[0].settings
	if i := slices.IndexFunc(nodes, func(n Node) bool { return n.settings != has }); i >= 0 {
		s.refuse("the nodes differ: %s has %s, but %s has %s", nodes[0].Name, flagsFor(has), nodes[i].Name, flagsFor(nodes[i].settings))
		return
	}
	s.differ("the cluster keeps its own network delays, and has %s", flagsFor(has))

	switch {
	case want.Propagation != has.Propagation:
		s.refuse("store.propagation is %s, but the cluster has --propagation %s", want.Propagation, has.Propagation)
	case want.PropagationBound == has.PropagationBound:
	case has.Propagation == sim.Batched: // the bound sets the time between batches
		s.refuse("store.bound is %v, but the cluster batches with --propagation-bound %v", want.PropagationBound, has.PropagationBound)
	default:
		s.differ("store.bound: writes count as late after the scenario's %v, but the nodes report delays by their own bound",
			want.PropagationBound)
	}
	if want.SyncInterval != has.SyncInterval {
		s.refuse("store.sync_interval needs %s, but the cluster has %s", syncFlags(want), syncFlags(has))
	}
	if want.StatusInterval != has.StatusInterval {
		s.refuse("store.status_interval is %v, but the cluster has --status-interval %v", want.StatusInterval, has.StatusInterval)
	}
}

// fittingCommand returns a command that starts a cluster for cfg, or "" if there is none. It
// prefers Compose for a user of containers.
func fittingCommand(cfg sim.Config, usesContainers bool) string {
	const composeRegions, composeNodes = 3, 3 // see compose.yaml
	regions := regionsOf(cfg)
	nodes := len(regions[0].nodes)
	if slices.ContainsFunc(regions, func(r region) bool { return len(r.nodes) != nodes }) {
		return ""
	}
	defaultIntervals := cfg.SyncInterval == sim.SyncAlways && cfg.StatusInterval == node.DefaultConfig().Gossip.StatusInterval
	composeFits := len(regions) == composeRegions && nodes == composeNodes && defaultIntervals
	devFits := len(regions) <= len(latency.Regions()) && checkOneProcess(cfg.Faults) == nil
	switch {
	case composeFits && (usesContainers || !devFits):
		return fmt.Sprintf("PROPAGATION=%s PROPAGATION_BOUND=%v docker compose up", cfg.Propagation, cfg.PropagationBound)
	case devFits:
		return fmt.Sprintf("hearsay dev --regions %d --nodes-per-region %d %s", len(regions), nodes, flagsFor(settingsIn(cfg)))
	}
	return ""
}

// advice says how to get nodes that fit c.
func (s *Survey) advice(c *scenario.Case) string {
	text := "To get nodes that fit, run it in a terminal with --target local"
	if s.target.RealFaults {
		text += " without --real-faults"
	}
	cfg := c.Config.Complete()
	switch command := fittingCommand(cfg, s.containers || s.target.RealFaults); {
	case cfg.Network.Rate > 0:
	case s.target.Name != Dev:
		text += fmt.Sprintf(", or start %s with %s", shape(regionsOf(cfg)), flagsFor(settingsIn(cfg)))
	case command != "":
		text += fmt.Sprintf(", or stop this cluster and run '%s'", command)
	}
	if len(c.Variant) > 0 {
		text += ". If the variants need different clusters, run them one at a time with --variant NAME=VALUE"
	}
	return text + "."
}
