package node

import (
	"errors"
	"fmt"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// An InitRequest asks a node that knows no cluster to create one. The node first claims itself and
// Nodes, so that concurrent requests with a node in common create at most one cluster.
//
// The Reply comes when the cluster is on disk, or after at most membership.Config.InitTimeout. Its
// error is membership.ErrClusterExists, or wraps membership.ErrInit.
type InitRequest struct {
	Ticket Ticket
	Nodes  []store.NodeID
}

func (r InitRequest) apply(n *Node, now clock.Reading) {
	n.advanceTo(now)
	if n.membership.init != nil {
		n.reply(Reply{Ticket: r.Ticket, Err: fmt.Errorf("%w: another init is running on this node", membership.ErrInit)})
		return
	}
	n.membership.init = &r.Ticket
	n.engine.Membership().Init(now.Mono, r.Nodes)
}

// replyToInit responds to the pending InitRequest if its result is known.
func (n *Node) replyToInit() {
	if done, err := n.engine.Membership().InitResult(); done {
		n.reply(Reply{Ticket: *n.membership.init, Err: err})
		n.membership.init = nil
	}
}

// bootstrap creates a cluster if the configuration says so and the node knows none.
func (n *Node) bootstrap() {
	if n.cfg.Bootstrap {
		n.engine.Membership().Bootstrap(n.cfg.InitialMembers...)
	}
}

// A RecoverRequest asks a member of a cluster without a majority to replace that cluster by a new one,
// which consists of the members that are not in Lost. With DryRun the request is only checked.
//
// The Reply comes at once, and its error wraps membership.ErrRecover. The recovery is complete at this
// node when Epoch has a new Cluster and the state is no longer Recovering. A request may be repeated.
type RecoverRequest struct {
	Ticket Ticket
	Lost   []store.NodeID
	DryRun bool
}

func (r RecoverRequest) apply(n *Node, now clock.Reading) {
	n.advanceTo(now)
	err := n.engine.CheckRecovery(r.Lost)
	if err == nil && !r.DryRun {
		n.engine.Membership().Recover(now.Mono, r.Lost)
	}
	n.reply(Reply{Ticket: r.Ticket, Err: err})
}

// ErrRestart is returned by Commit when a node that was waiting to join a cluster has learned that a
// recovery replaced that cluster. The node has no data, and its store now names the new cluster. Its
// owner starts it again on the same store, so that the peers see it as a node of the new cluster.
var ErrRestart = errors.New("node: the cluster that it was joining has been recovered; it restarts to join the new cluster")
