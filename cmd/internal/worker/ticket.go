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

	"hearsay/cmd/internal/worker/hook"
	"hearsay/node/kv/profile"
	"hearsay/node/server/api"
)

const (
	// headerStorage is the request header that carries Call.Storage, percent-encoded.
	headerStorage = "Hearsay-Storage"
	// headerNamespaces carries the ids of all namespaces of the sender, separated by zero bytes and
	// percent-encoded.
	headerNamespaces = "Hearsay-Namespaces"
	// maxTickets limits the number of announcements that are waiting for their KV calls. A call
	// never arrives if workerd has rejected its arguments, so its announcement stays until it is
	// evicted.
	maxTickets = 1 << 16
	// ticketWait is the longest that a KV call waits for its announcement. The hook sends the
	// announcement first, but the call may overtake it.
	ticketWait = 30 * time.Second
	// maxBulkRequest bounds the body of a bulk read, in bytes.
	maxBulkRequest = 1 << 20
)

// An announcement is a message in which the hook describes a KV call that is about to be made: its
// real key, its binding and the request that makes it.
type announcement struct {
	// Ticket is a unique string that the hook passes to the KV call in place of Key, which is the
	// real key or list prefix. A bulk read keeps its keys, and gets the ticket as an additional
	// first key.
	Ticket, Key string
	Binding     string
	Request     *Request
	Number      int
	Stack       hook.Stack
	// The remaining fields describe a call that has no Request. Test and Setup are as in Call.
	// Untraced is true if the Worker made the call, and false if a test did.
	Test            string
	Setup, Untraced bool
}

// tickets matches each KV call with its announcement. A call through workerd's own KV binding
// cannot carry extra headers, so the hook describes the call in a separate message, and links the
// two by a ticket (see announcement.Ticket).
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

// channel returns the channel on which the announcement for ticket is passed to its KV call. It is
// called once for the announcement and once for the call, in either order, and forgets the ticket
// the second time.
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

// await waits for the announcement of the KV call whose key, as received, is key. If key is not a
// ticket, the Worker runs without the hook's script and no announcement will come, so await returns
// one that is marked Untraced.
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

// redeem returns the KV call that the HTTP request r makes, together with its announcement. It
// replaces the ticket in r by the real key.
func (t *tickets) redeem(r *http.Request) (c *Call, a *announcement, err error) {
	c = &Call{
		Op:        Op(strings.ToLower(r.Method)),
		Namespace: unescapeHeader(r, api.HeaderNamespace),
		Storage:   unescapeHeader(r, headerStorage),
	}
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
			c.Op = List
			c.Keys = []string{a.Key}
			r.URL.RawQuery = query.Encode()
		}
	case c.Op == Get || c.Op.Writes():
		if a, err = t.await(r.Context(), strings.TrimPrefix(r.URL.Path, "/")); err == nil {
			c.Keys = []string{a.Key}
			r.URL.Path = "/" + a.Key
			r.URL.RawPath = "/" + url.PathEscape(a.Key)
		}
	default:
		return nil, nil, api.Invalid("hearsay does not know the KV operation %s %s.", r.Method, r.URL.EscapedPath())
	}
	if err != nil {
		return nil, nil, err
	}

	r.Header.Set(api.HeaderNamespace, c.Namespace)
	c.Binding = cmp.Or(a.Binding, c.Namespace)
	c.Request = a.Request
	c.Number = a.Number
	c.Test = a.Test
	c.Setup = a.Setup
	c.Stack = a.Stack
	if c.Request != nil {
		c.Test = c.Request.Test
	}
	return c, a, nil
}

// redeemBulk is the part of redeem for a bulk read, whose ticket is an additional first key in the
// body.
func (t *tickets) redeemBulk(r *http.Request, c *Call) (*announcement, error) {
	var body struct {
		Keys         []string `json:"keys"`
		Type         string   `json:"type,omitempty"`
		WithMetadata bool     `json:"withMetadata,omitempty"`
		CacheTTL     string   `json:"cacheTtl,omitempty"`
	}
	if err := decodeBody(r, maxBulkRequest, &body); err != nil {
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
	c.Op = Get
	c.Keys = body.Keys
	c.CacheTTL = parseCacheTTL(body.CacheTTL)
	r.Body = io.NopCloser(bytes.NewReader(text))
	r.ContentLength = int64(len(text))
	return a, nil
}

// parseCacheTTL converts a number of seconds to a duration, and returns the default if text is not
// a number. It rejects nothing, because the Store validates the parameter.
func parseCacheTTL(text string) time.Duration {
	seconds, err := strconv.Atoi(text)
	if err != nil {
		return profile.DefaultCacheTTL
	}
	return time.Duration(min(seconds, math.MaxInt32)) * time.Second
}

// unescapeHeader returns the value of a percent-encoded header, or its raw value if that is not
// validly encoded.
func unescapeHeader(r *http.Request, name string) string {
	text, err := url.PathUnescape(r.Header.Get(name))
	if err != nil {
		return r.Header.Get(name)
	}
	return text
}

// newLRU returns a cache that evicts the least recently used key. It is not safe for concurrent
// use.
func newLRU[K comparable, V any](size int) *simplelru.LRU[K, V] {
	lru, err := simplelru.NewLRU[K, V](size, nil)
	if err != nil {
		panic(err) // the size is a positive constant
	}
	return lru
}
