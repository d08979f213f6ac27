package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"
)

// The errors of Client.Do. They name no address, so that they can be counted. Only
// ErrDown says that a write had no effect.
var (
	ErrDown     = errors.New("the node is down")
	ErrTimeout  = errors.New("no answer in time")
	ErrBrokeOff = errors.New("the connection broke off")
)

// A Client sends the requests of benchmarks and scenarios. It is safe for
// concurrent use.
type Client struct {
	http      http.Client
	namespace string
}

// NewClient returns a client for a namespace, by id or title. It keeps up to idle
// connections to each node until Close.
func NewClient(namespace string, idle int) *Client {
	return &Client{http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: idle}}, namespace}
}

// Close closes the connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// A Request is a get, put or delete of one key.
type Request struct {
	Method   string
	Node     string // URL of a client port
	Key      string
	Value    []byte
	TTL      time.Duration // 0 for none
	Ack      string        // level of a write, as in the header Hearsay-Write
	Bookmark string        // "" for none
	Timeout  time.Duration
	// MaxStaleness is of a get, 0 for none.
	MaxStaleness time.Duration
}

// Do returns the answer with any status, and copies its body to body.
func (c *Client) Do(ctx context.Context, r Request, body io.Writer) (*http.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	request, err := c.encode(ctx, r)
	if err != nil {
		return nil, err
	}
	answer, err := c.http.Do(request)
	if err == nil {
		defer answer.Body.Close()
		_, err = io.Copy(body, answer.Body)
	}
	var failed *net.OpError
	switch {
	case err == nil:
		return answer, nil
	case ctx.Err() != nil:
		return nil, ErrTimeout
	case errors.As(err, &failed) && failed.Op == "dial":
		return nil, ErrDown
	}
	return nil, ErrBrokeOff
}

func (c *Client) encode(ctx context.Context, r Request) (*http.Request, error) {
	at := r.Node + "/" + url.PathEscape(r.Key)
	if r.TTL > 0 {
		at += fmt.Sprintf("?expiration_ttl=%.0f", r.TTL.Seconds())
	}
	request, err := http.NewRequestWithContext(ctx, r.Method, at, bytes.NewReader(r.Value))
	if err != nil {
		return nil, err
	}
	request.Header.Set("X-KV-Namespace", c.namespace)
	if r.Bookmark != "" {
		request.Header.Set("Hearsay-Bookmark", r.Bookmark)
	}
	if r.MaxStaleness > 0 {
		request.Header.Set("Hearsay-Max-Staleness", fmt.Sprintf("%.3f", r.MaxStaleness.Seconds()))
	}
	if r.Method == http.MethodGet {
		// The node gives up first, so that it can say what it lacks.
		request.Header.Set("Hearsay-Wait", fmt.Sprintf("%.3f", 0.9*r.Timeout.Seconds()))
	} else {
		request.Header.Set("Hearsay-Write", r.Ack)
	}
	return request, nil
}
