package live

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"hearsay/cmd/internal/containers"
	"hearsay/node/client"
	"hearsay/node/nodetest"
	"hearsay/sim"
	"hearsay/sim/scenario"
)

// A Survey is what a Target has found out about its nodes before a run. The run and its preview
// decide by the same Survey methods, so they give the same answer.
type Survey struct {
	target     *Target
	nodes      []Node
	oneProcess bool     // the nodes are those of 'hearsay dev'
	containers bool     // the nodes are behind a console, and so probably containers
	cluster    *Cluster // nil for the target Local, and after an error
	err        error
}

// Survey asks the nodes of t for their faults, names and settings. It changes nothing.
func (t *Target) Survey(ctx context.Context) *Survey {
	s := &Survey{target: t, nodes: t.Nodes}
	if t.Name != Local {
		s.err = s.connect(ctx)
	}
	return s
}

// Err returns the reason why no run can begin on the nodes, such as their faults, or nil.
func (s *Survey) Err() error { return s.err }

func (s *Survey) connect(ctx context.Context) (err error) {
	hasGateway := s.target.Name == Dev
	if hasGateway {
		if err := s.askGateway(ctx); err != nil {
			return err
		}
	}
	if s.containers && s.target.RealFaults {
		if err := containers.CheckHost(); err != nil {
			return err
		}
	}
	// The faults come first, because a node that one of them has stopped sends no status.
	if err := s.checkNoFaults(ctx); err != nil {
		return err
	}
	for _, n := range s.target.Nodes { // a file may have a wrong client port
		if _, err := n.account().Namespaces(ctx); err != nil && !errors.Is(err, client.ErrUnavailable) {
			return err
		}
	}
	if s.cluster, err = Connect(ctx, s.nodes); err != nil {
		return err
	}
	s.cluster.sharesFaults = hasGateway
	return nil
}

func (s *Survey) askGateway(ctx context.Context) error {
	gateway := s.target.Gateway
	endpoints, err := gateway.Endpoints(ctx)
	if err != nil {
		return err
	}
	s.containers = endpoints.Processes
	s.oneProcess = !endpoints.Processes
	for _, region := range endpoints.Regions {
		for _, n := range region.Nodes {
			admin := gateway.URL + client.NodesPath + n.ID
			s.nodes = append(s.nodes, Node{API: n.API, Admin: admin, Token: gateway.Token, Transport: gateway.Transport})
		}
	}
	return nil
}

// checkNoFaults returns an error that names the active faults, if there are any. It does not heal
// them, because they may belong to another run.
func (s *Survey) checkNoFaults(ctx context.Context) error {
	var active []string
	seen := map[string]bool{}
	for _, n := range s.nodes {
		list, err := n.faults(ctx)
		if err != nil {
			return err
		}
		for _, f := range list.Faults {
			if !seen[f.ID] {
				addOnce(&active, f.Effect())
			}
			seen[f.ID] = true
		}
	}
	if active == nil {
		return nil
	}
	return fmt.Errorf("the cluster already has faults (%s); wait until they end, or run 'hearsay chaos heal --admin %s'",
		strings.Join(active, "; "), s.target.adminPorts())
}

// adminPorts returns the value of --admin that reaches all running nodes.
func (t *Target) adminPorts() string {
	if t.Name == Dev {
		return t.Gateway.URL
	}
	var ports []string
	for _, n := range t.Nodes {
		ports = append(ports, n.Admin)
	}
	return strings.Join(ports, ",")
}

// adapt prepares c for the nodes, and returns how well they can run it. If they are running, it
// also fits s.cluster to c, and returns a sentence on the regions and nodes that play a role of
// another name.
func (s *Survey) adapt(c *scenario.Case) (support Support, roles string) {
	t := s.target
	if t.Application != nil {
		c.DropDefaultWorkload()
	}
	support = Check(c.Config, Setup{Running: t.Name != Local, Application: t.Application != nil, RealFaults: t.RealFaults})
	if t.Name == Local || support.Refused != nil {
		return support, ""
	}

	advice := s.advice(c) // before c has the settings of a cluster that may not fit
	s.checkEmulation(c.Config.Complete(), &support)
	if s.cluster != nil {
		c.Inherit(s.cluster.Nodes[0].settings)
		cfg := c.Config.Complete()
		renamed, err := s.cluster.Fit(cfg)
		if err != nil {
			support.refuse("%v", err)
		}
		if renamed != nil {
			roles = "the results use the scenario's names: " + strings.Join(renamed, ", ")
			support.differ("%s", roles)
		}
		support.checkCluster(s.cluster.Nodes, settingsIn(cfg))
	}
	if support.Refused != nil {
		support.Advice = advice
	}

	switch {
	case s.err == nil:
	case isDown(s.err): // not a refusal, because a run first starts the containers that an earlier one has killed
		support.differ("the cluster was not checked: %v", s.err)
	default:
		support.refuse("%v", s.err)
	}
	return support, roles
}

// checkEmulation refuses what the running nodes cannot emulate, although nodes that a run starts
// could.
func (s *Survey) checkEmulation(cfg sim.Config, support *Support) {
	if cfg.Network.Rate > 0 {
		support.refuse("network.bandwidth: a running cluster keeps its own, so use the fault net.bandwidth instead")
	}
	if !s.oneProcess {
		return
	}
	if s.target.RealFaults {
		support.refuse("this cluster runs all nodes in one process; real faults need the containers of 'docker compose up'")
	} else if err := checkOneProcess(cfg.Faults); err != nil {
		support.refuse("%v", err)
	}
}

// checkOneProcess returns an error for the first fault that 'hearsay dev' cannot emulate.
func checkOneProcess(faults []sim.Fault) error {
	for _, f := range faults {
		if f.Spec.Kind().IsClient() {
			continue
		}
		if err := nodetest.Supported(f.Named(nil)); err != nil {
			return err
		}
	}
	return nil
}
