package server

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"go.uber.org/zap"

	"hearsay/node"
	"hearsay/node/internal/transport"
	"hearsay/node/profile"
	"hearsay/store/pebblestore"
)

// Config configures a Server. Start from DefaultConfig.
type Config struct {
	// Dir is the data directory, created if needed and locked until Close.
	Dir string
	// Cluster is the cluster's id, 1 to 64 bytes.
	Cluster string
	// ClusterKey is the cluster's secret for bookmarks, at most 1 KiB, the same
	// on every node. Without it anybody can forge a bookmark that makes clients
	// wait.
	ClusterKey []byte
	// Region has 1 to 64 bytes.
	Region string
	// Name is a label of at most 64 bytes. The default is the start of the
	// node's id.
	Name string

	// API and Admin are host:port of the client port and the admin port. Port 0
	// picks a free one. Admin may be empty.
	API, Admin string
	// AllowHosts are host names under which the node accepts requests, beside
	// those in this config and private ones.
	AllowHosts []string
	// Insecure allows ports that other machines can reach. There is no
	// encryption or authentication.
	Insecure bool
	// CreateNamespaces creates a binding's namespace on first use, for
	// development.
	CreateNamespaces bool
	// Profile makes reads on the client port staler than they need to be, for tests.
	Profile profile.Config

	// DiskReserve is the free space, in bytes, below which the node accepts no
	// data. 0 disables the check.
	DiskReserve int64
	// Ballast is the size, in bytes, of a file that the node deletes if it has to
	// start on a full disk. It should exceed four times Store.MemTableBytes. The
	// default is 0, for no file.
	Ballast int64

	// StartWait is how long a member that has started stays not ready while it
	// makes no progress in catching up, for example because it is partitioned.
	StartWait time.Duration
	// ShutdownDelay is how long a stopping node still serves clients. It is not
	// ready then, so load balancers turn to others.
	ShutdownDelay time.Duration
	// StopWait bounds the wait for the last requests, then for the last views.
	StopWait time.Duration

	// Transport: Open sets Cluster, ID, Name, Region, API and Log.
	Transport transport.Config
	// Node: Open sets ID, Region, Name, Rand, Observe and Arrived.
	Node  node.Config
	Store pebblestore.Options // Open sets Events and Fatal

	// ListenAdmin opens the admin port; nil listens at Admin.
	ListenAdmin func() (net.Listener, error)
	// Page serves the page for the browser at the root of the admin port; nil for none.
	Page http.Handler
	// Chaos serves emulated faults below /admin/v1/chaos/; nil for none. Arrived gets
	// each entry that came from a peer and won its key; it may be nil.
	Chaos   http.Handler
	Arrived func(node.Arrival)

	// Record is the folder for a recording of the last minutes, "" for none; see
	// package record.
	Record string

	Clock Clock
	Log   *zap.Logger
}

const maxLabel = 64 // bytes of cluster, region and name

// DefaultConfig returns a config with free loopback ports. Dir, Cluster and
// Region are missing.
func DefaultConfig() Config {
	return Config{
		API:         "127.0.0.1:0",
		Admin:       "127.0.0.1:0",
		DiskReserve: 256 << 20,
		StartWait:   10 * time.Second,
		StopWait:    5 * time.Second,
		Transport:   transport.Config{Bind: "127.0.0.1:0"},
		Node:        node.DefaultConfig(),
		Store:       pebblestore.DefaultOptions(),
		Clock:       NewSystemClock(),
		Log:         zap.NewNop(),
	}
}

// Validate returns an error that names the first field out of range. Open
// validates Transport.
func (c Config) Validate() error {
	for _, l := range []struct {
		name, value string
		min         int
	}{
		{"Cluster", c.Cluster, 1},
		{"Region", c.Region, 1},
		{"Name", c.Name, 0},
	} {
		if len(l.value) < l.min || len(l.value) > maxLabel {
			return fmt.Errorf("server: %s has %d bytes, must have %d to %d", l.name, len(l.value), l.min, maxLabel)
		}
	}
	if c.DiskReserve < 0 {
		return fmt.Errorf("server: DiskReserve is %d, must not be negative", c.DiskReserve)
	}
	if c.Ballast < 0 {
		return fmt.Errorf("server: Ballast (--ballast) is %d, must not be negative", c.Ballast)
	}
	for _, seed := range c.Transport.Seeds {
		if err := transport.CheckSeed(seed); err != nil {
			return fmt.Errorf("server: Transport.Seeds (--join): %w", err)
		}
	}
	for _, name := range c.AllowHosts {
		if name == "" || strings.ContainsAny(name, ":/*") {
			return fmt.Errorf("server: AllowHosts (--allow-host) has %q, must be names such as kv.example.com", name)
		}
	}
	if err := c.validatePorts(); err != nil {
		return err
	}
	return c.Node.Validate()
}

func (c Config) validatePorts() error {
	for _, p := range []struct{ name, flag, address string }{
		{"API", "api", c.API},
		{"Admin", "admin", c.Admin},
		{"Transport.Bind", "peer", c.Transport.Bind},
	} {
		if p.address == "" && p.name == "Admin" {
			continue
		}
		at, _, err := net.SplitHostPort(p.address)
		if err != nil {
			return fmt.Errorf("server: %s (--%s) is %q, must be host:port of this machine", p.name, p.flag, p.address)
		}
		if !c.Insecure && !loopback(at) {
			return fmt.Errorf("server: %s is %s, which other machines can reach without encryption or authentication: use a loopback address such as 127.0.0.1, or set Insecure (--insecure) on a trusted network", p.name, p.address)
		}
	}
	return nil
}

func loopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}
