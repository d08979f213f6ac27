package server

import "hearsay/node/internal/budget"

// AdminRoutes and MonitorRoutes return the patterns that the ports have registered.
func (s *Server) AdminRoutes() []string   { return s.adminRoutes().Routes() }
func (s *Server) MonitorRoutes() []string { return s.monitorRoutes().Routes() }

// Budget returns the budget of all ports.
func (s *Server) Budget() *budget.Budget { return s.gate.budget }

// Charged returns the bytes that the only request of a node without tokens is charged.
func (s *Server) Charged() int64 {
	all := s.cfg.clientLimits().Bytes
	return int64(s.Budget().Stats().Used[budget.Everyone]*float64(all-all/4)) - budget.ConnBytes
}
