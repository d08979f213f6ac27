package server_test

import (
	"bufio"
	"crypto/tls"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"hearsay/node/server"
	"hearsay/node/testsupport/testenv"
)

var idle = flag.Bool("idle", false, "the machine is idle, so TestNodeServesTheDocumentedLoad uses TLS at every size")

// A keptClient has one connection, which it replaces only if a response says so. Unlike
// http.Client, it never repeats a request.
type keptClient struct {
	node      *guardedNode
	conn      net.Conn
	responses *bufio.Reader
}

func (c *keptClient) dial() (net.Conn, error) {
	if c.node.tls == nil {
		return net.Dial("tcp", c.node.APIAddr())
	}
	return tls.Dial("tcp", c.node.APIAddr(), c.node.tls)
}

// put writes a value. It calls inCall once the node has begun to read the body.
func (c *keptClient) put(inCall func()) error {
	if c.conn == nil {
		conn, err := c.dial()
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

// putAtOnce makes all clients put concurrently. Each calls inCall once, even if its request fails.
func putAtOnce(t *testing.T, clients []*keptClient, inCall func()) {
	var all sync.WaitGroup
	for _, c := range clients {
		all.Go(func() {
			once := sync.OnceFunc(inCall)
			if err := c.put(once); err != nil {
				t.Error(err)
				once()
			}
		})
	}
	all.Wait()
}

// connectedFirst returns the clients that have a connection, followed by the others.
func connectedFirst(clients []*keptClient) []*keptClient {
	var connected, others []*keptClient
	for _, c := range clients {
		if c.conn != nil {
			connected = append(connected, c)
		} else {
			others = append(others, c)
		}
	}
	return append(connected, others...)
}

// A node serves as many connections and concurrent requests as docs/overload.md says, without
// refusing any.
//
// A connection has five seconds for its handshake while others wait. Both sides of 1,000 handshakes
// can take longer than that beside other tests, so only 'make overload-test' makes that many.
func TestNodeServesTheDocumentedLoad(t *testing.T) {
	testenv.LongOnly(t, "opens thousands of connections")
	for _, tt := range []struct {
		memory, cache                 int64
		connections, newAtOnce, calls int
		useTLS                        bool
	}{
		{memory: 1 << 30, cache: 128 << 20, connections: 2000, newAtOnce: 1000, calls: 500, useTLS: *idle},
		{memory: 256 << 20, cache: 64 << 20, connections: 400, newAtOnce: 200, calls: 80, useTLS: true},
	} {
		t.Run(fmt.Sprint(tt.memory>>20, " MiB"), func(t *testing.T) {
			n := newGuardedNode(t, func(cfg *server.Config) {
				cfg.MemoryLimit = tt.memory
				cfg.FileLimit = 4096
				cfg.SetCacheSize(tt.cache)
				if !tt.useTLS {
					cfg.Security = server.Security{}
				}
			})
			clients := make([]*keptClient, tt.connections)
			for i := range clients {
				clients[i] = &keptClient{node: n}
				defer clients[i].close()
			}
			t.Run("new connections arrive in bursts", func(t *testing.T) {
				for burst := range slices.Chunk(clients, tt.newAtOnce) {
					putAtOnce(t, burst, func() {})
				}
			})
			t.Run("all connections send a request", func(t *testing.T) {
				putAtOnce(t, clients, func() {})
			})
			t.Run("requests are in progress together", func(t *testing.T) {
				// Close to its limit, the node tells clients to close their connections, so some
				// have none now. Prefer the others, because a new connection may have to wait until
				// an idle one is closed.
				callers := connectedFirst(clients)[:tt.calls]
				var begun sync.WaitGroup
				begun.Add(len(callers))
				putAtOnce(t, callers, func() { // no request ends before all have begun
					begun.Done()
					begun.Wait()
				})
			})
			if lines := n.log.FilterMessage("shedding a client"); lines.Len() > 0 {
				t.Errorf("the log blames a busy client: %v", lines.All())
			}
		})
	}
}
