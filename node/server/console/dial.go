package console

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
)

// lookUp returns the addresses of a host name. Tests replace it.
var lookUp = net.DefaultResolver.LookupIP

// dial connects to a port of a node, and fails if the node's host name no longer leads to the
// machine that has answered.
//
// When Compose recreates its containers, they exchange their addresses. An attempt to connect to
// the old address of one gets no answer, the kernel repeats it a second later, and another node
// accepts it. A pool would keep that connection under the wrong name for as long as it is used.
// One check after connecting is enough, because a connection ends with its container.
func dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	host, _, _ := net.SplitHostPort(address) // the dialer has accepted it
	if err := checkHost(ctx, host, conn.RemoteAddr().(*net.TCPAddr).IP); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// checkHost fails if host is a name, and ip is not one of its addresses.
func checkHost(ctx context.Context, host string, ip net.IP) error {
	if _, err := netip.ParseAddr(host); err == nil || host == "" {
		return nil
	}
	current, err := lookUp(ctx, "ip", host)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(current, ip.Equal) {
		return fmt.Errorf("%s has just moved away from the address %s", host, ip)
	}
	return nil
}
