package server

import (
	"context"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"hearsay/node/server/auth"
	"hearsay/node/server/guard"
	"hearsay/node/server/monitor"
)

// How clients authenticate at each port.
var (
	clientPort  = auth.Port{}
	adminPort   = auth.Port{Browsers: true}
	monitorPort = auth.Port{Probes: []string{monitor.HealthPath, monitor.ReadyPath}}
)

// A gate is the first check of every HTTP request.
type gate struct {
	cfg    Config
	tokens *auth.Guard // nil without Config.TokensFile
}

func (c Config) openGate(log *zap.Logger) (g gate, err error) {
	g.cfg = c
	if c.TokensFile != "" {
		g.tokens, err = auth.Open(c.TokensFile, log)
	}
	return g, err
}

// watch applies changes of the token file until ctx is done.
func (g gate) watch(ctx context.Context) {
	if g.tokens != nil {
		g.tokens.Watch(ctx)
	}
}

// Describe implements prometheus.Collector. Like statusCollector, it describes
// nothing.
func (gate) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (g gate) Collect(metrics chan<- prometheus.Metric) {
	if g.tokens != nil {
		metricWriter(metrics).reloadFailing("tokens", g.tokens.Failing())
	}
}

// protect puts handler behind the guard against web pages, and requires a valid
// token if the node has tokens.
func (g gate) protect(port auth.Port, handler http.Handler) http.Handler {
	own := []string{g.cfg.API, g.cfg.Admin, g.cfg.Monitor, g.cfg.Transport.Bind, g.cfg.Transport.Advertise}
	policy := guard.Policy{Hosts: append(own, g.cfg.AllowHosts...)}
	if g.tokens != nil {
		policy.Authenticate = func(next http.Handler) http.Handler { return g.tokens.Protect(port, next) }
	}
	return policy.Protect(keepConn(handler))
}
