package guard

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

var accept = http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})

func respond(p Policy, r *http.Request) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	p.Protect(accept).ServeHTTP(w, r)
	return w
}

func TestHosts(t *testing.T) {
	policy := Policy{Hosts: []string{"admin.example.net:8703", "Node1.example.com:8702", "KV.example.com"}}
	for host, want := range map[string]bool{
		"":                         true, // as in HTTP/1.0
		"127.0.0.1:8703":           true,
		"10.1.2.3":                 true,
		"[::1]:8703":               true,
		"localhost:8703":           true,
		"LocalHost":                true,
		"notes.localhost":          true,
		"us-east-1:8701":           true, // a container
		"kv.svc.cluster.local":     true, // a service of Kubernetes
		"kv.default":               true,
		"kv.team.svc:8701":         true,
		"kv.dev":                   false, // a namespace of Kubernetes, but also a public domain
		"ip-10-0-0-1.ec2.internal": true,  // a machine of a cloud
		"evil.local.example":       false,
		"evillocal.example":        false,
		"fake-host":                true, // workerd
		"node1.example.com:8703":   true,
		"admin.example.net":        true,
		"kv.example.com":           true,
		"kv.EXAMPLE.com.:8701":     true,
		"evil.example":             false,
		"evil.example:8703":        false,
		"127.0.0.1.evil.example":   false,
		"localhost.evil.example":   false,
		"evil.example.:80":         false,
		"[::1].evil.example":       false,
		"evil.kv.example.com":      false,
		"kv.example.com.evil.test": false,
	} {
		r := httptest.NewRequest("GET", "/", nil)
		r.Host = host
		if got := respond(policy, r).Code == http.StatusOK; got != want {
			t.Errorf("the host %q is accepted: %v, want %v", host, got, want)
		}
	}
}
