package membership_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"hearsay/gossip/membership"
	"hearsay/node/testsupport/testenv"
	"hearsay/store"
)

// newEmptyNet returns sites that know no cluster, and their ids.
func newEmptyNet(seed uint64, n int) (*net, []store.NodeID) {
	w := newNet(seed, 0, 1)
	var ids []store.NodeID
	for i := range n {
		ids = append(ids, w.add(fmt.Sprint("n", i), "", "r").id)
	}
	return w, ids
}

// init calls Init at s, and returns its result.
func (w *net) init(s *site, nodes ...store.NodeID) error {
	s.membership.Init(w.now, nodes)
	for {
		w.step()
		if done, err := s.membership.InitResult(); done {
			return err
		}
	}
}

// Three nodes run Init again and again with only a fourth node in common, under loss and restarts.
func TestConcurrentInits(t *testing.T) {
	seeds := uint64(200)
	if !testenv.Long() {
		seeds = 50
	}
	for seed := range seeds {
		w, ids := newEmptyNet(seed, 4)
		w.loss = 0.3
		running := map[*site]bool{}
		for !w.allJoined() && w.failure == "" {
			if w.now > 10*time.Minute {
				t.Fatalf("seed %d: the nodes do not form a cluster", seed)
			}
			if w.rng.IntN(50) == 0 && w.now < 10*time.Second {
				s := w.sites[w.rng.IntN(len(w.sites))]
				w.boot(s)
				running[s] = false
			}
			for _, s := range w.sites[:3] {
				if done, _ := s.membership.InitResult(); done || !running[s] {
					s.membership.Init(w.now, ids[3:])
					running[s] = true
				}
			}
			w.step()
		}
		if w.failure != "" {
			t.Fatalf("seed %d: %s", seed, w.failure)
		}
	}
}

// A claimant that has become unreachable may have created the cluster, so its claim neither expires
// nor ends with a restart of the claimed node. It ends when the claimant says that it created
// nothing.
func TestClaimOutlivesItsClaimant(t *testing.T) {
	w, ids := newEmptyNet(1, 4)
	first := w.sites[0]
	second := w.sites[1]
	common := w.sites[2]
	silent := w.sites[3]
	silent.down = true
	first.membership.Init(w.now, ids[2:])
	for common.disk.Claim.Node == "" {
		w.step()
	}
	first.down = true
	w.boot(common)
	for range 3 {
		if err := w.init(second, common.id); !errors.Is(err, membership.ErrInit) {
			t.Fatalf("Init while another node's claim stands = %v, want ErrInit", err)
		}
	}
	w.boot(first)
	if err := w.init(second, common.id); err != nil {
		t.Fatalf("Init after the claimant's restart = %v", err)
	}
	if err := w.init(first, common.id); !errors.Is(err, membership.ErrClusterExists) {
		t.Errorf("a further Init = %v, want ErrClusterExists", err)
	}
}

func TestInitNeedsEveryNode(t *testing.T) {
	w, ids := newEmptyNet(1, 3)
	w.sites[2].down = true
	if err := w.init(w.sites[0], ids...); !errors.Is(err, membership.ErrInit) {
		t.Errorf("Init with a silent node = %v, want ErrInit", err)
	}
	if got := w.members(); got > 0 {
		t.Errorf("there is a cluster of %d members, want none", got)
	}
}
