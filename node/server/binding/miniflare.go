package binding

import (
	"net/http"
	"net/url"
	"strings"

	"hearsay/node/kv"
	"hearsay/node/server/api"
)

const (
	mfURL    = "MF-URL"
	mfHeader = "Mf-Header-" // in the canonical form that net/http uses
)

// Unwrap returns the runtime's original request and the ID or title of its namespace. On error it
// returns r, so that the caller can still respond.
//
// Miniflare's proxy client wraps the original request by moving its URL and headers into headers of
// r. That client first tries to open a WebSocket, and falls back to plain HTTP after a 404.
func Unwrap(r *http.Request) (inner *http.Request, ref string, err error) {
	ref = api.NamespaceOf(r)
	title, wrapped := strings.CutPrefix(r.URL.EscapedPath(), "/mf/")
	if ref != "" || !wrapped {
		return r, ref, nil
	}
	if strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
		return r, "", statusError(http.StatusNotFound, kv.CodeInvalid)
	}
	text := r.Header.Get(mfURL)
	u, err := url.Parse(text)
	if err != nil || text == "" {
		return r, "", api.Invalid("The header MF-URL must hold the URL of the wrapped request")
	}
	inner = r.WithContext(r.Context())
	inner.URL = u
	inner.Header = make(http.Header)
	for name, values := range r.Header {
		if name, ok := strings.CutPrefix(name, mfHeader); ok {
			inner.Header[http.CanonicalHeaderKey(name)] = values
		}
	}
	ref, err = url.PathUnescape(title)
	return inner, ref, err
}
