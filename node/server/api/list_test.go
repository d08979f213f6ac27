package api_test

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/kv/profile"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/store"
)

const queueID = "0123456789abcdef0123456789abcdef"

// drainedQueue returns a front end whose namespace has the keys 09000 and 18000 among deleted ones.
func drainedQueue(t *testing.T, cfg profile.Config) *api.Frontend {
	b := apitest.NewWithProfile(t, cfg)
	var ws []node.Write
	for i := 1; i < 27_000; i++ {
		ws = append(ws, node.Write{Key: store.Key{Namespace: queueID, Name: fmt.Sprintf("%05d", i)}, Delete: i%9000 != 0})
	}
	if _, err := b.Write(t.Context(), ws); err != nil {
		t.Fatal(err)
	}
	b.Advance(2 * time.Minute) // until no profile hides the keys
	b.Step()
	return api.NewFrontend(b, api.Options{})
}

func listQueue(ctx context.Context, f *api.Frontend, cursor string) (kv.Page, error) {
	r := httptest.NewRequestWithContext(ctx, "GET", "/", nil)
	ns := func(*kv.View) (string, error) { return queueID, nil }
	return f.List(httptest.NewRecorder(), r, ns, url.Values{"cursor": {cursor}}, "limit")
}

// The client pages as Cloudflare's SDKs do, and has the quota for no more than its three requests.
func TestOnlyTheLastPageIsEmpty(t *testing.T) {
	for _, p := range []profile.Profile{profile.Fast, profile.WorkersKV, profile.Adversarial} {
		t.Run(p.String(), func(t *testing.T) {
			f := drainedQueue(t, profile.Config{Default: p, Quota: profile.Quota{profile.Lists: 3}})
			var found []string
			for cursor, more := "", true; more; {
				page, err := listQueue(t.Context(), f, cursor)
				if err != nil {
					t.Fatal(err)
				}
				for _, key := range page.Keys {
					found = append(found, key.Name)
				}
				cursor = page.Cursor
				more = len(page.Keys) > 0 && cursor != ""
			}
			if got, want := fmt.Sprint(found), "[09000 18000]"; got != want {
				t.Errorf("the client found %s, want %s", got, want)
			}
		})
	}
}

func TestListEndsWhenItsClientLeaves(t *testing.T) {
	f := drainedQueue(t, profile.Config{})
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if page, err := listQueue(ctx, f, ""); !errors.Is(err, context.Canceled) {
		t.Errorf("List = %v, %v; want %v", page, err, context.Canceled)
	}
}

// A stoppedBackend is a node that has stopped since a request got its view.
type stoppedBackend struct{ api.Backend }

func (stoppedBackend) Alive() error { return errors.New("crashed") }

func TestListEndsWhenItsNodeStops(t *testing.T) {
	f := drainedQueue(t, profile.Config{})
	f.Backend = stoppedBackend{f.Backend}
	if page, err := listQueue(t.Context(), f, ""); !errors.Is(err, node.ErrStopping) {
		t.Errorf("List = %v, %v; want %v", page, err, node.ErrStopping)
	}
}
