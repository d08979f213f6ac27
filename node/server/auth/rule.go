package auth

import (
	"fmt"
	"net/http"

	"go.uber.org/zap"

	"hearsay/node/kv"
)

// A Rule says which tokens may use a route. The zero Rule allows none.
type Rule int

// The rules of routes. Uses of the last two are logged with the token's name.
const (
	// NeedToken allows every valid token.
	NeedToken Rule = iota + 1
	// NeedMetrics requires the scope Metrics.
	NeedMetrics
	// NeedReadOrWrite requires Read or Write. It is for finding a namespace, which clients do
	// before they use it.
	NeedReadOrWrite
	// NeedRead requires Read.
	NeedRead
	// NeedReadAll requires Read without a limit to namespaces.
	NeedReadAll
	// NeedWrite requires Write.
	NeedWrite
	// NeedWriteAll requires Write without a limit to namespaces.
	NeedWriteAll
	// NeedAdmin requires Admin.
	NeedAdmin
)

// Allows reports whether t satisfies rule.
func (rule Rule) Allows(t *Token) bool {
	ok, _ := rule.check(t)
	return ok
}

// check reports whether t satisfies rule, and describes what rule needs.
func (rule Rule) check(t *Token) (ok bool, needs string) {
	switch rule {
	case NeedToken:
		return true, "a token"
	case NeedMetrics:
		return t.Has(Metrics), "the scope metrics"
	case NeedReadOrWrite:
		return t.Has(Read) || t.Has(Write), "the scope read or write"
	case NeedRead:
		return t.Has(Read), "the scope read"
	case NeedReadAll:
		return t.Has(Read) && !t.Limited(), "the scope read for all namespaces"
	case NeedWrite:
		return t.Has(Write), "the scope write"
	case NeedWriteAll:
		return t.Has(Write) && !t.Limited(), "the scope write for all namespaces"
	case NeedAdmin:
		return t.Has(Admin), "the scope admin"
	}
	return false, "a rule, which this route lacks"
}

// Authorize returns a *kv.Error unless the token of r satisfies rule. It logs an admin action
// before the action begins, so that the line is written even if the action stops the node.
func Authorize(r *http.Request, rule Rule) error {
	c := callerOf(r)
	ok, needs := rule.check(c.token)
	switch {
	case !ok:
		return c.forbid(r, "this request needs "+needs)
	case c.token != nil && (rule == NeedAdmin || rule == NeedWriteAll):
		if len(r.URL.EscapedPath()) > maxLoggedPath || len(r.URL.RawQuery) > maxLoggedPath { // padding would hide the action
			return c.forbid(r, fmt.Sprintf("the path and the query of an admin action may have at most %d bytes each", maxLoggedPath))
		}
		query := zap.String("query", r.URL.RawQuery)
		c.guard.log.Info("admin action", append(describe(r), zap.String("token", c.token.Name), query)...)
	}
	return nil
}

// ForbidNamespace returns the *kv.Error for a request whose token does not cover a namespace. Use
// it whether or not the namespace exists, so that the client cannot tell.
func ForbidNamespace(r *http.Request) error {
	return callerOf(r).forbid(r, "it is limited to other namespaces")
}

func (c caller) forbid(r *http.Request, why string) error {
	if c.token != nil {
		c.guard.sampled.Warn("request forbidden", append(describe(r), zap.String("token", c.token.Name), zap.String("why", why))...)
		why = fmt.Sprintf("the token %s is not allowed, because %s", c.token.Name, why)
	}
	return &kv.Error{Status: http.StatusForbidden, Code: kv.CodeAuthentication, Reason: authenticationError + ": " + why}
}

// A Mux is an http.ServeMux in which every route has a Rule. The zero value is ready to use.
type Mux struct {
	mux    http.ServeMux
	routes []string
}

// Handle registers handler for the requests that match pattern and whose token satisfies rule.
func (m *Mux) Handle(pattern string, rule Rule, handler http.Handler) {
	m.routes = append(m.routes, pattern)
	m.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		if err := Authorize(r, rule); err != nil {
			refuse(w, http.StatusForbidden, err.Error())
			return
		}
		handler.ServeHTTP(w, r)
	})
}

// HandleFunc is like Handle, for a function.
func (m *Mux) HandleFunc(pattern string, rule Rule, handler http.HandlerFunc) {
	m.Handle(pattern, rule, handler)
}

// Routes returns the registered patterns.
func (m *Mux) Routes() []string { return m.routes }

func (m *Mux) ServeHTTP(w http.ResponseWriter, r *http.Request) { m.mux.ServeHTTP(w, r) }
