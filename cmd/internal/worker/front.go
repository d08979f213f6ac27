package worker

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"syscall"

	"hearsay/cmd/internal/proxy"
	"hearsay/node/server/guard"
	"hearsay/node/wan/latency"
)

// SettlePath is the URL path at which a request performs the action Settle, which has the effect of
// waiting for a minute. It cannot collide with a route of the Worker, because Cloudflare reserves
// /cdn-cgi/.
const SettlePath = "/cdn-cgi/hearsay/settle"

// headerRegion is the header that selects the region of a request. The hook's script in workerd
// removes it before the Worker sees the request.
const headerRegion = "Hearsay-Region"

// A location has the fields of request.cf that differ between regions.
type location struct {
	Colo        string `json:"colo"`
	City        string `json:"city"`
	Region      string `json:"region"`
	RegionCode  string `json:"regionCode"`
	PostalCode  string `json:"postalCode"`
	Country     string `json:"country"`
	Continent   string `json:"continent"`
	Timezone    string `json:"timezone"`
	Latitude    string `json:"latitude"`
	Longitude   string `json:"longitude"`
	IsEUCountry any    `json:"isEUCountry"` // "1" or false
}

// locations is indexed by the name of a region.
var locations = allLocations()

func allLocations() map[string]location {
	all := map[string]location{}
	for _, name := range latency.Regions() {
		r, _ := latency.Lookup(name)
		l := location{
			Colo:        r.Airport,
			City:        r.City,
			Region:      r.State,
			RegionCode:  r.StateCode,
			PostalCode:  r.PostalCode,
			Country:     r.Country,
			Continent:   r.Continent,
			Timezone:    r.Timezone,
			Latitude:    fmt.Sprintf("%.2f", r.Latitude),
			Longitude:   fmt.Sprintf("%.2f", r.Longitude),
			IsEUCountry: false,
		}
		if r.InEU {
			l.IsEUCountry = "1"
		}
		all[name] = l
	}
	return all
}

// An Endpoint is the address of the Worker in a region.
type Endpoint struct {
	Region string `json:"name"`
	City   string `json:"city,omitempty"`
	URL    string `json:"url"`
}

// Fronts are reverse proxies in front of the project's development server, one for each region.
// Each sets the header Hearsay-Region to its region, unless a request already has that header.
type Fronts struct {
	Endpoints []Endpoint
	servers   []*http.Server
}

// An Upstream returns the URL of the development server. It may wait until that is ready.
type Upstream func(context.Context) (*url.URL, error)

// ErrPortInUse is wrapped by the error of OpenFronts if another program has one of the ports.
var ErrPortInUse = errors.New("is in use")

// OpenFronts starts a reverse proxy for each region. The proxies listen on consecutive ports that
// begin with port, or on free ports if port is 0. If the name of a region is empty, its proxy sets
// no region. The proxies accept the names in hosts in addition to local ones. The caller must close
// the result.
func OpenFronts(regions []string, port int, hosts []string, upstream Upstream, g *Gateway) (*Fronts, error) {
	f := new(Fronts)
	policy := guard.Policy{Kind: guard.Application, Hosts: hosts}
	for _, region := range regions {
		s, addr, err := proxy.Listen(port, policy, newFront(region, hosts, upstream, g))
		if errors.Is(err, syscall.EADDRINUSE) {
			err = fmt.Errorf("port %d %w", port, ErrPortInUse)
		}
		if err != nil {
			f.Close()
			return nil, err
		}
		f.servers = append(f.servers, s)
		f.Endpoints = append(f.Endpoints, Endpoint{Region: region, City: locations[region].City, URL: "http://" + addr})
		if port > 0 {
			port++
		}
	}
	return f, nil
}

// Close ends all requests.
func (f *Fronts) Close() {
	for _, s := range f.servers {
		s.Close()
	}
}

// toUpstream is the transport to the development server. It opens a new connection for each
// request, because workerd closes idle connections, and a POST that fails on a closed connection
// cannot be retried.
var toUpstream = &http.Transport{
	DisableKeepAlives:  true,
	DisableCompression: true,
	DialContext:        dialLeniently,
	TLSClientConfig:    &tls.Config{InsecureSkipVerify: true}, // a development server signs its own certificate
}

// newFront returns the handler of one region's reverse proxy.
func newFront(region string, hosts []string, upstream Upstream, g *Gateway) http.Handler {
	// SettlePath belongs to hearsay, so the application's rules for origins do not protect it.
	policy := guard.Policy{Kind: guard.Proxy, Hosts: hosts}
	settle := policy.Protect(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := g.Settle(r.Context()); err != nil {
			http.Error(w, "hearsay: "+err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "settled")
	}))

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == SettlePath {
			settle.ServeHTTP(w, r)
			return
		}
		if region != "" && r.Header.Get(headerRegion) == "" {
			r.Header.Set(headerRegion, region)
		}
		target, err := upstream(r.Context())
		if err == nil {
			// The Worker gets the client's Host header, so its redirects and links lead back to
			// this region's port.
			err = proxy.Forward(w, r, target, toUpstream)
		}
		if err != nil {
			w.Header().Set("Connection", "close") // the body of the request may be unread
			http.Error(w, "hearsay: the development server does not respond: "+err.Error(), http.StatusBadGateway)
		}
	})
}

// A lenientConn ignores failed writes. A Worker may respond without reading the request's body, and
// net/http would report the broken pipe instead of that response. If the connection has really
// failed, the next read reports that.
type lenientConn struct{ net.Conn }

func (c lenientConn) Write(p []byte) (int, error) {
	_, _ = c.Conn.Write(p)
	return len(p), nil
}

func dialLeniently(ctx context.Context, network, addr string) (net.Conn, error) {
	c, err := new(net.Dialer).DialContext(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	return lenientConn{c}, nil
}
