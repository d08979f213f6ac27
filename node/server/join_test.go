package server_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/node/server"
)

// deadAddress is a seed at which nothing listens.
const deadAddress = "127.0.0.1:1"

// named returns the config of a node on an empty directory that waits for a cluster.
func named(t *testing.T, name string, seeds ...string) server.Config {
	cfg := config(t.TempDir(), seeds...)
	cfg.Name = name
	cfg.Node.Bootstrap = false
	return cfg
}

func join(t *testing.T, s *server.Server, seed string) {
	t.Helper()
	if err := s.Join(seed); err != nil {
		t.Fatal(err)
	}
}

// awaitRefusal waits until s says that it has refused the cluster of other.
func awaitRefusal(t *testing.T, s, other *server.Server) {
	t.Helper()
	id := other.Status().ClusterID
	await(t, "a refusal of cluster "+id, func() bool {
		status := s.Status()
		if status.ClusterID != "" {
			t.Fatalf("%s has joined cluster %s", status.Name, status.ClusterID)
		}
		return strings.Contains(status.NotReady, "refused cluster "+id)
	})
}

// Production dials an address at which an empty node of staging now listens.
func TestEmptyNodeJoinsOnlyTheClusterOfItsSeeds(t *testing.T) {
	production := open(t, config(t.TempDir()))
	write(t, production, "owner", "production")
	first := open(t, named(t, "staging-1", deadAddress))
	second := open(t, named(t, "staging-2", first.PeerAddr()))
	join(t, first, second.PeerAddr())
	join(t, production, second.PeerAddr())
	awaitRefusal(t, second, production)
	awaitRefusal(t, first, production) // it learns of production through gossip

	id := production.Status().ClusterID
	if _, err := first.Init(t.Context()); !errors.Is(err, membership.ErrInit) || !strings.Contains(err.Error(), id) {
		t.Errorf("init with a dead seed: %v, want a failure that names cluster %s", err, id)
	}
	created, err := second.Init(t.Context())
	if err != nil || !created.Created || !strings.Contains(created.Refused, id) {
		t.Fatalf("init: %+v, %v, want a new cluster and the refusal of %s", created, err, id)
	}
	write(t, first, "owner", "staging")
	awaitValue(t, second, "owner", "staging")
	if got := production.Status().Freshness.Members; len(got) != 1 || read(production, "owner") != "production" {
		t.Errorf("production has the members %v and the owner %s", got, read(production, "owner"))
	}
}

func TestEmptyNodeBetweenTwoClusters(t *testing.T) {
	kept := open(t, config(t.TempDir()))
	other := open(t, config(t.TempDir()))
	write(t, kept, "owner", "kept")
	write(t, other, "owner", "other")
	namesBoth := func(text string) bool {
		return strings.Contains(text, kept.Status().ClusterID) && strings.Contains(text, other.Status().ClusterID)
	}

	cfg := named(t, "empty", kept.PeerAddr(), other.PeerAddr())
	cfg.Transport.RivalTimeout = 100 * time.Millisecond
	empty := open(t, cfg)
	await(t, "a refusal of both clusters", func() bool {
		status := empty.Status()
		if status.ClusterID != "" {
			t.Fatalf("the node has joined cluster %s", status.ClusterID)
		}
		return namesBoth(status.NotReady)
	})
	if _, err := empty.Init(t.Context()); !errors.Is(err, membership.ErrInit) || !namesBoth(err.Error()) {
		t.Errorf("init: %v, want a failure that names both clusters", err)
	}

	if err := other.Close(); err != nil {
		t.Fatal(err)
	}
	awaitValue(t, empty, "owner", "kept")
}

// An init whose seeds name the node of another installation must not reserve that node.
func TestInitCannotClaimAStranger(t *testing.T) {
	staging := open(t, named(t, "staging-1"))
	join(t, staging, staging.PeerAddr())
	cfg := named(t, "production-1", staging.PeerAddr(), open(t, named(t, "production-2")).PeerAddr())
	cfg.Node.Gossip.Membership.InitTimeout /= 5
	_, err := open(t, cfg).Init(t.Context())
	advice := fmt.Sprint(err)
	if !errors.Is(err, membership.ErrInit) || !strings.Contains(advice, "same --join") || !strings.Contains(advice, "--advertise") {
		t.Errorf("init of production: %v, want a failure with advice", err)
	}
	if created, err := staging.Init(t.Context()); err != nil || !created.Created {
		t.Errorf("init of staging: %+v, %v, want a new cluster", created, err)
	}
}

// All nodes have the same list with one seed. Init works at another node.
func TestInitAtANodeThatIsNoSeed(t *testing.T) {
	seed := open(t, named(t, "seed"))
	join(t, seed, seed.PeerAddr())
	other := open(t, named(t, "other", seed.PeerAddr()))
	await(t, "init", func() bool {
		_, err := other.Init(t.Context())
		return err == nil
	})
	write(t, seed, "k", "v")
	awaitValue(t, other, "k", "v")
}

func TestRemovedNodeReturnsWithoutAWorkingSeed(t *testing.T) {
	first := open(t, config(t.TempDir()))
	cfg := named(t, "second", first.PeerAddr())
	second := open(t, cfg)
	write(t, second, "k", "v")
	if _, err := second.Drain(t.Context(), patience); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(second.Close(), cfg.PrepareRejoin(node.ErrRemoved)); err != nil {
		t.Fatal(err)
	}
	cfg.Transport.Seeds = []string{deadAddress}
	second = open(t, cfg)
	awaitValue(t, second, "k", "v")
}

// The only member loses its disk while another node waits to be admitted.
func TestInitFailsWithoutAMember(t *testing.T) {
	if testing.Short() {
		t.Skip("init waits five seconds for a member")
	}
	cfg := config(t.TempDir())
	cfg.Name = "only"
	cfg.Node.Gossip.Membership.MaxMembers = 1
	only := open(t, cfg)
	waiting := open(t, named(t, "waiting", only.PeerAddr()))
	await(t, "the epoch", func() bool { return waiting.Status().ClusterID != "" })
	if found, err := waiting.Init(t.Context()); err != nil || found.Created {
		t.Errorf("init while the member runs: %+v, %v, want the existing cluster", found, err)
	}
	if err := only.Close(); err != nil {
		t.Fatal(err)
	}
	await(t, "the loss of the member", func() bool {
		peers := waiting.Status().Peers
		return len(peers) == 0 || !peers[0].Connected
	})
	wiped := open(t, named(t, "only", waiting.PeerAddr()))
	errs := make(chan error)
	for _, s := range []*server.Server{waiting, wiped} {
		go func() {
			_, err := s.Init(t.Context())
			errs <- err
		}()
	}
	for range 2 {
		if err := <-errs; !errors.Is(err, membership.ErrInit) || !strings.Contains(err.Error(), "wipe their data directories") {
			t.Errorf("init: %v, want a failure that says to wipe the directories", err)
		}
	}
}
