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
	ns, err := c.Account().CreateNamespace(t.Context(), "notes")
	if err != nil {
		t.Fatal(err)
	}
	for name, kv := range map[string]keyAPI{"binding": c, "REST": c.Account()} {
		t.Run(name, func(t *testing.T) {
			t.Run("a key is written, listed and deleted", func(t *testing.T) { testLifeOfAKey(t, kv, ns.ID) })
			t.Run("a missing namespace is not a missing key", func(t *testing.T) {
				_, err := kv.Get(t.Context(), "other", "k")
				if !errors.Is(err, client.ErrNoNamespace) || errors.Is(err, client.ErrNotFound) {
					t.Errorf("Get = %v, want only ErrNoNamespace", err)
				}
			})
			t.Run("an empty key is refused", func(t *testing.T) {
				if e, err := kv.Get(t.Context(), ns.ID, ""); err == nil {
					t.Errorf("Get = %q, want an error", e.Value)
				}
			})
		})
	}
}

func testLifeOfAKey(t *testing.T, kv keyAPI, ns string) {
	// These have the characters that URLs, text encodings and JSON escape.
	const key, value, metadata = "a/b +ü?#%", "\x00\xff", `{"a":"<b>"}`
	ctx := t.Context()
	put, err := kv.Put(ctx, ns, key, []byte(value), client.Metadata([]byte(metadata)), client.TTL(time.Hour))
	if err != nil || put.Version == "" {
		t.Fatalf("Put = %+v, %v; want a version", put, err)
	}

	e, err := kv.Get(ctx, ns, key)
	if err != nil {
		t.Fatalf("Get: %v", err)
	}
	type content struct{ value, metadata, version string }
	got := content{string(e.Value), string(e.Metadata), e.Version}
	if want := (content{value, metadata, put.Version}); got != want {
		t.Errorf("Get = %q, want %q", got, want)
	}

	keys, next, err := kv.List(ctx, ns, "a/", "")
	if err != nil || len(keys) != 1 {
		t.Fatalf("List = %+v, %v; want one key", keys, err)
	}
	if next != "" {
		t.Errorf("List returns the cursor %q after the last page", next)
	}
	if keys[0].Name != key {
		t.Errorf("List has the key %q, want %q", keys[0].Name, key)
	}
	if keys[0].Expiration == 0 {
		t.Error("List omits the expiration")
	}
	if keys[0].Metadata == nil {
		t.Error("List omits the metadata")
	}

	if _, err := kv.Delete(ctx, ns, key); err != nil {
		t.Errorf("Delete: %v", err)
	}
	e, err = kv.Get(ctx, ns, key)
	if !errors.Is(err, client.ErrNotFound) {
		t.Errorf("Get of a deleted key: %v, want ErrNotFound", err)
	}
	if e.Node == "" {
		t.Error("Get of a deleted key does not name the node")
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
		url := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			api.WriteJSON(w, status, api.ErrorEnvelope(10001, "put: 'the reason'"))
		})
		_, err := client.New(url).Put(t.Context(), "n", "k", nil)
		if want := "the reason (code 10001)"; err == nil || err.Error() != want {
			t.Errorf("status %d: the error is %v, want %q", status, err, want)
		}
		for other, sentinel := range sentinels {
			if got, want := errors.Is(err, sentinel), other == status; got != want {
				t.Errorf("status %d: errors.Is(%v, %v) = %t, want %t", status, err, sentinel, got, want)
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

// wantNoResponse checks that err, the result of a write, is a NoResponseError, and that both its
// field Sent and its text say whether the write may take effect.
func wantNoResponse(t *testing.T, err error, sent bool) {
	t.Helper()
	e, ok := errors.AsType[*client.NoResponseError](err)
	if !ok {
		t.Fatalf("the error is %v, want a NoResponseError", err)
	}
	if e.Sent != sent {
		t.Errorf("%v: Sent = %t, want %t", err, e.Sent, sent)
	}
	if warns := strings.Contains(err.Error(), "may still take effect"); warns != sent {
		t.Errorf("%v: warns that the write may take effect: %t, want %t", err, warns, sent)
	}
}

func TestNoResponseSaysWhetherAWriteMayApply(t *testing.T) {
	dies := serve(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	for url, sent := range map[string]bool{dies: true, "http://127.0.0.1:0": false} {
		_, err := client.New(url).Put(t.Context(), "n", "k", nil)
		wantNoResponse(t, err, sent)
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
		t.Run(name, func(t *testing.T) {
			_, err := tt.client.Put(tt.ctx, "notes", "k", nil)
			wantNoResponse(t, err, false)
			if strings.Contains(err.Error(), "sword") {
				t.Errorf("the error quotes the token: %v", err)
			}
		})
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
