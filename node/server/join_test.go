package server_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"hearsay/gossip/membership"
	"hearsay/node"
	"hearsay/node/server"
	"hearsay/node/testsupport/testenv"
)

// waitingConfig returns the config of a node on an empty directory that waits for a cluster, even
// without seeds.
func waitingConfig(t *testing.T, name string, seeds ...string) server.Config {
	cfg := namedConfig(t, name, seeds...)
	cfg.Node.Bootstrap = false
	return cfg
}

func join(t *testing.T, s *server.Server, seed string) {
	t.Helper()
	if err := s.Join(seed); err != nil {
		t.Fatal(err)
	}
}

// wantInitFailure checks that err is a failure of Init whose message has each of texts.
func wantInitFailure(t *testing.T, err error, texts ...string) {
	t.Helper()
	if !errors.Is(err, membership.ErrInit) {
		t.Fatalf("Init = %v, want ErrInit", err)
	}
	for _, text := range texts {
		if !strings.Contains(err.Error(), text) {
			t.Errorf("Init = %v, want %q in the message", err, text)
		}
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
	first := open(t, waitingConfig(t, "staging-1", deadAddress))
	second := open(t, waitingConfig(t, "staging-2", first.PeerAddr()))
	join(t, first, second.PeerAddr())
	join(t, production, second.PeerAddr())
	awaitRefusal(t, second, production)
	awaitRefusal(t, first, production) // it learns of production through gossip

	id := production.Status().ClusterID
	_, err := first.Init(t.Context()) // one of its seeds is dead
	wantInitFailure(t, err, id)
	created, err := second.Init(t.Context())
	if err != nil || !created.Created {
		t.Fatalf("Init = %+v, %v, want a new cluster", created, err)
	}
	if !strings.Contains(created.Refused, id) {
		t.Errorf("Init reports the refusal of %q, want that of cluster %s", created.Refused, id)
	}
	write(t, first, "owner", "staging")
	awaitValue(t, second, "owner", "staging")
	if got := production.Status().Freshness.Members; len(got) != 1 {
		t.Errorf("production has the members %v, want only its own node", got)
	}
	if got := read(production, "owner"); got != "production" {
		t.Errorf("production has the owner %q, want its own value", got)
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

	cfg := waitingConfig(t, "empty", kept.PeerAddr(), other.PeerAddr())
	cfg.Transport.RivalTimeout = 100 * time.Millisecond
	empty := open(t, cfg)
	await(t, "a refusal of both clusters", func() bool {
		status := empty.Status()
		if status.ClusterID != "" {
			t.Fatalf("the node has joined cluster %s", status.ClusterID)
		}
		return namesBoth(status.NotReady)
	})
	_, err := empty.Init(t.Context())
	wantInitFailure(t, err, kept.Status().ClusterID, other.Status().ClusterID)

	if err := other.Close(); err != nil {
		t.Fatal(err)
	}
	awaitValue(t, empty, "owner", "kept")
}

// An init whose seeds name the node of another installation must not reserve that node.
func TestInitCannotClaimAForeignNode(t *testing.T) {
	staging := open(t, waitingConfig(t, "staging-1"))
	join(t, staging, staging.PeerAddr())
	cfg := waitingConfig(t, "production-1", staging.PeerAddr(), open(t, waitingConfig(t, "production-2")).PeerAddr())
	cfg.Node.Gossip.Membership.InitTimeout /= 5 // the test waits for this timeout
	_, err := open(t, cfg).Init(t.Context())
	wantInitFailure(t, err, "same --join", "--advertise")
	if created, err := staging.Init(t.Context()); err != nil || !created.Created {
		t.Errorf("init of staging: %+v, %v, want a new cluster", created, err)
	}
}

// All nodes have the same list with one seed. Init works at another node.
func TestInitAtANodeThatIsNoSeed(t *testing.T) {
	seed := open(t, waitingConfig(t, "seed"))
	join(t, seed, seed.PeerAddr())
	other := open(t, waitingConfig(t, "other", seed.PeerAddr()))
	await(t, "init", func() bool {
		_, err := other.Init(t.Context())
		return err == nil
	})
	write(t, seed, "k", "v")
	awaitValue(t, other, "k", "v")
}

func TestRemovedNodeReturnsWithoutAWorkingSeed(t *testing.T) {
	first := open(t, config(t.TempDir()))
	cfg := waitingConfig(t, "second", first.PeerAddr())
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
	testenv.LongOnly(t, "init waits five seconds for a member")
	cfg := config(t.TempDir())
	cfg.Name = "only"
	cfg.Node.Gossip.Membership.MaxMembers = 1 // so that the second node keeps waiting
	only := open(t, cfg)
	waiting := open(t, waitingConfig(t, "waiting", only.PeerAddr()))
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
	wiped := open(t, waitingConfig(t, "only", waiting.PeerAddr()))
	errs := make(chan error)
	for _, s := range []*server.Server{waiting, wiped} {
		go func() {
			_, err := s.Init(t.Context())
			errs <- err
		}()
	}
	for range 2 {
		wantInitFailure(t, <-errs, "wipe their data directories")
	}
}
