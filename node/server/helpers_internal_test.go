package server

import (
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
)

// patience is how long a test waits on a busy machine.
const patience = 2 * time.Minute

// await waits until ok returns true.
func await(t testing.TB, what string, ok func() bool) {
	t.Helper()
	poll := time.NewTicker(2 * time.Millisecond)
	defer poll.Stop()
	timeout := time.After(patience)
	for !ok() {
		select {
		case <-poll.C:
		case <-timeout:
			t.Fatalf("waited %v for %s", patience, what)
		}
	}
}

// loneConfig returns the config of the only node of a cluster.
func loneConfig(t testing.TB) Config {
	t.Helper()
	cfg := DefaultConfig()
	cfg.Dir = t.TempDir()
	cfg.Cluster = "test"
	cfg.Region = "here"
	cfg.Node.Bootstrap = true
	return cfg
}

// openReady runs a node until the test ends, and waits until it is ready.
func openReady(t testing.TB, cfg Config) *Server {
	t.Helper()
	s, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	await(t, "a ready node", func() bool { return s.Ready() == nil })
	return s
}

// A plan returns the writes of a request.
type plan func(*kv.View) ([]node.Write, error)

func submit(t *testing.T, s *Server, p plan) {
	t.Helper()
	v := s.View()
	ws, err := p(v)
	v.Close()
	if err == nil {
		_, err = s.Write(t.Context(), ws)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// createNamespace returns the ID of a new namespace.
func createNamespace(t *testing.T, s *Server, title string) (id string) {
	t.Helper()
	submit(t, s, func(v *kv.View) ([]node.Write, error) {
		ns, ws, err := v.CreateNamespace(title)
		id = ns.ID
		return ws, err
	})
	return id
}
