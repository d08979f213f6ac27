package server

import (
	"cmp"
	"fmt"
	"time"

	"hearsay/node/server/admin"
)

// isolatedAfter allows others to restart.
const isolatedAfter = 5 * time.Second

func (s *Server) networkStatus(now time.Duration) admin.Network {
	var n admin.Network
	if since := time.Duration(s.status.isolated.Load()); since > 0 && now-since >= isolatedAfter {
		n.Isolated = *seconds(now - since)
	}
	if s.transport != nil && s.transport.Unreachable() {
		n.Unreachable = s.transport.Addr()
	}
	for _, m := range s.transport.Members() {
		if m.Lossy {
			n.Lossy = append(n.Lossy, m.Name)
		}
	}
	for _, p := range s.status.progress.Load().Foreign {
		n.Foreign = append(n.Foreign, cmp.Or(p.Name, string(p.ID)))
	}
	return n
}

func (s *Server) withUnreachable(reason error) error {
	if s.transport == nil || !s.transport.Unreachable() {
		return reason
	}
	return fmt.Errorf("%w; no other node reaches it at %s", reason, s.transport.Addr())
}
