package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/spf13/cobra"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"hearsay/node"
	"hearsay/node/server"
	"hearsay/sim/web"
)

func newNode() *cobra.Command {
	cfg := server.DefaultConfig()
	cmd := &cobra.Command{
		Use:   "node",
		Short: "Run one node of a cluster",
		Long: `Run one node of a cluster. A node on an empty directory joins the cluster of the nodes
at --join. It never creates a cluster by itself: for a new cluster, start the nodes and then
run 'hearsay cluster init' once. Give every node the same --join list.

The log goes to standard error. One line on standard output says that the node is ready.
SIGTERM or Ctrl-C stops the node cleanly, a second one at once.`,
		Example: `  hearsay node --cluster demo --region us-east --name us-east-1 --data ./us-east-1 \
    --join 127.0.0.1:8702,127.0.0.1:8712
  hearsay node --cluster demo --region eu-west --name eu-west-1 --data ./eu-west-1 \
    --api 127.0.0.1:8711 --peer 127.0.0.1:8712 --admin 127.0.0.1:8713 --join 127.0.0.1:8702,127.0.0.1:8712
  hearsay cluster init --admin 127.0.0.1:8703`,
	}
	cmd.Flags().StringVar(&cfg.Name, "name", "", "label of the node, whose id is in the data folder (default the start of the id)")
	cmd.Flags().StringVar(&cfg.Region, "region", "", "region of the node (required)")
	cmd.Flags().StringVar(&cfg.Cluster, "cluster", "", "id of the cluster; nodes of other clusters are rejected (required)")
	cmd.Flags().StringVar(&cfg.Dir, "data", "", "folder for the data (required)")
	cmd.Flags().StringVar(&cfg.API, "api", "127.0.0.1:8701", "address of the client port")
	cmd.Flags().StringVar(&cfg.Transport.Bind, "peer", "127.0.0.1:8702", "address of the peer port, UDP and TCP")
	cmd.Flags().StringVar(&cfg.Admin, "admin", "127.0.0.1:8703", "address of the admin port")
	cmd.Flags().StringSliceVar(&cfg.Transport.Seeds, "join", nil, "peer ports of other nodes, separated by commas; the list may include this node")
	cmd.Flags().StringVar(&cfg.Transport.Advertise, "advertise", "", "address of the peer port for other nodes, if it differs from --peer; a host name is resolved repeatedly")
	clusterKey := cmd.Flags().String("cluster-key", "", "file with the secret that signs bookmarks, the same for all nodes (default none: any client can forge a bookmark)")
	reserve := cmd.Flags().Int64("disk-reserve", cfg.DiskReserve>>20, "MiB of disk space to keep free, or 0; with less, the node takes no writes")
	ballast := cmd.Flags().Int64("ballast", 128, "MiB of a file in --data that the node deletes if it has to start on a full disk, or 0")
	cmd.Flags().StringVar(&cfg.Record, "record", "", "record the last minutes of the node in this folder, for 'hearsay sim replay'; it must be on the file system of --data")
	cmd.Flags().DurationVar(&cfg.ShutdownDelay, "shutdown-delay", 0, "how long a stopping node still serves clients, while /readyz turns load balancers away")
	var faults chaosFlags
	faults.add(cmd)
	check := addNodeFlags(cmd, &cfg, "info")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		for flag, value := range map[string]string{"region": cfg.Region, "cluster": cfg.Cluster, "data": cfg.Dir} {
			if value == "" {
				return usageError("--%s is required; set the flag or %s", flag, envName(flag))
			}
		}
		if err := check(cmd); err != nil {
			return err
		}
		var err error
		if cfg.ClusterKey, err = readClusterKey(*clusterKey); err != nil {
			return err
		}
		cfg.DiskReserve, cfg.Ballast = *reserve<<20, *ballast<<20
		if err := cfg.Validate(); err != nil {
			return usageError("%w", err)
		}
		if faults.enabled {
			return faults.run(cmd, cfg)
		}
		return runNode(cmd, cfg)
	}
	return cmd
}

const leaveWait = 10 * time.Second

type nodeReady struct {
	Name   string `json:"name"`
	ID     string `json:"id"`
	Region string `json:"region"`
	API    string `json:"api"`
	Peer   string `json:"peer"`
	Admin  string `json:"admin"`
}

func (r nodeReady) String() string {
	return fmt.Sprintf("%s is ready: clients %s, peers %s, admin %s", r.Name, r.API, r.Peer, r.Admin)
}

// runNode restarts a node that has to rejoin its cluster.
func runNode(cmd *cobra.Command, cfg server.Config) error {
	limitMemory(cfg.Log, memlimit.FromCgroup)
	for {
		err := runOnce(cmd, cfg)
		if !server.MustRejoin(err) {
			return err
		}
		if err := prepareRejoin(&cfg, err); err != nil {
			return err
		}
	}
}

// prepareRejoin prepares the next start of a node that ended with cause, for which server.MustRejoin
// is true. It archives the data of a removed node, and makes cfg that of a new member.
func prepareRejoin(cfg *server.Config, cause error) error {
	if !errors.Is(cause, node.ErrRemoved) {
		return nil
	}
	archive, err := server.ArchiveData(cfg.Dir)
	if err != nil {
		return err
	}
	cfg.Node.Bootstrap, cfg.Node.InitialMembers = false, nil
	cfg.Log.Warn("the node starts again as a new member; its old data are archived", zap.String("dir", archive.Folder))
	if archive.Backup != "" {
		cfg.Log.Warn(hints("writes that no other node had are in a backup file; inspect it with 'hearsay cluster restore FILE --dry-run'"),
			zap.String("file", archive.Backup), zap.Int("keys", archive.Keys))
	}
	return nil
}

