package server

// AdminRoutes and MonitorRoutes return the patterns that the ports have registered.
func (s *Server) AdminRoutes() []string   { return s.adminRoutes().Routes() }
func (s *Server) MonitorRoutes() []string { return s.monitorRoutes().Routes() }

const MaxMonitorConns = maxMonitorConns
