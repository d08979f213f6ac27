package client

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
)

// Probe returns nil if the node serves reads and accepts writes, and otherwise ErrUnavailable.
// Unlike the other methods, it needs a.URL to be the node's monitor port, and works without a
// token. The error has the node's reason only if the token has the scope metrics, or if the node
// has no tokens.
func (a *Admin) Probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(a.Timeout, defaultAdminTimeout))
	defer cancel()
	r := &request{
		base:     a.URL,
		endpoint: MonitorPort,
		method:   http.MethodGet,
		path:     "/readyz",
		query:    url.Values{"write": {"true"}},
	}
	resp, err := r.send(ctx, a.Transport, a.Token)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err := r.readJSON(resp)
	if err != nil {
		return err
	}

	var result struct {
		Ready bool
		Why   string
	}
	if len(body) == 0 { // the node reveals only the status code to this client
		result.Ready = resp.StatusCode == http.StatusOK
		if resp.StatusCode == http.StatusServiceUnavailable {
			result.Why = "the node is not ready; it tells the reason to a token with the scope metrics"
		}
	}
	_ = unmarshal(body, &result) // without a reason, the error matches ErrWrongEndpoint
	if resp.StatusCode == http.StatusOK && result.Ready {
		return nil
	}
	return r.failure(resp, 0, result.Why)
}