func runOnce(cmd *cobra.Command, cfg server.Config) error {
	ctx, stop := untilStopped(cmd.Context())
	defer stop()
	cfg.Page = web.Handler(web.Node)
	if cfg.Chaos != nil {
		cfg.Page = web.Handler(web.ChaosNode)
	}
	h, err := server.Open(cfg)
	if err != nil {
		return explainOpen(err, cfg, "api, --peer or --admin")
	}
	if h.Status().ClusterID == "" {
		cfg.Log.Warn("this node knows no cluster yet, and waits for a member; if the cluster is new, create it with this command, once",
			zap.String("command", hints("hearsay cluster init --admin "+dialAddress(h.AdminAddr()))))
	}
	served := make(chan error, 1)
	go func() {
		served <- h.Serve(ctx)
		stop() // do not wait for a failed node
	}()
	go func() {
		select {
		case <-h.Drained():
			stop()
		case <-ctx.Done():
		}
	}()
	var printErr error
	if err := await(ctx, h.Ready); err == nil {
		id := h.Identity()
		ready := nodeReady{id.Name, string(id.Node), id.Region, "http://" + h.APIAddr(), h.PeerAddr(), "http://" + h.AdminAddr()}
		if printErr = printResult(cmd, ready); printErr != nil {
			stop()
		}
	}
	err = <-served
	stop() // from here on, a signal ends the process at once
	leaving, cancel := context.WithTimeout(context.Background(), leaveWait)
	defer cancel()
	return errors.Join(printErr, err, h.Leave(leaving))
}

// dialAddress returns the address under which this machine reaches a listener.
func dialAddress(listener string) string {
	if at, err := netip.ParseAddrPort(listener); err == nil && at.Addr().IsUnspecified() {
		return fmt.Sprintf("127.0.0.1:%d", at.Port())
	}
	return listener
}

// addNodeFlags adds the flags that 'hearsay node' and 'hearsay dev' share. The returned function
// checks them, and completes cfg.
func addNodeFlags(cmd *cobra.Command, cfg *server.Config, logLevel string) func(*cobra.Command) error {
	cmd.Flags().DurationVar(&cfg.Node.PropagationBound, "propagation-bound", time.Minute, "longest time for a write to reach all nodes; nodes report when it is exceeded")
	cmd.Flags().StringSliceVar(&cfg.AllowHosts, "allow-host", nil, "host name that clients may use, such as kv.example.com; may be repeated. IP addresses, names without a dot, .local and .internal are always allowed")
	cmd.Flags().BoolVar(&cfg.Insecure, "insecure", false, "allow other machines to reach the ports, without encryption or access control")
	addProfileFlags(cmd, &cfg.Profile)
	sync := addChoice(cmd, "sync", "", "when to sync writes to disk: always (before the acknowledgement) or interval. With interval, a crash may lose writes acknowledged local", "always", "interval")
	interval := cmd.Flags().Duration("sync-interval", 100*time.Millisecond, "longest delay of a sync, with --sync=interval")
	format := addChoice(cmd, "log-format", "", "format of the log on standard error", "console", "json")
	level := cmd.Flags().String("log-level", logLevel, "lowest level in the log: debug, info, warn or error")
	return func(cmd *cobra.Command) error {
		if bound := cfg.Node.PropagationBound; bound < node.MinPropagationBound {
			return usageError("--propagation-bound is %v, want at least %v", bound, node.MinPropagationBound)
		}
		if *interval <= 0 {
			return usageError("--sync-interval is %v, want more than 0", *interval)
		}
		if *sync == "interval" {
			cfg.Node.SyncInterval = *interval
		}
		least, err := zapcore.ParseLevel(*level)
		if err != nil {
			return usageError("--log-level is %q, want debug, info, warn or error", *level)
		}
		lines := zap.NewProductionEncoderConfig()
		lines.EncodeTime = zapcore.RFC3339NanoTimeEncoder
		encoder := zapcore.NewConsoleEncoder(lines)
		if *format == "json" {
			encoder = zapcore.NewJSONEncoder(lines)
		}
		cfg.Log = zap.New(zapcore.NewCore(encoder, zapcore.Lock(zapcore.AddSync(cmd.ErrOrStderr())), least))
		return nil
	}
}

const (
	minClusterKey = 16
	maxClusterKey = 1 << 10
)

// readClusterKey ignores white space at the end. An empty path means no secret.
func readClusterKey(path string) ([]byte, error) {
	if path == "" {
		return nil, nil
	}
	key, err := os.ReadFile(path)
	if err != nil {
		return nil, usageError("--cluster-key: %w", err)
	}
	key = bytes.TrimRight(key, " \t\r\n")
	if len(key) < minClusterKey || len(key) > maxClusterKey {
		return nil, usageError("--cluster-key: %s holds %d bytes, want %d to %d; 'openssl rand -base64 32' creates a secret", path, len(key), minClusterKey, maxClusterKey)
	}
	return key, nil
}
