package live

import (
	"fmt"
	"math/rand/v2"
	"net"
)

// The nodes of a run listen on the loopback interface, in one block of ports. All blocks are below
// the ephemeral range, because an outgoing connection could otherwise take the port of a node that
// is down.
const (
	firstPort  = 10_000
	blockSize  = 1 + 3*MaxNodes // the lock, and the nodePorts of each node
	portBlocks = 200
)

// nodePorts are the addresses at which one node listens.
type nodePorts struct{ api, peer, admin string }

// A portBlock has the ports of one run. The run listens on the first port of the block until it
// ends. That keeps other runs from taking the port of a node that has not started yet, or is down.
type portBlock struct {
	lock  net.Listener
	nodes []nodePorts
}

// reservePorts returns a block with free ports for up to MaxNodes nodes. The caller must release
// it.
func reservePorts(nodes int) (block *portBlock, err error) {
	for _, i := range rand.Perm(portBlocks) {
		if block, err = reserveBlock(firstPort+i*blockSize, nodes); err == nil {
			return block, nil
		}
	}
	return nil, fmt.Errorf("find free ports for %d nodes: %w", nodes, err)
}

// reserveBlock reserves the block that begins at the port first. It fails if another run has the
// block, or another program has a port that the nodes need.
func reserveBlock(first, nodes int) (*portBlock, error) {
	address := func(offset int) string { return fmt.Sprintf("127.0.0.1:%d", first+offset) }
	lock, err := net.Listen("tcp", address(0))
	if err != nil {
		return nil, err
	}
	block := &portBlock{lock: lock}
	for i := range nodes {
		p := nodePorts{api: address(3*i + 1), peer: address(3*i + 2), admin: address(3*i + 3)}
		if err := checkFree(p.api, p.peer, p.admin); err != nil {
			block.release()
			return nil, err
		}
		block.nodes = append(block.nodes, p)
	}
	return block, nil
}

// release lets other runs use the block.
func (b *portBlock) release() {
	_ = b.lock.Close() // it fails only if the block was released before
}

// checkFree returns an error if a node could not listen at one of the addresses.
func checkFree(addresses ...string) error {
	for _, address := range addresses {
		l, err := net.Listen("tcp", address)
		if err != nil {
			return err
		}
		if err := l.Close(); err != nil {
			return err
		}
	}
	return nil
}
