package scenario

import (
	"time"

	"hearsay/sim"
)

// NodeSettings are the fields of a scenario's store that are also flags of a real node. They have
// the same meaning as in sim.Config.
type NodeSettings struct {
	Propagation      sim.Propagation
	PropagationBound time.Duration
	SyncInterval     time.Duration
	StatusInterval   time.Duration
}

// defaulted returns the values that cfg has for the fields which s leaves out. The other fields are
// zero.
func defaulted(s *storeSpec, cfg *sim.Config) (defaults NodeSettings) {
	if s.Propagation == nil {
		defaults.Propagation = cfg.Propagation
	}
	if s.Bound == nil {
		defaults.PropagationBound = cfg.PropagationBound
	}
	if s.SyncInterval == nil {
		defaults.SyncInterval = cfg.SyncInterval
	}
	if s.StatusInterval == nil {
		defaults.StatusInterval = cfg.StatusInterval
	}
	return defaults
}

// Inherit gives c the settings of a running cluster, except those that its scenario or its plan
// states.
func (c *Case) Inherit(cluster NodeSettings) {
	cfg := &c.Config
	if cfg.Propagation == c.nodeDefaults.Propagation {
		cfg.Propagation = cluster.Propagation
	}
	if cfg.PropagationBound == c.nodeDefaults.PropagationBound {
		cfg.PropagationBound = cluster.PropagationBound
	}
	if cfg.SyncInterval == c.nodeDefaults.SyncInterval {
		cfg.SyncInterval = cluster.SyncInterval
	}
	if cfg.StatusInterval == c.nodeDefaults.StatusInterval {
		cfg.StatusInterval = cluster.StatusInterval
	}
}
