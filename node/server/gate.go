package server

import (
	"context"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"hearsay/node/server/auth"
	"hearsay/node/server/guard"
	"hearsay/node/server/internal/budget"
	"hearsay/node/server/monitor"
)

// How clients authenticate at each port.
var (
	clientPort  = auth.Port{}
	adminPort   = auth.Port{Browsers: true}
	monitorPort = auth.Port{Probes: []string{monitor.HealthPath, monitor.ReadyPath}}
)

// A gate checks the origin and the token of every HTTP request, and admits it to the budget.
type gate struct {
	cfg    Config
	tokens *auth.Guard // nil without Config.TokensFile
	budget *budget.Budget
}

func (c Config) openGate(limits budget.Limits, log *zap.Logger) (g gate, err error) {
	g = gate{cfg: c, budget: budget.New(limits, log)}
	if c.TokensFile == "" && c.Security.Cert != "" {
		log.Warn("the node has TLS but no --tokens-file, so everybody who can reach it may do everything")
	}
	if c.TokensFile != "" {
		g.tokens, err = auth.Open(c.TokensFile, log)
	}
	return g, err
}

// watch applies changes of the token file until ctx is done.
func (g gate) watch(ctx context.Context) {
	if g.tokens != nil {
		g.tokens.Watch(ctx, g.budget.Revoke)
	}
}

// accounts returns the names that the budget charges requests to: those of the tokens, or
// budget.Everyone if the node has no tokens.
func (g gate) accounts() []string {
	if g.tokens == nil {
		return []string{budget.Everyone}
	}
	return g.tokens.Names()
}

// Describe implements prometheus.Collector. Like collector, it describes nothing.
func (gate) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (g gate) Collect(metrics chan<- prometheus.Metric) {
	out := metricWriter(metrics)
	if g.tokens != nil {
		out.reloadFailing("tokens", g.tokens.Failing())
	}
	out.budget(g.budget.Stats(g.accounts()...))
}

func (w metricWriter) budget(stats budget.Stats) {
	for token, ratio := range stats.Used {
		w.gauge("client_budget_used_ratio",
			"Largest fraction of the connections, calls or memory that a token holds, or fraction of the slots for pending connections.",
			ratio, prometheus.Labels{"token": token})
	}
	for cause, n := range stats.Shed {
		w.counter("client_shed_total", "Requests that were refused, and connections that were evicted or too slow.",
			n, prometheus.Labels{"token": cause.Token, "reason": string(cause.Reason)})
	}
}

// protect puts handler behind the guard against web pages, requires a valid token if the node has
// tokens, and admits the request to the budget.
func (g gate) protect(port auth.Port, handler http.Handler) http.Handler {
	own := []string{g.cfg.API, g.cfg.Admin, g.cfg.Monitor, g.cfg.Transport.Bind, g.cfg.Transport.Advertise}
	policy := guard.Policy{Hosts: append(own, g.cfg.AllowHosts...)}
	if g.tokens != nil {
		policy.Authenticate = func(next http.Handler) http.Handler { return g.tokens.Protect(port, next) }
	}
	return policy.Protect(admit(g.budget, port, handler))
}
