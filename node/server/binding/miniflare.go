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
	mfHeader = "Mf-Header-" // in the form of net/http
)

// unwrap returns the runtime's request, and the id or title of its namespace. If there is
// none, it returns r and an error.
//
// Miniflare's proxy client wraps that request: its path, query and headers are in headers of r.
// The client first tries a websocket, and does without after a 404.
func unwrap(r *http.Request) (inner *http.Request, ref string, err error) {
	ref = r.Header.Get(api.HeaderNamespace)
	title, wrapped := strings.CutPrefix(r.URL.EscapedPath(), "/mf/")
	if ref != "" || !wrapped {
		return r, ref, nil
	}
	if strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
		return r, "", statusError(404, kv.CodeInvalid)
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
