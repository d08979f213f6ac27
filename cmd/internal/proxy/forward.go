package proxy

import (
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"time"

	"hearsay/node/server/guard"
)

// headerWait bounds the time in which a client must send the headers of a request. It is long,
// because a busy test may block its event loop after it has connected.
const headerWait = time.Minute

// Listen serves h on a port of the loopback interface, or on a free one if port is 0. The caller
// closes the server.
func Listen(port int, policy guard.Policy, h http.Handler) (s *http.Server, addr string, err error) {
	ln, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return nil, "", err
	}
	s = policy.Server(h)
	s.ReadHeaderTimeout = headerWait
	go func() { _ = s.Serve(ln) }() // it fails only after Close
	return s, ln.Addr().String(), nil
}

// Forward sends r to the server at target, and streams the response to w. If via returns an error,
// Forward returns it, and the caller must respond.
//
// The server gets the request as the client sent it, including its Host and Authorization headers
// and any part of its URL that net/http considers malformed. Only the hop-by-hop headers are
// removed.
func Forward(w http.ResponseWriter, r *http.Request, target *url.URL, via http.RoundTripper) (err error) {
	proxy := httputil.ReverseProxy{
		Transport:      via,
		ErrorLog:       log.New(io.Discard, "", 0), // it would log every client that disconnects
		ErrorHandler:   func(_ http.ResponseWriter, _ *http.Request, failure error) { err = failure },
		ModifyResponse: guard.Relay(w),
		Rewrite: func(pr *httputil.ProxyRequest) {
			*pr.Out.URL = *pr.In.URL
			pr.Out.URL.Scheme = target.Scheme
			pr.Out.URL.Host = target.Host
			for _, name := range []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"} {
				pr.Out.Header[name] = pr.In.Header[name] // restore these headers, which ReverseProxy removes
			}
		},
	}
	w.Header()["Content-Type"] = nil                     // keep net/http from guessing a content type
	_ = http.NewResponseController(w).EnableFullDuplex() // a server may respond while it is still reading the body
	proxy.ServeHTTP(w, r)
	if r.ContentLength != 0 && err == nil { // in full duplex, an unread body breaks the connection
		_ = http.NewResponseController(w).Flush()
		_, _ = io.Copy(io.Discard, r.Body)
	}
	return err
}
