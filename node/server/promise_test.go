package server_test

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"time"

	"hearsay/node/server"
)

// A keptClient has one connection, which it replaces only if a response says so. Unlike http.Client, it
// never repeats a request.
type keptClient struct {
	node      *guardedNode
	conn      net.Conn
	responses *bufio.Reader
}

// put writes a value. It calls inCall once the node has begun to read the body.
func (c *keptClient) put(inCall func()) error {
	if c.conn == nil {
		conn, err := tls.Dial("tcp", c.node.APIAddr(), c.node.tls)
		if err != nil {
			return err
		}
		c.conn = conn
		c.responses = bufio.NewReader(conn)
	}
	_ = c.conn.SetDeadline(time.Now().Add(patience))
	fmt.Fprintf(c.conn, "PUT /k HTTP/1.1\r\nHost: h\r\nX-KV-Namespace: notes\r\n%s\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n",
		c.node.bearer("write"))
	if err := c.expect(http.StatusContinue); err != nil {
		return err
	}
	inCall()
	fmt.Fprint(c.conn, "v")
	return c.expect(http.StatusOK)
}

func (c *keptClient) expect(status int) error {
	resp, err := http.ReadResponse(c.responses, nil)
	if err != nil {
		return err
	}
	body, err := io.ReadAll(resp.Body)
	if resp.StatusCode != status {
		return fmt.Errorf("got %s %s, want %d", resp.Status, body, status)
	}
	if resp.Close {
		c.close()
	}
	return err
}

func (c *keptClient) close() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

const maxConnectionsWithRace = 400

func hasRaceDetector() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

// These are the figures that docs/overload.md promises.
func TestNodeKeepsItsPromise(t *testing.T) {
	if testing.Short() {
		t.Skip("opens thousands of connections")
	}
	for _, tt := range []struct {
		memory, cache                 int64
		connections, newAtOnce, calls int
	}{
		{memory: 1 << 30, cache: 128 << 20, connections: 2000, newAtOnce: 1000, calls: 500},
		{memory: 256 << 20, cache: 64 << 20, connections: 400, newAtOnce: 200, calls: 80},
	} {
		t.Run(fmt.Sprint(tt.memory>>20, " MiB"), func(t *testing.T) {
			if tt.connections > maxConnectionsWithRace && hasRaceDetector() {
				t.Skip("the race detector makes this many handshakes outlast the wait of a request")
			}
			n := newGuardedNode(t, func(cfg *server.Config) {
				cfg.MemoryLimit = tt.memory
				cfg.FileLimit = 4096
				cfg.SetCacheSize(tt.cache)
			})
			clients := make([]*keptClient, tt.connections)
			for i := range clients {
				clients[i] = &keptClient{node: n}
				defer clients[i].close()
			}
			atOnce := func(clients []*keptClient, inCall func()) {
				var all sync.WaitGroup
				for _, c := range clients {
					all.Go(func() {
						arrive := sync.OnceFunc(inCall)
						if err := c.put(arrive); err != nil {
							t.Error(err)
							arrive()
						}
					})
				}
				all.Wait()
			}
			for burst := range slices.Chunk(clients, tt.newAtOnce) {
				atOnce(burst, func() {})
			}
			atOnce(clients, func() {})

			// No call ends before all of them have begun. Connections that are open go first, because a new one may have
			// to wait for the place of an idle one. Their number varies: a crowded node closes those of all current calls.
			open := slices.DeleteFunc(slices.Clone(clients), func(c *keptClient) bool { return c.conn == nil })
			closed := slices.DeleteFunc(slices.Clone(clients), func(c *keptClient) bool { return c.conn != nil })
			var begun sync.WaitGroup
			begun.Add(tt.calls)
			atOnce(slices.Concat(open, closed)[:tt.calls], func() {
				begun.Done()
				begun.Wait()
			})
			if lines := n.log.FilterMessage("shedding a client"); lines.Len() > 0 {
				t.Errorf("the log blames a busy client: %v", lines.All())
			}
		})
	}
}
