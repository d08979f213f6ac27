package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"hearsay/clock"
	"hearsay/gossip"
	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/store"
)

// Init implements admin.Source. It creates a cluster with this node as its
// first member, unless this node or a reachable node already belongs to one. It
// fails unless every seed and every connected node agrees to let this node
// create the cluster; see node.InitRequest.
func (s *Server) Init(ctx context.Context) (client.InitResponse, error) {
	s.initMu.Lock()
	defer s.initMu.Unlock()
	if err := errors.Join(s.Alive(), ctx.Err()); err != nil {
		return client.InitResponse{}, err
	}
	epoch, state := s.membership()
	if state == node.Replaced {
		return client.InitResponse{}, fmt.Errorf("%w on this node, because %w", membership.ErrInit, node.ErrReplaced)
	}
	cluster, created := epoch.Cluster, false
	if cluster == 0 {
		var err error
		if cluster, created, err = s.createCluster(ctx); err != nil {
			return client.InitResponse{}, err
		}
	}
	return client.InitResponse{Created: created, Cluster: s.identity.Cluster, ClusterID: formatCluster(cluster)}, nil
}

// createCluster returns the identity of the cluster that it created or found.
func (s *Server) createCluster(ctx context.Context) (cluster uint64, created bool, err error) {
	hellos, silent := s.transport.IdentifySeeds(ctx)
	var nodes []store.NodeID
	for _, h := range hellos {
		if h.BootHistory.Cluster != 0 {
			return h.BootHistory.Cluster, false, nil
		}
		nodes = append(nodes, h.Node)
	}
	if epoch, _ := s.membership(); epoch.Cluster != 0 {
		return epoch.Cluster, false, nil // a member has contacted this node in the meantime
	}
	if silent != nil {
		return 0, false, fmt.Errorf("%w, because every --join address must respond, and these did not: %w", membership.ErrInit, silent)
	}
	for _, m := range s.transport.Members() {
		nodes = append(nodes, m.ID)
	}
	err = s.loop.ask(func(t node.Ticket) node.Input { return node.InitRequest{Ticket: t, Nodes: nodes} })
	if err != nil && !errors.Is(err, membership.ErrClusterExists) {
		return 0, false, err
	}
	epoch, _ := s.membership()
	if err == nil {
		s.log.Info("cluster created", zap.String("cluster_id", formatCluster(epoch.Cluster)))
	}
	return epoch.Cluster, err == nil, nil
}

// BootstrapTogether configures new nodes to create a cluster with all of them
// as members, which is faster than admitting them one by one across regions. If
// any of the nodes has run before, it leaves the configurations unchanged, so
// that the others join that node's cluster. It creates the data directories.
func BootstrapTogether(nodes []Config) error {
	since := clock.Timestamp{Wall: time.Now().UnixNano()} // earlier than any timestamp that the nodes will issue
	peers := make([]gossip.Peer, len(nodes))
	for i, cfg := range nodes {
		d, err := openDirectory(cfg.Dir)
		if err != nil {
			return fmt.Errorf("bootstrap: %w", err)
		}
		if err := d.close(); err != nil || !d.isNew {
			return err
		}
		peers[i] = gossip.Peer{ID: d.id, Region: cfg.Region, Name: cfg.Name}
	}
	initialMembers := node.NewInitialMembers(peers, since)
	for i := range nodes {
		nodes[i].Node.Bootstrap, nodes[i].Node.InitialMembers = true, initialMembers
	}
	return nil
}
