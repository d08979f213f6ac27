package node

import (
	"errors"
	"fmt"

	"hearsay/clock"
	"hearsay/gossip/membership"
	"hearsay/store"
)

// An InitRequest asks a node that does not belong to a cluster to create one. The node first claims
// itself and every node in Nodes, which reserves them for this request. Concurrent requests that
// have a node in common therefore create at most one cluster.
//
// The Reply is sent once the cluster is persisted, or after at most membership.Config.InitTimeout.
// On failure its error is membership.ErrClusterExists or wraps membership.ErrInit.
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

// bootstrap creates a cluster if Config.Bootstrap is set and the node does not belong to one yet.
func (n *Node) bootstrap() {
	if n.cfg.Bootstrap {
		n.engine.Membership().Bootstrap(n.cfg.InitialMembers...)
	}
}

// A RecoverRequest asks a member of a cluster that has lost its majority to replace that cluster
// with a new one, made up of the members that are not in Lost. If DryRun is set, the request is
// only validated.
//
// The Reply is sent immediately, and on failure its error wraps membership.ErrRecover. The recovery
// is complete on this node when Epoch has a new Cluster and the state is no longer Recovering. It
// is safe to repeat a request.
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

// ErrRestart is returned by Commit when a node that was waiting to join a cluster learns that a
// recovery has replaced that cluster. The node has no data, and its store now names the new
// cluster. The caller must restart the node on the same store, so that peers see it as a node of
// the new cluster.
var ErrRestart = errors.New("node: the cluster was recovered while this node was joining; restarting to join the new cluster")
