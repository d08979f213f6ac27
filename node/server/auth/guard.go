package auth

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/node/server/reload"
)

// A Guard authenticates the requests of a node's ports against a token file. It is safe for
// concurrent use.
type Guard struct {
	path    string
	tokens  *reload.Value[map[hash]*Token]
	log     *zap.Logger
	sampled *zap.Logger // for the lines that a client without permission can cause
}

// maxLoggedRefusals is the number of refused requests of each kind that are logged per minute.
const maxLoggedRefusals = 10

// Open returns a Guard for the token file at path, or an error if the file is missing or invalid.
func Open(path string, log *zap.Logger) (*Guard, error) {
	tokens, err := reload.Open(func(contents [][]byte) (map[hash]*Token, error) {
		f, err := Parse(contents[0])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		return f.index()
	}, path)
	if err != nil {
		return nil, fmt.Errorf("token file: %w", err)
	}
	sampled := log.WithOptions(zap.WrapCore(func(c zapcore.Core) zapcore.Core {
		return zapcore.NewSamplerWithOptions(c, time.Minute, maxLoggedRefusals, 0)
	}))
	return &Guard{path: path, tokens: tokens, log: log, sampled: sampled}, nil
}

// Watch applies changes of the token file until ctx is done. While the file is missing or invalid,
// the previous tokens stay in force. Watch calls revoked with the name of each token that has been
// removed, or has a new secret or name.
func (g *Guard) Watch(ctx context.Context, revoked func(name string)) {
	previous := g.tokens.Get()
	g.tokens.Watch(ctx, func(err error) {
		if err != nil {
			g.log.Error("cannot reload the token file; the previous tokens stay in force, including any that were meant to be revoked",
				zap.Error(err))
			return
		}
		current := g.tokens.Get()
		for secret, token := range previous {
			if current[secret] == nil || current[secret].Name != token.Name {
				revoked(token.Name)
			}
		}
		previous = current
		g.log.Info("token file reloaded", zap.String("file", g.path), zap.Int("tokens", len(current)))
	})
}

// Failing reports whether the token file is unusable at present.
func (g *Guard) Failing() bool { return g.tokens.Failing() }

// Names returns the names of all tokens, in no particular order.
func (g *Guard) Names() (names []string) {
	for _, token := range g.tokens.Get() {
		names = append(names, token.Name)
	}
	return names
}

// A Port describes how the clients of one port authenticate.
type Port struct {
	// Browsers also accepts the secret as the password of HTTP Basic authentication, for which a
	// browser prompts its user.
	Browsers bool
	// Probes lists the paths that anybody may GET. Without the scope Metrics, the response has only
	// a status code.
	Probes []string
}

// prober is the token with which a probe runs for a client that may see only its status code.
var prober = &Token{Name: "probe", Scopes: []Scope{Metrics}}

// Protect returns a handler that passes only requests with a valid token to next. It responds to
// all others with the same 401, without reading their bodies.
func (g *Guard) Protect(port Port, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if TokenOf(r) != nil { // the admin port has authenticated a request for the client APIs
			next.ServeHTTP(w, r)
			return
		}
		secret := secretOf(r, port.Browsers)
		token := g.lookup(secret)
		switch {
		case port.IsProbe(r) && (token == nil || !token.Has(Metrics)):
			api.HangUp(w, r)
			w = &statusOnly{w: w, header: make(http.Header)}
			token = prober
		case token == nil:
			if secret != "" {
				g.sampled.Warn("request with an unknown token", describe(r)...)
			}
			port.challenge(w, r)
			return
		}
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), callerKey{}, caller{guard: g, token: token})))
	})
}

// Name returns the name of the token of r, or "" if r has no valid token or g is nil. Unlike
// TokenOf, it also works outside Protect.
func (g *Guard) Name(r *http.Request) string {
	if g != nil {
		if token := g.lookup(secretOf(r, true)); token != nil {
			return token.Name
		}
	}
	return ""
}

// lookup returns the token that has this secret, or nil.
func (g *Guard) lookup(secret string) *Token {
	if secret == "" { // a script may have hashed an unset variable into the file
		return nil
	}
	return g.tokens.Get()[hashOf(secret)]
}

// secretOf returns the secret that r presents, or "".
func secretOf(r *http.Request, browsers bool) string {
	scheme, secret, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if strings.EqualFold(scheme, "Bearer") {
		return strings.TrimSpace(secret)
	}
	// A browser also attaches the password to requests that other sites cause, for example with an
	// <img> that tells whether a key exists. Those sites may only link to the start page.
	fromOtherOrigin := strings.HasSuffix(r.Header.Get("Sec-Fetch-Site"), "-site") // same-site or cross-site
	if !browsers || (fromOtherOrigin && r.URL.Path != "/") {
		return ""
	}
	_, password, _ := r.BasicAuth()
	return password
}

// IsProbe reports whether r asks for one of p.Probes.
func (p Port) IsProbe(r *http.Request) bool {
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	return isRead && slices.Contains(p.Probes, r.URL.Path) && r.ContentLength == 0
}

// authenticationError is Cloudflare's message for kv.CodeAuthentication.
const authenticationError = "Authentication error"

// challenge responds to a request without a valid token.
func (p Port) challenge(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("WWW-Authenticate", "Bearer")
	if p.Browsers {
		w.Header().Add("WWW-Authenticate", `Basic realm="Use a token as the password"`)
	}
	api.HangUp(w, r)
	refuse(w, http.StatusUnauthorized, authenticationError)
}

func refuse(w http.ResponseWriter, status int, message string) {
	api.WriteJSON(w, status, api.ErrorEnvelope(kv.CodeAuthentication, message))
}

// statusOnly passes on the status code of a response, and drops its header and its body.
type statusOnly struct {
	w      http.ResponseWriter
	header http.Header
}

func (s *statusOnly) Header() http.Header         { return s.header }
func (s *statusOnly) WriteHeader(status int)      { s.w.WriteHeader(status) }
func (s *statusOnly) Write(p []byte) (int, error) { return len(p), nil }

// A caller is what Protect has learned about a request.
type caller struct {
	guard *Guard
	token *Token
}

type callerKey struct{}

func callerOf(r *http.Request) caller {
	c, _ := r.Context().Value(callerKey{}).(caller)
	return c
}

// TokenOf returns the token of a request that has passed Guard.Protect, or nil if the node has no
// Guard.
func TokenOf(r *http.Request) *Token { return callerOf(r).token }

// These limit how much an unauthenticated client can write to the log with one request, in bytes.
const (
	maxLoggedMethod = 16
	maxLoggedPath   = 256
)

// describe returns the log fields that identify r.
func describe(r *http.Request) []zap.Field {
	path := r.URL.EscapedPath()
	return []zap.Field{
		zap.String("method", r.Method[:min(len(r.Method), maxLoggedMethod)]),
		zap.String("path", path[:min(len(path), maxLoggedPath)]),
		zap.String("remote", r.RemoteAddr),
	}
}
