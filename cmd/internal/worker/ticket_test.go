package worker

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"hearsay/node/server/api"
)

// A call of list() that bypasses the hook has neither a ticket nor any other parameter.
func TestListWithoutAQuery(t *testing.T) {
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
	r.Header.Set(api.HeaderNamespace, "notes")
	call, _, err := newTickets("ticket:").redeem(r)
	if err != nil || call.Op != List {
		t.Fatalf("redeem() = %+v, %v, want a listing", call, err)
	}
}
