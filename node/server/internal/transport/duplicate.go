package transport

import (
	"errors"
	"fmt"
	"time"

	"hearsay/gossip/clonecheck"
	"hearsay/gossip/wire"
	"hearsay/store"
)

// A duplicateError rejects a second process that has the ID of a connected node.
//
// A restarted node and a node on a copy of its disk look alike, because both present a boot history
// with one more start. They differ only in whether the earlier process is still running. The later
// process is therefore rejected temporarily while the earlier one's stream is up. If that stream
// stays up for longer than IdleTimeout, it cannot be left over from a crash, and the rejection
// becomes final.
type duplicateError struct {
	node  store.NodeID
	final bool
}

func (e *duplicateError) Error() string {
	if e.final {
		return fmt.Sprintf("node %s already runs on a copy of this data directory", e.node)
	}
	return fmt.Sprintf("an earlier process of node %s is still connected: if it keeps running, the data directory was copied", e.node)
}

// isFatal reports whether err is a final rejection, which must stop the rejected node.
func isFatal(err error) bool {
	var duplicate *duplicateError
	return (errors.As(err, &duplicate) && duplicate.final) || errors.Is(err, clonecheck.ErrOtherDisk)
}

// checkDuplicate returns a *duplicateError if another process with the same node ID is connected,
// and notes on that process's stream when this first happened. t.mu must be held.
func (t *Transport) checkDuplicate(hello wire.Hello) error {
	boot := hello.BootHistory.Last()
	for _, bulk := range []bool{false, true} {
		s := t.inbound[inboundKey{node: hello.Node, bulk: bulk}]
		if s == nil || s.boot == boot {
			continue
		}
		if s.challenged.IsZero() {
			s.challenged = time.Now()
		}
		diverged := !hello.BootHistory.Contains(s.boot)
		stillRunning := time.Since(s.challenged) > t.cfg.IdleTimeout+t.cfg.DialTimeout
		return &duplicateError{node: hello.Node, final: diverged || stillRunning}
	}
	if p := t.peers[hello.Node]; p != nil && p.connected() && p.outbound.boot != boot {
		return &duplicateError{node: hello.Node}
	}
	return nil
}
