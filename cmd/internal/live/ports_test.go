package live

import (
	"errors"
	"net"
	"net/netip"
	"testing"
)

// No node listens in this test, as if all were still starting. With random ports, 20 runs of this
// size would almost certainly share one.
func TestRunsShareNoPort(t *testing.T) {
	taken := make(map[string]bool)
	for range 20 {
		block, err := reservePorts(MaxNodes)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(block.release)
		for _, p := range block.nodes {
			for _, address := range []string{p.api, p.peer, p.admin} {
				if taken[address] {
					t.Fatalf("%s is reserved twice", address)
				}
				taken[address] = true
			}
		}
	}
}

func TestLargestRunStaysInItsBlock(t *testing.T) {
	block, err := reservePorts(MaxNodes)
	if err != nil {
		t.Fatal(err)
	}
	defer block.release()
	next := block.lock.Addr().(*net.TCPAddr).Port + blockSize
	last := netip.MustParseAddrPort(block.nodes[MaxNodes-1].admin).Port()
	if int(last) >= next {
		t.Errorf("the last port is %d, but the next block begins at %d", last, next)
	}
}

func TestBlockInUseIsRefused(t *testing.T) {
	block, err := reservePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	defer block.release()
	first := block.lock.Addr().(*net.TCPAddr).Port
	if _, err := reserveBlock(first, 1); err == nil {
		t.Fatal("the block of another run was reserved")
	}

	other, err := net.Listen("tcp", block.nodes[0].admin)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	block.release()
	if err := block.lock.Close(); !errors.Is(err, net.ErrClosed) {
		t.Fatalf("closing the lock of a released block returns %v, want %v", err, net.ErrClosed)
	}
	if _, err := reserveBlock(first, 1); err == nil {
		t.Error("a block was reserved although another program has one of its ports")
	}
}
