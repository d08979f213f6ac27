package worker

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"

	"hearsay/node/kv"
	"hearsay/node/server/api"
)

// Cloudflare reserves /cdn-cgi/, so these paths hide none of a Worker.
const (
	// SettlePath stands for waiting a minute: after its answer, all regions show all earlier writes.
	SettlePath    = "/cdn-cgi/hearsay/settle"
	scheduledPath = "/cdn-cgi/handler/scheduled"
)

// headerTest has the percent-encoded name of the test that sends a request.
const headerTest = "Hearsay-Test"

// A location is request.cf in a region.
type location struct {
	Colo      string `json:"colo"`
	City      string `json:"city"`
	Country   string `json:"country"`
	Continent string `json:"continent"`
	Timezone  string `json:"timezone"`
}

var locations = map[string]location{
	"us-east":         {"IAD", "Ashburn", "US", "NA", "America/New_York"},
	"eu-west":         {"DUB", "Dublin", "IE", "EU", "Europe/Dublin"},
	"ap-northeast":    {"NRT", "Tokyo", "JP", "AS", "Asia/Tokyo"},
	"sa-east":         {"GRU", "São Paulo", "BR", "SA", "America/Sao_Paulo"},
	"ap-south":        {"BOM", "Mumbai", "IN", "AS", "Asia/Kolkata"},
	"us-west":         {"PDX", "Portland", "US", "NA", "America/Los_Angeles"},
	"eu-central":      {"FRA", "Frankfurt", "DE", "EU", "Europe/Berlin"},
	"ap-southeast":    {"SYD", "Sydney", "AU", "OC", "Australia/Sydney"},
	"af-south":        {"CPT", "Cape Town", "ZA", "AF", "Africa/Johannesburg"},
	"ca-central":      {"YUL", "Montréal", "CA", "NA", "America/Toronto"},
	"me-south":        {"BAH", "Manama", "BH", "AS", "Asia/Bahrain"},
	"ap-southeast-sg": {"SIN", "Singapore", "SG", "AS", "Asia/Singapore"},
}

// A request is in flight in a region.
type request struct{ region, test string }

// quiet drops the complaints of a proxy about clients that went away.
var quiet = log.New(io.Discard, "", 0)

// front passes the requests of a region to the running workerd.
func (w *Worker) front(region string) http.Handler {
	cf, _ := json.Marshal(locations[region]) // of strings
	proxy := &httputil.ReverseProxy{
		// workerd closes idle connections, and a POST that meets this cannot be repeated.
		Transport: &http.Transport{DisableKeepAlives: true, DisableCompression: true, DialContext: dialWorkerd},
		ErrorLog:  quiet,
		Rewrite: func(r *httputil.ProxyRequest) {
			socket := region
			if r.In.URL.Path == scheduledPath {
				socket += ":sidecar"
			}
			*r.Out.URL = *r.In.URL
			r.Out.URL.Scheme, r.Out.URL.Host = "http", fmt.Sprintf("127.0.0.1:%d", w.current.Load().ports[socket])
			for _, name := range []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto"} {
				r.Out.Header[name] = r.In.Header[name] // ReverseProxy has removed them
			}
			r.Out.Header.Del(headerTest)
			r.Out.Header.Set("Hearsay-Cf", string(cf))
			r.Out.Header.Set("CF-Connecting-IP", cmp.Or(r.In.Header.Get("CF-Connecting-IP"), "127.0.0.1"))
		},
		ModifyResponse: func(r *http.Response) error {
			w.log(region, fmt.Sprint(r.Request.Method, " ", r.Request.URL.EscapedPath(), " ", r.Status))
			return nil
		},
		ErrorHandler: func(rw http.ResponseWriter, _ *http.Request, err error) {
			http.Error(rw, "hearsay: workerd gave no answer: "+err.Error(), http.StatusBadGateway)
		},
	}
	return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if r.URL.Path == SettlePath {
			if err := w.opt.Settle(r.Context()); err != nil {
				http.Error(rw, "hearsay: "+err.Error(), http.StatusServiceUnavailable)
			}
			return
		}
		test, _ := url.PathUnescape(r.Header.Get(headerTest)) // a broken name is no name
		defer w.track(&request{region, test})()
		rw.Header()["Content-Type"] = nil                     // net/http would guess one
		_ = http.NewResponseController(rw).EnableFullDuplex() // a Worker may answer while it reads
		proxy.ServeHTTP(rw, r)
		if r.ContentLength != 0 { // in full duplex, an unread body breaks the connection
			_ = http.NewResponseController(rw).Flush()
			_, _ = io.Copy(io.Discard, r.Body)
		}
	})
}

// A lenientConn ignores failed writes. A Worker may answer without reading the request's body, and
// net/http would report the broken pipe instead of that answer. A real failure also fails the read.
type lenientConn struct{ net.Conn }

func (c lenientConn) Write(p []byte) (int, error) {
	_, _ = c.Conn.Write(p)
	return len(p), nil
}

func dialWorkerd(ctx context.Context, network, addr string) (net.Conn, error) {
	c, err := new(net.Dialer).DialContext(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	return lenientConn{c}, nil
}

func (w *Worker) track(r *request) (done func()) {
	w.requests.Add(1)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.inFlight[r] = true
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.inFlight, r)
	}
}

func roundRobin(handlers []http.Handler) http.Handler {
	var next atomic.Uint64
	return http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		handlers[(next.Add(1)-1)%uint64(len(handlers))].ServeHTTP(rw, r)
	})
}

// nodeProxy passes the KV operations of a region to its node. It reports a 429, which the Worker
// may catch and hide.
func (w *Worker) nodeProxy(region Region) http.Handler {
	return &httputil.ReverseProxy{
		Transport: &w.toNodes,
		ErrorLog:  quiet,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", region.Node
			if w.opt.WriteAll {
				r.Out.Header.Set("Hearsay-Write", "all")
			}
		},
		ModifyResponse: func(r *http.Response) error {
			if r.StatusCode < 400 || r.StatusCode == http.StatusNotFound {
				return nil
			}
			_, reason, _ := strings.Cut(r.Status, " ")
			if reason == http.StatusText(http.StatusTooManyRequests) {
				w.reportRefusal(region.Name, r.Request)
			}
			return &kv.Error{Status: r.StatusCode, Reason: reason} // ReverseProxy would lose the reason
		},
		ErrorHandler: func(rw http.ResponseWriter, r *http.Request, err error) {
			refusal, ok := errors.AsType[*kv.Error](err)
			if !ok {
				refusal = &kv.Error{Status: http.StatusServiceUnavailable, Reason: "The node of " + region.Name + " does not answer."}
			}
			api.WriteError(rw, refusal)
		},
	}
}
