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

// forward passes the connections of l on to the address to, until ctx ends. It works below HTTP, so
// that a client sees a broken connection if the node fails, and not the response of a proxy.
func forward(ctx context.Context, l net.Listener, to string) {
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
			connections.Go(func() error { return splice(ctx, conn, to) })
		}
	}
}

// splice copies between conn and a new connection to the address to, until one of them or ctx ends.
func splice(ctx context.Context, conn net.Conn, to string) error {
	defer conn.Close()
	node, err := dialer.DialContext(ctx, "tcp", to)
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
