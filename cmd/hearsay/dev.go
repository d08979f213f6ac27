package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"hearsay/node/profile"
	"hearsay/node/server"
	"hearsay/node/wan"
)

type devFlags struct {
	cluster                 clusterConfig
	regions, nodesPerRegion int
	wan                     string
}

func newDev() *cobra.Command {
	f := devFlags{cluster: clusterConfig{node: server.DefaultConfig()}}
	cmd := &cobra.Command{
		Use:   "dev",
		Short: "Run a whole cluster on this machine, with emulated delays between regions",
		Long: `Run a whole cluster in one process: real nodes with real disks, and measured delays between
regions. The page at --listen shows how a write spreads, and can cut regions off.

The page's port also answers clients, through the first node. With --output json, the first
line has all addresses, once every node is ready. Ctrl-C stops the cluster, a second one at
once.`,
		Example: `  hearsay dev
  hearsay dev --regions 3 --nodes-per-region 1 --data ./data`,
	}
	cmd.Flags().IntVar(&f.regions, "regions", 5, "number of regions; --wan has their names and order")
	cmd.Flags().IntVar(&f.nodesPerRegion, "nodes-per-region", 2, "number of nodes in each region")
	cmd.Flags().StringVar(&f.wan, "wan", "aws", "delays between regions: aws (measured medians), none, or a CSV file with from,to,rtt_ms and optionally mbit_s")
	cmd.Flags().StringVar(&f.cluster.listen, "listen", "127.0.0.1:8700", "address of the page; the nodes' client ports follow it (port 0: free ports)")
	cmd.Flags().StringVar(&f.cluster.dir, "data", "", "folder for the data (default a temporary one, removed at the end)")
	check := addNodeFlags(cmd, &f.cluster.node, "error")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := check(cmd); err != nil {
			return err
		}
		cfg, err := f.config()
		if err != nil {
			return err
		}
		return runDev(cmd, cfg)
	}
	return cmd
}

// config adds the regions and their network.
func (f devFlags) config() (clusterConfig, error) {
	cfg := f.cluster
	delays, err := readDelays(f.wan)
	if err != nil {
		return cfg, err
	}
	known := delays.Regions()
	if f.wan == "none" {
		known = wan.AWS().Regions()
	}
	if f.regions < 1 || f.regions > len(known) {
		return cfg, usageError("--regions is %d, want 1 to %d", f.regions, len(known))
	}
	if f.nodesPerRegion < 1 || f.nodesPerRegion > maxNodesPerRegion {
		return cfg, usageError("--nodes-per-region is %d, want 1 to %d", f.nodesPerRegion, maxNodesPerRegion)
	}
	for _, name := range known[:f.regions] {
		if !regionName.MatchString(name) {
			return cfg, fmt.Errorf("--wan: region name is %q, want up to 32 of a-z, 0-9 and -, a letter first", name)
		}
		cfg.regions = append(cfg.regions, region{name, f.nodesPerRegion})
	}
	cfg.network = newNetwork(delays)
	return cfg, nil
}

func newNetwork(delays wan.Matrix) *wan.Network {
	return wan.New(delays, func(string, uint64, uint64) uint64 { return rand.Uint64() })
}

// readDelays returns the delays of --wan.
func readDelays(name string) (wan.Matrix, error) {
	switch name {
	case "aws":
		return wan.AWS(), nil
	case "none":
		return wan.Matrix{}, nil
	}
	m, err := wan.Load(name)
	if errors.Is(err, fs.ErrNotExist) {
		return m, usageError("--wan is %q, want aws, none, or an existing CSV file", name)
	}
	if err != nil {
		return m, fmt.Errorf("--wan: %w", err)
	}
	return m, nil
}

const maxNodesPerRegion = 9

var regionName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,31}$`)

func runDev(cmd *cobra.Command, cfg clusterConfig) error {
	ctx, stop := untilStopped(cmd.Context())
	defer stop()
	cfg.progress = newTicker(cmd)
	c, err := startCluster(ctx, cfg)
	if ctx.Err() != nil && c == nil {
		return nil // interrupted before it was ready
	}
	if err != nil {
		return err
	}
	if names := c.absent(); names != nil {
		fmt.Fprintln(cmd.ErrOrStderr(), hints(explainAbsent(names)))
	}
	if p := c.nodes()[0].Profiles().Of(profile.Cluster); p != profile.Fast {
		fmt.Fprintf(cmd.ErrOrStderr(), "The profile is %v, so reads may be old on purpose; see %s.\n", p, hints("'hearsay kv namespace profile --help'"))
	}
	if err = printResult(cmd, c.endpoints()); err == nil {
		select {
		case <-ctx.Done():
		case <-c.ctx.Done():
			err = context.Cause(c.ctx)
		}
	}
	stop()
	return errors.Join(err, c.close())
}

func explainAbsent(names []string) string {
	return fmt.Sprintf("The data folder has %d more nodes, and reads get staler without them. Use the flags of the last start, or remove the nodes with 'hearsay cluster forget %s'.",
		len(names), strings.Join(names, " "))
}

// endpoints are the first line of standard output.
type endpoints struct {
	Page    string           `json:"page"`
	Regions []regionEndpoint `json:"regions"`
}

type regionEndpoint struct {
	Name  string         `json:"name"`
	Nodes []nodeEndpoint `json:"nodes"`
}

type nodeEndpoint struct {
	ID  string `json:"id"`
	API string `json:"api"`
}

func (c *cluster) endpoints() endpoints {
	e := endpoints{Page: c.page.url()}
	for _, r := range c.regions {
		re := regionEndpoint{Name: r.name}
		for _, h := range c.nodesOf(r.name) {
			re.Nodes = append(re.Nodes, nodeEndpoint{ID: h.Identity().Name, API: "http://" + h.APIAddr()})
		}
		e.Regions = append(e.Regions, re)
	}
	return e
}

// String also suggests two commands.
func (e endpoints) String() string {
	rows := []string{"REGION\tNODE\tCLIENT PORT"}
	for _, r := range e.Regions {
		for _, n := range r.Nodes {
			rows = append(rows, row(r.Name, n.ID, n.API))
		}
	}
	first, last := e.Regions[0].Nodes[0], e.Regions[len(e.Regions)-1].Nodes[0]
	export := "" // the default addresses lead elsewhere
	if e.Page != defaultPage {
		export = fmt.Sprintf("  export HEARSAY_API=%s HEARSAY_ADMIN=%s\n", first.API, e.Page)
	}
	return hints(fmt.Sprintf(`%s

The page is at %s. Try, in another terminal:
%s  curl -X PUT -H 'X-KV-Namespace: notes' %s/hello -d world
  hearsay kv key get hello --namespace notes --api %s --wait 10s --text

Ctrl-C stops the cluster.`, table(rows), e.Page, export, first.API, last.API))
}
