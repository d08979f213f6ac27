package server

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"hearsay/node/kv"
	"hearsay/node/server/api"
)

// requireAllowedHost rejects requests whose Host header is not allowed. This
// prevents DNS rebinding, in which an attacker points a web page's domain at
// this node in order to read and write its data.
func (c Config) requireAllowedHost(handler http.Handler, refuse func(w http.ResponseWriter, r *http.Request, reason string)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := hostname(r.Host)
		if !c.isAllowedHost(name) {
			refuse(w, r, fmt.Sprintf("This node does not accept requests for the host name %s. Use its IP address, or start it with --allow-host %s.", name, name))
			return
		}
		handler.ServeHTTP(w, r)
	})
}

// localNames matches host names that cannot exist in the public DNS. Containers
// use such names, and workerd sends every request to "fake-host".
var localNames = regexp.MustCompile(`^[^.]*$|\.(localhost|local|internal)$`)

func (c Config) isAllowedHost(name string) bool {
	if _, err := netip.ParseAddr(name); err == nil || localNames.MatchString(name) {
		return true
	}
	for _, address := range []string{c.API, c.Admin, c.Monitor, c.Transport.Bind, c.Transport.Advertise} {
		if own, _, err := net.SplitHostPort(address); err == nil && hostname(own) == name {
			return true
		}
	}
	return slices.ContainsFunc(c.AllowHosts, func(own string) bool { return hostname(own) == name })
}

func hostname(host string) string {
	name := (&url.URL{Host: host}).Hostname()
	return strings.ToLower(strings.TrimSuffix(name, "."))
}

// rejectClient responds with 403. It puts the reason in the status line too,
// because a Worker sees nothing else.
func rejectClient(w http.ResponseWriter, r *http.Request, reason string) {
	api.WriteError(w, api.PrepareError(w, r, nil, &kv.Error{Status: http.StatusForbidden, Code: kv.CodeInvalid, Reason: reason}))
}

func rejectOperator(w http.ResponseWriter, _ *http.Request, reason string) {
	api.WriteJSON(w, http.StatusForbidden, map[string]string{"error": reason})
}

// rejectOtherSites rejects cross-origin requests that modify data, because any
// web page can make a browser send requests to a private port.
func rejectOtherSites(handler http.Handler) http.Handler {
	guard := http.NewCrossOriginProtection()
	guard.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "Requests from web pages of other sites may not change data.", http.StatusForbidden)
	}))
	return guard.Handler(handler)
}
