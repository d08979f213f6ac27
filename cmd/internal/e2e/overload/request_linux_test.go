package overload

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"hearsay/cmd/internal/e2e/harness"
)

const namespaces = "/client/v4/accounts/a/storage/kv/namespaces"

// A request is an HTTP request as it goes over the wire. Unlike an http.Request, it may be
// malformed.
type request struct {
	method, path string
	header       string // complete lines
	body         string
	missing      int // bytes that Content-Length declares beyond the body
	chunked      bool
}

func get(path string) request        { return request{method: "GET", path: path} }
func put(path, body string) request  { return request{method: "PUT", path: path, body: body} }
func post(path, body string) request { return request{method: "POST", path: path, body: body} }

// with returns r with more lines in its header.
func (r request) with(lines ...string) request {
	r.header += strings.Join(lines, "\r\n") + "\r\n"
	return r
}

// lacking returns r with a Content-Length that exceeds its body by n bytes.
func (r request) lacking(n int) request {
	r.missing = n
	return r
}

// head returns everything before the body. An empty token is left out.
func (r request) head(token string) string {
	if token != "" {
		r = r.with("Authorization: Bearer " + token)
	}
	length := fmt.Sprint("Content-Length: ", len(r.body)+r.missing)
	if r.chunked {
		length = "Transfer-Encoding: chunked"
	}
	return fmt.Sprintf("%s %s HTTP/1.1\r\nHost: localhost\r\n%s\r\n", r.method, r.path, r.with(length).header)
}

// write writes the texts in pieces, so that many connections can share a large body without copying
// it.
func write(w io.Writer, texts ...string) error {
	for _, text := range texts {
		for text != "" {
			n, err := io.WriteString(w, text[:min(len(text), maxRecord)])
			if err != nil {
				return err
			}
			text = text[n:]
		}
	}
	return nil
}

// series joins count items, each of which is format with the item's number.
func series(count int, format, separator string) string {
	items := make([]string, count)
	for i := range items {
		items[i] = fmt.Sprintf(format, i)
	}
	return strings.Join(items, separator)
}

// A caller is a well-behaved HTTP client with one connection. It replaces http.Client, which would
// hide a closed connection by repeating the request.
type caller struct {
	node    *node
	port    port
	token   string
	timeout time.Duration
	conn    net.Conn // nil until the next call
}

// call returns the body of the response to r, or an error unless its status is 200.
func (c *caller) call(r request) (string, error) {
	resp, err := c.send(r)
	if err != nil {
		c.close()
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.Close {
		c.close()
	}
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %.300s", resp.Status, strings.TrimSpace(string(body)))
	}
	return string(body), err
}

func (c *caller) send(r request) (*http.Response, error) {
	deadline := time.Now().Add(c.timeout)
	if c.conn == nil {
		conn, err := tls.DialWithDialer(&net.Dialer{Deadline: deadline}, "tcp", c.node.addrs[c.port], c.node.tls)
		if err != nil {
			return nil, fmt.Errorf("connect: %w", err)
		}
		c.conn = conn
	}
	c.conn.SetDeadline(deadline)
	_ = write(c.conn, r.head(c.token), r.body) // the response, or its absence, explains a failure better
	return http.ReadResponse(bufio.NewReader(c.conn), nil)
}

func (c *caller) close() {
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}

// call makes one request on a new connection.
func (n *node) call(p port, token string, r request) (string, error) {
	c := caller{node: n, port: p, token: token, timeout: harness.Patience}
	defer c.close()
	return c.call(r)
}
