package console

import (
	"context"
	"errors"
	"io"
	"net"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// maxForwarded limits the connections to one node. Further ones wait until they are accepted.
	maxForwarded = 1024
	// acceptPause is the pause after a failure to accept a connection, as when file descriptors
	// have run out.
	acceptPause = 100 * time.Millisecond
)

// forward passes the connections of l on to the node's client port, until ctx ends. It works below
// HTTP, so that a client sees a broken connection if the node fails, and not the response of a
// proxy.
func (n *remoteNode) forward(ctx context.Context, l net.Listener) {
	context.AfterFunc(ctx, func() { l.Close() })
	var connections errgroup.Group
	connections.SetLimit(maxForwarded)
	for {
		conn, err := l.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			_ = connections.Wait() // each client has seen its own error
			return
		case err != nil:
			<-time.After(acceptPause)
		default:
			connections.Go(func() error { return n.splice(ctx, conn) })
		}
	}
}

// splice copies between conn and a new connection to the node, until one of them or ctx ends.
func (n *remoteNode) splice(ctx context.Context, conn net.Conn) error {
	defer conn.Close()
	if !n.isUp() { // another node may have its address
		return nil
	}
	node, err := dial(ctx, "tcp", n.API)
	if err != nil {
		return err
	}
	defer node.Close()
	ended := make(chan error, 2)
	pass := func(to, from net.Conn) {
		_, err := io.Copy(to, from)
		ended <- err
	}
	go pass(node, conn)
	go pass(conn, node)
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return nil
	}
}
