package transport

import (
	"errors"
	"fmt"
	"time"

	"hearsay/gossip/bootcheck"
	"hearsay/gossip/wire"
	"hearsay/store"
)

// Only one process may run for each node id. A restarted node and a copy of its
// disk both arrive with a new boot. The difference is whether the earlier
// process still runs.
//
// While its stream is up, the later process is rejected for now. If the stream
// outlasts IdleTimeout, it is no leftover of a crash. Then the later process is
// rejected for good.

type duplicateError struct {
	node  store.NodeID
	final bool
}

func (e *duplicateError) Error() string {
	if e.final {
		return fmt.Sprintf("node %s already runs on a copy of this data directory: stop one of the two, and start it again on an empty directory", e.node)
	}
	return fmt.Sprintf("an earlier process of node %s is still connected: if it keeps running, the data directory was copied", e.node)
}

// isFatal reports whether err must end the rejected node.
func isFatal(err error) bool {
	var duplicate *duplicateError
	return errors.As(err, &duplicate) && duplicate.final || errors.Is(err, bootcheck.ErrOtherDisk)
}

// checkDuplicate returns an error if another process of the same node has a
// stream. The caller holds mu.
func (t *Transport) checkDuplicate(hello wire.Hello) error {
	boot := hello.BootHistory.Last()
	for _, bulk := range []bool{false, true} {
		s := t.inbound[inboundKey{hello.Node, bulk}]
		if s == nil || s.boot == boot {
			continue
		}
		if s.challenged.IsZero() {
			s.challenged = time.Now()
		}
		final := !hello.BootHistory.Contains(s.boot) || time.Since(s.challenged) > t.cfg.IdleTimeout+t.cfg.DialTimeout
		return &duplicateError{hello.Node, final}
	}
	if p := t.peers[hello.Node]; p != nil && p.connected() && p.outbound.boot != boot {
		return &duplicateError{node: hello.Node}
	}
	return nil
}
