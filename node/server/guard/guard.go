// Package guard protects HTTP ports from web pages. Any page that a user opens can make the browser
// send requests to a private port, so every port of hearsay does the following:
//
//   - It refuses unknown host names. This prevents DNS rebinding, in which an attacker points the
//     domain of a page at the port, so that the browser treats both as one origin.
//   - It refuses requests from pages of other origins, except for links to the start page.
//   - It tells the browser not to run a response as a script or to load it into another page.
//
// Proxies relax these rules, as [Kind] describes.
//
// The guard does not stop programs other than browsers, which can send any header.
package guard

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/node/kv"
	"hearsay/node/server/api"
)

// A Kind says whom a port serves.
type Kind int

const (
	// Direct is a port on which hearsay itself responds. All rules apply.
	Direct Kind = iota
	// Proxy is a loopback port for a user's tests, which may send a Host or Origin of their own. It
	// refuses only what a browser would send: an unknown host name together with the number of this
	// port, or a Sec-Fetch-Site that names another origin.
	Proxy
	// Application is a Proxy in front of a user's application. It checks only the host name and
	// adds no headers, because the application has its own rules for origins and content types.
	Application
)

// A Policy says which requests a port accepts. The zero value accepts IP addresses and names that
// cannot exist in the public DNS.
type Policy struct {
	Kind Kind
	// Hosts lists additional host names. A port number after a name is ignored.
	Hosts []string
	// Authenticate, if not nil, wraps a handler so that it requires a secret. It replaces the check
	// of the host name, because a page that uses DNS rebinding has no secret. It runs first, so
	// that all unauthenticated clients get the same response.
	Authenticate func(http.Handler) http.Handler
}

// The limits of Policy.Server. Bodies have no deadline, because proxies carry streams.
const (
	headerTimeout = 10 * time.Second
	idleTimeout   = 2 * time.Minute
	maxHeader     = 256 << 10 // bytes; more than a Worker accepts
)

// Server returns a server for the protected handler, with limits on the size of a header and on the
// time to send it.
func (p Policy) Server(handler http.Handler) *http.Server {
	return &http.Server{
		Handler:           p.Protect(handler),
		ReadHeaderTimeout: headerTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeader,

		DisableGeneralOptionsHandler: true, // "OPTIONS *" would bypass the handler
	}
}

// Protect returns a handler that passes only acceptable requests to next. It does not allocate for
// such a request, unless the host name has capital letters.
func (p Policy) Protect(next http.Handler) http.Handler {
	admit := p.Authenticate
	if admit == nil {
		admit = p.checkHost
	}
	if p.Kind == Application {
		return admit(next)
	}
	next = admit(p.checkOrigin(next))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		forbidEmbedding(w.Header())
		next.ServeHTTP(w, r)
	})
}

// Relay returns the ModifyResponse function for a reverse proxy that responds to w. It lets the
// upstream server's headers replace those of the guard, because a browser ignores a
// Cross-Origin-Resource-Policy that appears twice.
func Relay(w http.ResponseWriter) func(*http.Response) error {
	return func(upstream *http.Response) error {
		for name := range upstream.Header {
			delete(w.Header(), name)
		}
		return nil
	}
}

// All responses share these header values.
var (
	nosniff    = []string{"nosniff"}
	sameOrigin = []string{"same-origin"}
)

// forbidEmbedding covers the reads that checkOrigin cannot recognize: over plain HTTP, a browser
// says where a GET comes from only if it goes to the same machine.
func forbidEmbedding(h http.Header) {
	h["X-Content-Type-Options"] = nosniff
	h["Cross-Origin-Resource-Policy"] = sameOrigin
}

// checkOrigin is stricter than http.CrossOriginProtection, which allows every GET. The status of a
// GET would tell a page whether a key exists.
func (p Policy) checkOrigin(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if p.fromOtherOrigin(r) && !isLinkToStartPage(r) {
			http.Error(w, "Web pages of other sites may not use this port. If you followed a link, enter its address yourself.",
				http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (p Policy) fromOtherOrigin(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site != "same-origin" && site != "none"
	}
	origin := r.Header.Get("Origin")
	_, host, _ := strings.Cut(origin, "://")
	return p.Kind == Direct && origin != "" && host != r.Host
}

func isLinkToStartPage(r *http.Request) bool {
	isStartPage := r.URL.Path == "/" || r.URL.Path == "/index.html"
	return r.Method == http.MethodGet && isStartPage && r.Header.Get("Origin") == ""
}

func (p Policy) checkHost(next http.Handler) http.Handler {
	var allowed []string
	for _, host := range p.Hosts {
		allowed = append(allowed, hostname(host))
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := hostname(r.Host)
		unknown := isPublicName(name) && !slices.Contains(allowed, name)
		if unknown && (p.Kind == Direct || namesOwnPort(r)) {
			p.refuseHost(w, r, name)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// namesOwnPort reports whether the Host of r has the number of the port at which r arrived. A page
// cannot make a browser send any other number.
func namesOwnPort(r *http.Request) bool {
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	port, err := strconv.Atoi(cmp.Or((&url.URL{Host: r.Host}).Port(), "80"))
	return !ok || err != nil || port == local.Port
}

func hostname(host string) string {
	name := (&url.URL{Host: host}).Hostname()
	return strings.ToLower(strings.TrimSuffix(name, "."))
}

// privateDomains are not in the public DNS. Kubernetes has "kv.default" and "kv.team.svc".
var privateDomains = []string{"localhost", "local", "internal", "svc", "default"}

// isPublicName reports whether an attacker could own name. That excludes names without a dot, such
// as IPv6 addresses and workerd's "fake-host", and IPv4 addresses, which end in a number.
func isPublicName(name string) bool {
	_, domain, hasDot := strings.CutLast(name, ".")
	isNumber := domain != "" && strings.Trim(domain, "0123456789") == ""
	return hasDot && !isNumber && !slices.Contains(privateDomains, domain)
}

// maxName is the length of the longest name in the DNS.
const maxName = 253

// refuseHost responds with 403. It puts the reason in the status line too, because a Worker sees
// nothing else.
func (p Policy) refuseHost(w http.ResponseWriter, r *http.Request, name string) {
	name = name[:min(len(name), maxName)]
	advice := "Use its IP address"
	if p.Kind != Proxy { // 'hearsay chaos run' chooses the URLs itself, and has no such flag
		advice += ", or start it with --allow-host " + name
	}
	reason := fmt.Sprintf("hearsay does not accept requests for the host name %s. %s.", name, advice)
	forbidEmbedding(w.Header())
	api.HangUp(w, r) // limits the time for which PrepareError drains the body
	refusal := &kv.Error{Status: http.StatusForbidden, Code: kv.CodeInvalid, Reason: reason}
	api.WriteError(w, api.PrepareError(w, r, nil, refusal))
}
