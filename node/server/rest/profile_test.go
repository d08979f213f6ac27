package rest_test

import (
	"net/http/httptest"
	"strings"
	"testing"

	"hearsay/node/kv/profile"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/node/server/rest"
)

func TestQuotaHasTheWordingOfTheRESTAPI(t *testing.T) {
	b := apitest.NewWithProfile(t, profile.Config{Default: profile.WorkersKV, Quota: profile.Quota{profile.Writes: 1}})
	srv := httptest.NewServer(rest.New(b, api.Options{}))
	t.Cleanup(srv.Close)
	c := testClient{t: t, backend: b, url: srv.URL}
	values := c.create("demo") + "/values/"
	if got := c.do("PUT", values+"a", "v"); got.code != 200 {
		t.Fatalf("the first write got %d %s", got.code, got.body)
	}
	const want = `{"code":10048,"message":"put: 'your account has reached the free usage limit for this operation for today'"}`
	if got := c.do("PUT", values+"b", "v"); got.code != 429 || !strings.Contains(got.body, want) {
		t.Errorf("the second write got %d %s, want 429 and %s", got.code, got.body, want)
	}
}
