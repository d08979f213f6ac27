package server

import "testing"

func TestIsAllowedHost(t *testing.T) {
	cfg := DefaultConfig()
	cfg.Admin = "admin.example.net:8703"
	cfg.Transport.Advertise = "Node1.example.com:8702"
	cfg.AllowHosts = []string{"KV.example.com"}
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
		if got := cfg.isAllowedHost(hostname(host)); got != want {
			t.Errorf("isAllowedHost(%q) = %v, want %v", host, got, want)
		}
	}
}
