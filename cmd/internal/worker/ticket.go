package worker

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"hearsay/node/profile"
	"hearsay/node/server/api"
)

const (
	// headerStorage has Call.Storage, percent-encoded.
	headerStorage = "Hearsay-Storage"
	// maxTickets bounds the announcements that wait for their calls. One waits in vain if workerd has refused
	// the arguments of its call.
	maxTickets = 1 << 16
	// ticketWait bounds the wait of a call for its announcement, which the hook sends first.
	ticketWait = 30 * time.Second
	// maxBulkRequest bounds the body of a bulk read, in bytes.
	maxBulkRequest = 1 << 20
)

// An announcement is what the hook knows about a call.
type announcement struct {
	// Ticket stands in the call for Key, which is the key or the prefix. In a bulk read it is an additional
	// first key.
	Ticket, Key string
	Binding     string
	Request     *Request
	Number      int
	// The rest is for calls without a request. Untraced says that the Worker made the call, and not a test.
	Test            string
	Setup, Untraced bool
}

// tickets joins each native KV call, which cannot carry a header, with its announcement.
type tickets struct {
	reserved string // the beginning of every ticket
	closed   context.Context
	close    context.CancelFunc

	mu      sync.Mutex
	waiting *simplelru.LRU[string, chan *announcement]
}

func newTickets(reserved string) *tickets {
	t := &tickets{reserved: reserved, waiting: newLRU[string, chan *announcement](maxTickets)}
	t.closed, t.close = context.WithCancel(context.Background())
	return t
}

// channel returns the channel of a ticket. It forgets the ticket when both sides have asked for it.
func (t *tickets) channel(ticket string) chan *announcement {
	t.mu.Lock()
	defer t.mu.Unlock()
	c, ok := t.waiting.Get(ticket)
	if ok {
		t.waiting.Remove(ticket)
		return c
	}
	c = make(chan *announcement, 2) // two announcements with one ticket must not block
	t.waiting.Add(ticket, c)
	return c
}

func (t *tickets) announce(a *announcement) { t.channel(a.Ticket) <- a }

// await returns the announcement of a ticket. A call that has a plain key has none: its Worker runs without
// the hook's runtime.
func (t *tickets) await(ctx context.Context, key string) (*announcement, error) {
	if !strings.HasPrefix(key, t.reserved) {
		return &announcement{Key: key, Untraced: true}, nil
	}
	select {
	case a := <-t.channel(key):
		return a, nil
	case <-time.After(ticketWait):
	case <-ctx.Done():
	case <-t.closed.Done():
	}
	return nil, errors.New("the hook did not announce this call")
}

// redeem returns the call that r makes, and replaces the ticket in r by the real key.
func (t *tickets) redeem(r *http.Request) (c *Call, a *announcement, err error) {
	c = &Call{Op: Op(strings.ToLower(r.Method)), Namespace: unescapeHeader(r, api.HeaderNamespace), Storage: unescapeHeader(r, headerStorage)}
	query, err := api.Query(r)
	if err != nil {
		return nil, nil, err
	}
	c.CacheTTL = parseCacheTTL(query.Get("cache_ttl"))
	switch {
	case c.Namespace == "":
		return nil, nil, api.Invalid("This port serves only the KV bindings of 'hearsay worker'.")
	case r.Method == http.MethodPost && r.URL.Path == "/bulk/get":
		a, err = t.redeemBulk(r, c)
	case r.Method == http.MethodGet && r.URL.Path == "/":
		if a, err = t.await(r.Context(), query.Get("prefix")); err == nil {
			query.Set("prefix", a.Key)
			c.Op, c.Keys, r.URL.RawQuery = List, []string{a.Key}, query.Encode()
		}
	case c.Op == Get || c.Op.Writes():
		if a, err = t.await(r.Context(), strings.TrimPrefix(r.URL.Path, "/")); err == nil {
			c.Keys, r.URL.Path, r.URL.RawPath = []string{a.Key}, "/"+a.Key, "/"+url.PathEscape(a.Key)
		}
	default:
		return nil, nil, api.Invalid("hearsay does not know the KV operation %s %s.", r.Method, r.URL.EscapedPath())
	}
	if err != nil {
		return nil, nil, err
	}
	r.Header.Set(api.HeaderNamespace, c.Namespace)
	c.Binding, c.Request, c.Number, c.Test, c.Setup = cmp.Or(a.Binding, c.Namespace), a.Request, a.Number, a.Test, a.Setup
	if c.Request != nil {
		c.Test = c.Request.Test
	}
	return c, a, nil
}

func (t *tickets) redeemBulk(r *http.Request, c *Call) (*announcement, error) {
	var body struct {
		Keys         []string `json:"keys"`
		Type         string   `json:"type,omitempty"`
		WithMetadata bool     `json:"withMetadata,omitempty"`
		CacheTTL     string   `json:"cacheTtl,omitempty"`
	}
	if err := json.NewDecoder(io.LimitReader(r.Body, maxBulkRequest)).Decode(&body); err != nil {
		return nil, api.Invalid("The keys of a bulk read cannot be read: %v", err)
	}
	a := &announcement{Untraced: true}
	if len(body.Keys) > 0 && strings.HasPrefix(body.Keys[0], t.reserved) {
		var err error
		if a, err = t.await(r.Context(), body.Keys[0]); err != nil {
			return nil, err
		}
		body.Keys = body.Keys[1:]
	}
	text, err := json.Marshal(body)
	if err != nil {
		return nil, fmt.Errorf("encode a bulk read: %w", err)
	}
	c.Op, c.Keys, c.CacheTTL = Get, body.Keys, parseCacheTTL(body.CacheTTL)
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(text)), int64(len(text))
	return a, nil
}

// parseCacheTTL leaves it to the store to refuse an invalid number of seconds.
func parseCacheTTL(text string) time.Duration {
	seconds, err := strconv.Atoi(text)
	if err != nil {
		return profile.DefaultCacheTTL
	}
	return time.Duration(min(seconds, math.MaxInt32)) * time.Second
}

func unescapeHeader(r *http.Request, name string) string {
	text, err := url.PathUnescape(r.Header.Get(name))
	if err != nil {
		return r.Header.Get(name)
	}
	return text
}

// newLRU returns a cache that evicts the least recently used key. It is not safe for concurrent use.
func newLRU[K comparable, V any](size int) *simplelru.LRU[K, V] {
	lru, err := simplelru.NewLRU[K, V](size, nil)
	if err != nil {
		panic(err) // the size is a positive constant
	}
	return lru
}
