package rest

import (
	"net/http"
	"strings"
)

// Resource returns the namespace that r names, and what it names within that namespace, such as
// "keys", "bulk/get" or "values/{key}" with the key. All results are empty if r is not about the
// contents of a namespace. A proxy can use Resource to understand a request exactly as a node will.
func Resource(r *http.Request) (namespace, resource, key string) {
	rt, err := parseRoute(r.URL.EscapedPath())
	resource, ok := strings.CutPrefix(rt.pattern, namespacesPath+"/{id}/")
	if err != nil || !ok {
		return "", "", ""
	}
	return rt.namespace, resource, rt.key
}
