package server

import (
	"hearsay/node"
	"hearsay/node/server/admin"
	"hearsay/node/server/api"
	"hearsay/store"
)

// Forget implements admin.Source.
func (s *Server) Forget(in admin.ForgetRequest) ([]store.NodeID, error) {
	view := s.readViews.acquire()
	if view == nil {
		return nil, api.ErrStopped
	}
	defer view.release()
	ids := make([]store.NodeID, len(in.Nodes))
	for i, name := range in.Nodes {
		id, err := view.Epoch.Find(name)
		if err != nil {
			return nil, err
		}
		ids[i] = id
	}
	err := s.loop.ask(func(t node.Ticket) node.Input {
		return node.ForgetRequest{Ticket: t, IDs: ids, Force: in.Force, SwitchedOff: in.SwitchedOff}
	})
	return ids, err
}

// Drain implements admin.Source.
func (s *Server) Drain() error {
	return s.loop.ask(func(t node.Ticket) node.Input { return node.DrainRequest{Ticket: t} })
}

// Drained is closed once the node has left the cluster after Drain.
func (s *Server) Drained() <-chan struct{} { return s.life.drained.Done() }
