package main

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/daemon"
	"hearsay/node/fault"
	"hearsay/node/nodetest"
	"hearsay/node/server"
	"hearsay/node/server/chaos"
	"hearsay/node/wan"
)

// chaosFlags are the flags of 'hearsay node' for emulated faults and latency.
type chaosFlags struct {
	enabled bool
	wan     string
}

func (f *chaosFlags) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.enabled, "chaos", false, "let 'hearsay chaos' inject faults into this node; never use it with real data")
	cmd.Flags().StringVar(&f.wan, "wan", "none", "with --chaos, latency between regions: "+
		wanValues)
}

// run runs the node with emulated faults. The command runs twice: a parent process serves the fault
// API, and starts the same command line as a child process that it can pause and kill.
func (f *chaosFlags) run(cmd *cobra.Command, cfg server.Config) error {
	switch {
	case cfg.Name == "" || cfg.Admin == "":
		return usageError("--chaos needs --name and --admin, because faults select a node by its name and arrive at its admin port")
	case cfg.DiskReserve == 0:
		return usageError("--chaos needs a --disk-reserve above 0, because otherwise the node would not notice a full disk")
	}
	matrix, err := readDelays(f.wan, wan.MaxRegions)
	if err != nil {
		return err
	}
	if known := matrix.Regions(); len(known) > 0 && !slices.Contains(known, cfg.Region) {
		return usageError("--wan %s has no delays for --region %q; use one of %s, or a CSV file that has this region",
			f.wan, cfg.Region, strings.Join(known, ", "))
	}
	at := wan.Node{Region: cfg.Region, Name: cfg.Name}
	child := chaos.InChild()
	if child == nil {
		return runChaosParent(cmd, cfg, at)
	}

	machine := chaos.NewMachine(at, server.NewSystemClock())
	network := nodetest.NewNetwork(matrix)
	cfg.ListenAdmin = child.ListenAdmin
	cfg.Clock = machine.Clock()
	cfg.Store.FS = machine.FS()
	cfg.Transport.WAN = network
	arrivals := &chaos.Arrivals{}
	cfg.Chaos = arrivals
	cfg.Arrivals = arrivals
	cfg.Faults = machine.Faults
	apply := func(faults []fault.Fault) {
		network.SetFaults(chaos.NetFaults(faults))
		machine.Apply(faults)
	}
	if err := child.Follow(apply); err != nil {
		return err
	}

	cfg.Log.Warn("faults can be injected into this node: do not use it for real data")
	if err = runNode(cmd, cfg); err != nil && machine.SyncFailed() {
		err = &exitError{code: chaos.ExitSyncFailed, err: err}
	}
	return err
}

func runChaosParent(cmd *cobra.Command, cfg server.Config, at wan.Node) error {
	ctx, stop := daemon.UntilTerminated(cmd.Context(), cfg.Log)
	defer stop()
	admin, err := net.Listen("tcp", cfg.Admin)
	if err != nil {
		return explainPortInUse(fmt.Errorf("node %s: admin port: %w", cfg.Name, err), "--admin")
	}
	defer admin.Close()
	p := chaos.Process{Node: at, Dir: cfg.Dir, Args: os.Args[1:], Admin: admin.Addr().String(), Log: cfg.Log}
	exit, err := p.Run(ctx, func(handler http.Handler) (io.Closer, error) { return cfg.ServeAdmin(admin, handler) })
	if err == nil && exit != exitOK {
		err = &exitError{code: exit, err: errors.New("the node stopped; its log says why")}
	}
	return err
}
