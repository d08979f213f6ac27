package console

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/http"
	"slices"
	"sync"

	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/server/api"
	"hearsay/node/server/chaos"
	"hearsay/node/wan"
)

// Options say how to serve a Cluster.
type Options struct {
	Port *Port
	URL  string // at which users reach Port
	UI   http.Handler
	// Network has the delays that the web UI draws. It carries no messages.
	Network *wan.Network
	// Forwards, if it is not nil, has a listener for each node. Its connections are passed on to
	// that node's client port, and the gateway names it in place of that port.
	Forwards []net.Listener
	// Ready is called as soon as the gateway is served. An error ends Serve.
	Ready func(client.Endpoints) error
}

// Serve serves the gateway of the cluster until ctx ends, which must be that of opt.Port. It may be
// called only once.
func (c *Cluster) Serve(ctx context.Context, opt Options) error {
	var background sync.WaitGroup
	defer background.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()

	fleet := c.shareFaults(ctx, opt.Network)
	background.Go(func() { fleet.Watch(ctx) })
	for i, l := range opt.Forwards {
		c.nodes[i].shownAPI = "http://" + l.Addr().String()
		background.Go(func() { c.nodes[i].forward(ctx, l) })
	}

	gateway := c.gateway(opt)
	opt.Port.handle(c.withClientAPIs(gateway.Routes()).ServeHTTP)
	if err := opt.Ready(gateway.Endpoints()); err != nil {
		return err
	}
	if err := <-opt.Port.ended; !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}

// shareFaults gives all nodes one fault API, whose faults also apply to network.
func (c *Cluster) shareFaults(ctx context.Context, network *wan.Network) *chaos.Fleet {
	var names, regions []string
	var admins []*client.Admin
	for _, n := range c.nodes {
		names = append(names, n.name)
		regions = append(regions, n.region)
		admins = append(admins, n.admin)
		network.Add(n.Admin, wan.Node{Region: n.region, Name: n.name})
	}
	supportsAll := func(fault.Fault) error { return nil }
	draw := func(faults []fault.Fault) { network.SetFaults(chaos.NetFaults(faults)) }
	controller := chaos.NewController(names, regions, supportsAll, draw)
	fleet := chaos.NewFleet(ctx, controller, admins)
	for i, n := range c.nodes {
		n.faults = controller
		n.isUp = func() bool { return fleet.IsUp(i) }
	}
	return fleet
}

// gateway returns a Gateway that lists the nodes of each region together.
func (c *Cluster) gateway(opt Options) *Gateway {
	g := &Gateway{
		URL:       opt.URL,
		UI:        opt.UI,
		Admin:     http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { c.anyNode().ServeHTTP(w, r) }),
		Network:   opt.Network,
		Processes: true,
	}
	firstOfRegion := func(n *remoteNode) int {
		return slices.IndexFunc(c.nodes, func(other *remoteNode) bool { return other.region == n.region })
	}
	byRegion := func(a, b *remoteNode) int { return cmp.Compare(firstOfRegion(a), firstOfRegion(b)) }
	for _, n := range slices.SortedStableFunc(slices.Values(c.nodes), byRegion) {
		g.Nodes = append(g.Nodes, n)
	}
	return g
}

// withClientAPIs passes the requests of the KV protocols to a node, and all other requests to next.
func (c *Cluster) withClientAPIs(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !api.ForClientPort(r) {
			next.ServeHTTP(w, r)
			return
		}
		n := c.anyNode()
		n.relay(w, r, n.API)
	})
}

// anyNode returns the node for a request that names none. It prefers one that responds, and whose
// process and disk have no fault.
func (c *Cluster) anyNode() *remoteNode {
	i := slices.IndexFunc(c.nodes, func(n *remoteNode) bool { return n.isUp() && !n.hasLocalFault() })
	if i < 0 {
		i = slices.IndexFunc(c.nodes, func(n *remoteNode) bool { return n.isUp() })
	}
	return c.nodes[max(i, 0)]
}
