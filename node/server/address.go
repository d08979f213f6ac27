package server

import (
	"net/netip"
	"slices"
	"strings"

	"go.uber.org/zap"

	"hearsay/node"
	"hearsay/node/server/internal/transport"
	"hearsay/store"
)

// A node saves the addresses of its peers, so that the members can find each other after all of
// them have been down.

const addressFile = "addresses" // one "id host:port" per line

// knownMembers returns the saved addresses of the other members, or of all saved peers if n does
// not belong to a cluster.
func (s *Server) knownMembers(n *node.Node) []transport.Member {
	e := n.Epoch()
	return slices.DeleteFunc(s.readAddresses(), func(m transport.Member) bool {
		_, member := e.Member(m.ID)
		return e.Number > 0 && !member
	})
}

func (s *Server) readAddresses() []transport.Member {
	text, _, err := s.dir.read(addressFile)
	if err != nil {
		s.log.Warn("cannot read the addresses of peers", zap.Error(err))
	}
	var peers []transport.Member
	for line := range strings.Lines(text) {
		id, addr, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if _, err := netip.ParseAddrPort(addr); err == nil && store.NodeID(id) != s.dir.id {
			peers = append(peers, transport.Member{ID: store.NodeID(id), Addr: addr})
		}
	}
	return peers
}

func (s *Server) writeAddresses(peers []transport.Member) {
	lines := make([]string, len(peers))
	for i, m := range peers {
		lines[i] = string(m.ID) + " " + m.Addr
	}
	if err := s.dir.write(addressFile, strings.Join(lines, "\n")); err != nil {
		s.log.Warn("cannot save the addresses of peers", zap.Error(err))
	}
}
