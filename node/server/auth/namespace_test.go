package auth

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"go.uber.org/zap"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/store"
)

// unreadable is a snapshot whose reads fail.
type unreadable struct{ store.Snapshot }

func (unreadable) Get(store.Key) (*store.Entry, error) { return nil, errors.New("read from the store") }

func TestRefusalDoesNotLookUpTheNamespace(t *testing.T) {
	token := &Token{Namespaces: []string{"notes", strings.Repeat("1", 32)}}
	ctx := context.WithValue(t.Context(), callerKey{}, caller{guard: &Guard{sampled: zap.NewNop()}, token: token})
	r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
	v := &kv.View{ReadView: &node.ReadView{Entries: unreadable{}}, Index: &kv.Index{}}
	for _, ref := range []string{"other", strings.Repeat("2", 32)} {
		_, resolved := Resolve(r, v, ref)
		for _, err := range []error{resolved, CheckNamespace(r, v, ref)} {
			if e, ok := errors.AsType[*kv.Error](err); !ok || e.Status != http.StatusForbidden {
				t.Errorf("the namespace %s gets %v, want a refusal", ref, err)
			}
		}
	}
}
