package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// A site is where a server and its client run.
type site struct {
	region string
	host   string
	// network is the site's network namespace, or nil for that of this process.
	network *os.File
}

var loopback = site{region: "here", host: "127.0.0.1"}

// freeAddress returns an address at s that is free now.
func (s site) freeAddress() string {
	_, port, _ := strings.Cut(freeAddress(), ":")
	return s.host + ":" + port
}

func freeAddressesAt(sites []site) (all []string) {
	for _, s := range sites {
		all = append(all, s.freeAddress())
	}
	return all
}

// enter calls f, whose sockets and child processes then belong to s.
func (s site) enter(f func() error) error {
	if s.network == nil {
		return f()
	}
	return onOwnThread(func() error {
		if err := unix.Setns(int(s.network.Fd()), unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("enter the network of %s: %w", s.region, err)
		}
		return f()
	})
}

// onOwnThread calls f on a thread that is not used again.
func onOwnThread(f func() error) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		result <- f()
	}()
	return <-result
}

// dial connects from s.
func (s site) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	err = s.enter(func() (err error) {
		conn, err = new(net.Dialer).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// Dial implements nats.CustomDialer.
func (s site) Dial(network, address string) (net.Conn, error) {
	return s.dial(context.Background(), network, address)
}

func (s site) httpClient() *http.Client {
	return &http.Client{Timeout: patience, Transport: &http.Transport{DialContext: s.dial, MaxIdleConnsPerHost: throughputClients}}
}

// startAt is like start, for a server at s.
func (g *group) startAt(s site, name, program string, args ...string) (p *process, err error) {
	err = s.enter(func() (err error) {
		p, err = g.start(name, program, args...)
		return err
	})
	return p, err
}

// runAt runs a program at s to its end.
func (g *group) runAt(s site, program string, args ...string) error {
	return s.enter(func() error {
		_, _, err := g.run(program, args...)
		return err
	})
}

// connectRegions creates a site for each region, and delays the packets between sites i and j by
// half of roundTrips[i][j]. It needs root.
func (g *group) connectRegions(regions []string, roundTrips [][]time.Duration) ([]site, error) {
	sites := make([]site, len(regions))
	devices := make([]*os.File, len(regions))
	for i, region := range regions {
		sites[i] = site{region: region, host: fmt.Sprint("10.9.0.", i+1)}
		err := onOwnThread(func() (err error) {
			sites[i].network, devices[i], err = g.createNetwork(sites[i].host)
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("create a network namespace, which needs root: %w", err)
		}
	}
	for i, device := range devices {
		go route(device, devices, roundTrips[i])
	}
	return sites, nil
}

// createNetwork moves the calling thread to a new network namespace. It returns that, and the TUN
// device through which the packets for other hosts leave.
func (g *group) createNetwork(host string) (network, device *os.File, err error) {
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return nil, nil, err
	}
	if network, err = os.Open("/proc/thread-self/ns/net"); err != nil {
		return nil, nil, err
	}
	g.atEnd(func() { network.Close() })
	if device, err = openTUN("wan"); err != nil {
		return nil, nil, err
	}
	g.atEnd(func() { device.Close() })
	for _, args := range []string{"link set lo up", "address add " + host + "/24 dev wan", "link set wan up"} {
		if _, _, err := g.run("ip", strings.Fields(args)...); err != nil {
			return nil, nil, err
		}
	}
	return network, device, nil
}

func openTUN(name string) (*os.File, error) {
	const path = "/dev/net/tun"
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	fd, err := unix.Open(path, unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	if err := unix.IoctlIfreq(fd, unix.TUNSETIFF, request); err != nil {
		unix.Close(fd)
		return nil, fmt.Errorf("create a TUN device: %w", err)
	}
	return os.NewFile(uintptr(fd), path), nil
}

const (
	mtu         = 1500
	hostByte    = 19   // the offset in an IPv4 packet of the last byte of its destination
	maxInFlight = 4096 // packets from one site to another
)

type packet struct {
	data []byte
	due  time.Time
}

// route passes the packets of from to the devices of their destinations, until from is closed.
func route(from *os.File, devices []*os.File, roundTrips []time.Duration) {
	lines := make([]chan packet, len(devices))
	for i, to := range devices {
		lines[i] = make(chan packet, maxInFlight)
		defer close(lines[i])
		go deliver(lines[i], to)
	}
	for {
		data := make([]byte, mtu)
		n, err := from.Read(data)
		if err != nil {
			return
		}
		// Site i has the address 10.9.0.(i+1); see connectRegions.
		isIPv4 := data[0]>>4 == 4
		if to := int(data[hostByte]) - 1; isIPv4 && to >= 0 && to < len(lines) {
			lines[to] <- packet{data: data[:n], due: time.Now().Add(roundTrips[to] / 2)}
		}
	}
}

func deliver(line <-chan packet, to *os.File) {
	for p := range line {
		time.Sleep(time.Until(p.due))
		_, _ = to.Write(p.data) // fails only once the site is gone
	}
}
