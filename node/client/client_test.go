package client_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/server/binding"
	"hearsay/node/server/rest"
)

func serve(t *testing.T, h http.HandlerFunc) string {
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return s.URL
}

func newNode(t *testing.T) *client.Client {
	b := apitest.New(t)
	return client.New(serve(t, api.ClientPort(rest.New(b, api.Options{}), binding.New(b, api.Options{})).ServeHTTP))
}

// keyAPI is what Client and Account have in common.
type keyAPI interface {
	Get(ctx context.Context, ns, key string) (client.Entry, error)
	Put(ctx context.Context, ns, key string, value []byte, opts ...client.WriteOption) (client.Info, error)
	Delete(ctx context.Context, ns, key string, opts ...client.WriteOption) (client.Info, error)
	List(ctx context.Context, ns, prefix, cursor string) ([]client.Key, string, error)
}

func TestKeys(t *testing.T) {
	c := newNode(t)
	ctx := t.Context()
	ns, err := c.Account().CreateNamespace(ctx, "notes")
	if err != nil {
		t.Fatal(err)
	}
	const key, value, metadata = "a/b +ü?#%", "\x00\xff", `{"a":"<b>"}`
	for name, kv := range map[string]keyAPI{"binding": c, "REST": c.Account()} {
		put, err := kv.Put(ctx, ns.ID, key, []byte(value), client.Metadata([]byte(metadata)), client.TTL(time.Hour))
		if err != nil || put.Version == "" {
			t.Fatalf("%s: Put = %+v, %v; want a version", name, put, err)
		}
		e, err := kv.Get(ctx, ns.ID, key)
		if err != nil || string(e.Value) != value || string(e.Metadata) != metadata || e.Version != put.Version {
			t.Errorf("%s: Get = %+v, %v; want what was put", name, e, err)
		}
		keys, next, err := kv.List(ctx, ns.ID, "a/", "")
		if err != nil || next != "" || len(keys) != 1 || keys[0].Name != key || keys[0].Expiration == 0 || keys[0].Metadata == nil {
			t.Errorf("%s: List = %+v, %q, %v; want the key with its expiration and metadata", name, keys, next, err)
		}
		if _, err := kv.Delete(ctx, ns.ID, key); err != nil {
			t.Errorf("%s: Delete: %v", name, err)
		}
		if e, err := kv.Get(ctx, ns.ID, key); !errors.Is(err, client.ErrNotFound) || e.Node == "" {
			t.Errorf("%s: Get of a deleted key = %+v, %v; want ErrNotFound and the node's name", name, e, err)
		}
		if _, err := kv.Get(ctx, "other", key); !errors.Is(err, client.ErrNoNamespace) || errors.Is(err, client.ErrNotFound) {
			t.Errorf("%s: Get in a missing namespace: %v, want only ErrNoNamespace", name, err)
		}
		if e, err := kv.Get(ctx, ns.ID, ""); err == nil {
			t.Errorf("%s: Get of an empty key = %q, want an error", name, e.Value)
		}
	}
}

func TestStatusesMatchSentinels(t *testing.T) {
	sentinels := map[int]error{
		http.StatusPreconditionFailed: client.ErrBookmarkLost,
		http.StatusTooManyRequests:    client.ErrRateLimited,
		http.StatusServiceUnavailable: client.ErrUnavailable,
		http.StatusGatewayTimeout:     client.ErrUnconfirmed,
	}
	for status := range sentinels {
		_, err := client.New(serve(t, func(w http.ResponseWriter, _ *http.Request) {
			api.WriteJSON(w, status, api.ErrorEnvelope(10001, "put: 'the reason'"))
		})).Put(t.Context(), "n", "k", nil)
		for other, sentinel := range sentinels {
			if errors.Is(err, sentinel) != (other == status) || err.Error() != "the reason (code 10001)" {
				t.Errorf("status %d: errors.Is(%v, %v) = %t", status, err, sentinel, other != status)
			}
		}
	}
}

