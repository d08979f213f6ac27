package server_test

import (
	"net/http"
	"strings"
	"testing"
)

func TestWriteProbe(t *testing.T) {
	n := newGuardedNode(t)
	const probe, key = "Hearsay-Probe: true", "X-KV-Namespace: notes"
	for _, tt := range []struct {
		token, request, header string
		want                   int
	}{
		{"write", "GET /k", probe, http.StatusNoContent},
		{"write-notes", "GET /client/v4/user", probe, http.StatusNoContent},
		{"read", "GET /k", probe, http.StatusForbidden},
		{"unknown", "GET /k", probe, http.StatusUnauthorized},
		{"write", "PUT /k", probe, http.StatusBadRequest},
		{"write", "GET /k", "Hearsay-Probe: false", http.StatusBadRequest},
	} {
		if got := n.ask(t, n.APIAddr(), tt.request, "", n.bearer(tt.token), key, tt.header); got.status != tt.want {
			t.Errorf("%+v gets %+v", tt, got)
		}
	}
	if err := n.client("write").Probe(t.Context()); err != nil {
		t.Errorf("the client's probe: %v", err)
	}
	if err := n.client("read").Probe(t.Context()); err == nil || !strings.Contains(err.Error(), "scope write") {
		t.Errorf("the probe of a reader has the error %v", err)
	}

	metrics := n.ask(t, n.MonitorAddr(), "GET /metrics", "", n.bearer("metrics")).body
	if !strings.Contains(metrics, `api="probe",code="204"`) || strings.Contains(metrics, `api="binding"`) {
		t.Errorf("the probes do not count by themselves in\n%s", metrics)
	}
}
