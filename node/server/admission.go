package server

import (
	"errors"

	"hearsay/gossip/bootcheck"
	"hearsay/node"
	"hearsay/node/server/api"
	"hearsay/store"
)

// VerifyDisk implements transport.Inbox. It returns once the step that records
// the peer is on disk.
func (s *Server) VerifyDisk(id store.NodeID, history bootcheck.History) error {
	err := s.loop.ask(func(t node.Ticket) node.Input { return node.VerifyDisk{Ticket: t, ID: id, History: history} })
	if errors.Is(err, api.ErrStopped) {
		return api.ErrStopped // its cause may be this node's own disk, and would end the peer
	}
	return err
}

// RejectedAsCopy implements transport.Inbox.
func (s *Server) RejectedAsCopy(by store.NodeID, reason string) {
	s.loop.enqueue(node.RejectedAsCopy{By: by, Reason: reason}, 0)
}

// Deferred implements transport.Inbox.
func (s *Server) Deferred() { s.loop.enqueue(node.Deferred{}, 0) }