// Any web server can respond with status 200, so that alone confirms nothing.
func TestOtherServersConfirmNothing(t *testing.T) {
	url := serve(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "{}") })
	ctx := t.Context()
	c := client.New(url)
	admin := client.NewAdmin(url)
	errorOf := func(_ any, err error) error { return err }
	for name, err := range map[string]error{
		"Get":         errorOf(c.Get(ctx, "n", "k")),
		"Put":         errorOf(c.Put(ctx, "n", "k", nil)),
		"Account.Get": errorOf(c.Account().Get(ctx, "n", "k")),
		"Account.Put": errorOf(c.Account().Put(ctx, "n", "k", nil)),
		"Ready":       errorOf(admin.Ready(ctx)),
		"Status":      errorOf(admin.Status(ctx)),
		"Init":        errorOf(admin.Init(ctx)),
		"Forget":      errorOf(admin.Forget(ctx, client.ForgetRequest{})),
		"Drain":       errorOf(admin.Drain(ctx, time.Minute)),
		"CancelDrain": admin.CancelDrain(ctx, time.Minute),
	} {
		if !errors.Is(err, client.ErrWrongEndpoint) {
			t.Errorf("%s: %v, want ErrWrongEndpoint", name, err)
		}
	}
}

func TestNoResponseSaysWhetherAWriteMayApply(t *testing.T) {
	dies := serve(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	for url, sent := range map[string]bool{dies: true, "http://127.0.0.1:0": false} {
		_, err := client.New(url).Put(t.Context(), "n", "k", nil)
		e, ok := errors.AsType[*client.NoResponseError](err)
		if !ok || e.Sent != sent || strings.Contains(err.Error(), "may still take effect") != sent {
			t.Errorf("Put at %s: %v, want a NoResponseError with Sent = %t", url, err, sent)
		}
	}
}

func TestEmptyBulkWrites(t *testing.T) {
	account := newNode(t).Account()
	ns, err := account.CreateNamespace(t.Context(), "notes")
	_, put := account.PutBulk(t.Context(), ns.ID, nil)
	_, del := account.DeleteBulk(t.Context(), ns.ID, nil)
	if err := errors.Join(err, put, del); err != nil {
		t.Error(err)
	}
}

// A write that never had a connection cannot take effect.
func TestUnsentWrite(t *testing.T) {
	url := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("a request has arrived") })
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	for name, tt := range map[string]struct {
		ctx    context.Context
		client client.Client
	}{
		"canceled":         {canceled, client.Client{URL: url}},
		"failed handshake": {t.Context(), client.Client{URL: strings.Replace(url, "http", "https", 1)}},
		"unknown scheme":   {t.Context(), client.Client{URL: "ftp://node"}},
		"invalid header":   {t.Context(), client.Client{URL: url, Token: "sword\nfish"}},
	} {
		_, err := tt.client.Put(tt.ctx, "notes", "k", nil)
		e, ok := errors.AsType[*client.NoResponseError](err)
		if !ok || e.Sent || strings.Contains(err.Error(), "may still") || strings.Contains(err.Error(), "sword") {
			t.Errorf("%s: Put = %v, want an error for a request that was not sent, without the token", name, err)
		}
	}
}

func TestTokenDoesNotFollowARedirect(t *testing.T) {
	elsewhere := serve(t, func(http.ResponseWriter, *http.Request) { t.Error("the client has followed a redirect") })
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "Bearer secret" {
			t.Errorf("Authorization is %q, want the token", got)
		}
		http.Redirect(w, r, elsewhere, http.StatusTemporaryRedirect)
	})
	_, get := (&client.Client{URL: url, Token: "secret"}).Get(t.Context(), "notes", "k")
	_, status := (&client.Admin{URL: url, Token: "secret"}).Status(t.Context())
	if !errors.Is(get, client.ErrWrongEndpoint) || !errors.Is(status, client.ErrWrongEndpoint) {
		t.Errorf("Get = %v and Status = %v, want ErrWrongEndpoint", get, status)
	}
}
