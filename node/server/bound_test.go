package server_test

import (
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
)

// A node that is alone can prove any bound. It warns, once, when a peer in another region appears.
func TestWarnsAboutUnprovableBound(t *testing.T) {
	core, logs := observer.New(zap.WarnLevel)
	warnings := func() int { return logs.FilterMessageSnippet("too short to prove").Len() }
	cfg := config(t.TempDir())
	cfg.Log = zap.New(core)
	cfg.Node.PropagationBound = time.Second
	cfg.Node.Gossip.StatusInterval = 300 * time.Millisecond
	first := open(t, cfg)
	awaitReady(t, first)
	if n := warnings(); n != 0 {
		t.Errorf("a single node logged %d warnings, want none", n)
	}

	other := config(t.TempDir(), first.PeerAddr())
	other.Region = "elsewhere"
	other.Node.Gossip.StatusInterval = cfg.Node.Gossip.StatusInterval
	second := open(t, other)
	await(t, "the warning", func() bool { return warnings() > 0 })
	awaitReady(t, second)
	if n := warnings(); n != 1 {
		t.Errorf("the node logged %d warnings, want 1", n)
	}
}
