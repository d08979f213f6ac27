package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"hearsay/cmd/internal/daemon"
	"hearsay/node"
	"hearsay/node/server"
	"hearsay/node/server/auth"
	"hearsay/sim/web"
)

// mebibyte is the unit of sizes in flags and in progress lines, in bytes.
const mebibyte = 1 << 20

func newNode() *cobra.Command {
	cfg := server.DefaultConfig()
	cmd := &cobra.Command{
		Use:        "node",
		SuggestFor: []string{"serve", "server"},
		Short:      "Run one node of a cluster",
		Long: `Run one node of a cluster. A node on an empty directory joins the cluster of the nodes
at --join, and refuses other clusters that contact it; without --join it accepts any. It never
creates a cluster by itself: for a new cluster, start the nodes and then run
'hearsay cluster init' once. Give every node the same --join list, and keep it up to date.

To listen on other addresses than loopback, a node needs --tls-cert-file, --tls-key-file,
--tls-ca-file, --cluster-key-file and --tokens-file, or else --insecure. It reloads these files
when they change.

The node logs to standard error, and prints one line to standard output when it is ready.
SIGTERM or Ctrl-C stops the node cleanly, and a second signal exits immediately. SIGHUP does not
stop it. The node reloads its certificates, keys and tokens whenever their files change.`,
		Example: `  hearsay node --cluster demo --region us-east --name us-east-1 --data ./us-east-1 \
    --join 127.0.0.1:8702,127.0.0.1:8712
  hearsay node --cluster demo --region eu-west --name eu-west-1 --data ./eu-west-1 \
    --api 127.0.0.1:8711 --peer 127.0.0.1:8712 --admin 127.0.0.1:8713 --monitor 127.0.0.1:8714 \
    --join 127.0.0.1:8702,127.0.0.1:8712
  hearsay cluster init --admin 127.0.0.1:8703`,
	}
	cmd.Flags().StringVar(&cfg.Name, "name", "", "name of the node in output and commands (default the first characters of its id)")
	cmd.Flags().StringVar(&cfg.Region, "region", "", "region of the node (required)")
	cmd.Flags().StringVar(&cfg.Cluster, "cluster", "", "name of the cluster; nodes of other clusters are rejected (required)")
	cmd.Flags().StringVar(&cfg.Dir, "data", "", "directory for the data (required)")
	cmd.Flags().StringVar(&cfg.API, "api", "127.0.0.1:8701", "address of the client port")
	cmd.Flags().StringVar(&cfg.Transport.Bind, "peer", "127.0.0.1:8702", "address of the peer port, UDP and TCP")
	cmd.Flags().StringVar(&cfg.Admin, "admin", "127.0.0.1:8703", "address of the admin port")
	cmd.Flags().StringVar(&cfg.Monitor, "monitor", "127.0.0.1:8704",
		"address of the port for /healthz, /readyz and /metrics; an empty address disables it")
	cmd.Flags().StringSliceVar(&cfg.Transport.Seeds, "join", nil,
		"peer ports of other nodes, separated by commas; the list may include this node")
	cmd.Flags().StringVar(&cfg.Transport.Advertise, "advertise", "",
		"address at which other nodes reach the peer port, if it differs from --peer; a host name is resolved again periodically")
	addSecurityFlags(cmd, &cfg)
	reserve := cmd.Flags().Int64("disk-reserve", cfg.DiskReserve/mebibyte,
		"the node rejects writes while fewer than this many MiB of disk space are free; 0 disables the check")
	ballast := cmd.Flags().Int64("ballast", 128,
		"size in MiB of a spare file in --data, which the node deletes if it has to start on a full disk; 0 disables it")
	cmd.Flags().DurationVar(&cfg.ShutdownDelay, "shutdown-delay", 0,
		"how long a stopping node keeps serving clients while /readyz fails, so that load balancers can react")
	cmd.Flags().Bool("stay-after-drain", false, "keep running, without being ready, after 'hearsay cluster drain'; "+
		"use this if a supervisor such as Kubernetes would restart the node, which would then join again")
	cmd.Flags().BoolVar(&cfg.AccessLog, "access-log", false, "log each client request at level info, with its key but without its value")
	var faults chaosFlags
	faults.add(cmd)
	check := addNodeFlags(cmd, &cfg, "info")
	for _, name := range []string{"profile-seed", "own-writes", "quota"} {
		cmd.Flag(name).Hidden = true // they are for development, so 'hearsay dev --help' describes them
	}

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		for _, flag := range []string{"region", "cluster", "data"} {
			if cmd.Flag(flag).Value.String() == "" {
				return usageError("--%s is required; set the flag or %s", flag, envName(cmd.Flag(flag)))
			}
		}
		if err := check(cmd); err != nil {
			return err
		}
		defer flushLog(cmd, cfg.Log)
		if cfg.AccessLog && !cfg.Log.Core().Enabled(zap.InfoLevel) {
			return usageError("--access-log needs --log-level info or debug")
		}
		var err error
		if cfg.DiskReserve, err = bytesOfFlag("disk-reserve", *reserve); err != nil {
			return err
		}
		if cfg.Ballast, err = bytesOfFlag("ballast", *ballast); err != nil {
			return err
		}
		if err := cfg.Validate(); err != nil {
			return usageError("%w", err)
		}
		if err := cfg.Security.Check(); err != nil {
			return usageError("%w", err)
		}
		if cfg.TokensFile != "" {
			if _, err := auth.ReadFile(cfg.TokensFile); err != nil {
				return usageError("--tokens-file: %w; 'hearsay token create' writes the file", err)
			}
		}

		if faults.enabled {
			return faults.run(cmd, cfg)
		}
		if faults.wan != "none" {
			return usageError("--wan adds delays only with --chaos; add --chaos, or remove --wan")
		}
		return runNode(cmd, cfg)
	}
	return cmd
}

// bytesOfFlag converts the value of a flag for an amount of disk space from MiB to bytes.
func bytesOfFlag(name string, mib int64) (int64, error) {
	const most = 1 << 30 // a pebibyte, so that sums of such sizes cannot overflow
	if mib < 0 || mib > most {
		return 0, usageError("--%s is %d, want a number of MiB from 0 to %d", name, mib, most)
	}
	return mib * mebibyte, nil
}

// addSecurityFlags adds the flags for the certificates, keys and tokens of a node.
func addSecurityFlags(cmd *cobra.Command, cfg *server.Config) {
	cmd.Flags().StringVar(&cfg.Security.Cert, "tls-cert-file", "",
		"PEM file with the node's certificate, which makes all ports use TLS; see 'hearsay certs'")
	cmd.Flags().Var((*keyFileFlag)(&cfg.Security.Key), "tls-key-file", "PEM file with the key of --tls-cert-file")
	cmd.Flags().StringVar(&cfg.Security.CA, "tls-ca-file", "", "PEM file with the CAs that issue the certificates of the cluster's nodes")
	cmd.Flags().Var((*keyFileFlag)(&cfg.Security.ClusterKey), "cluster-key-file",
		"file with the keys that encrypt UDP packets and sign bookmarks, which must be the same on all nodes")
	cmd.Flags().StringVar(&cfg.Security.APICert, "api-tls-cert-file", "",
		"PEM file with a second certificate, such as one from a public CA, for clients that ask the client port for one of its names")
	cmd.Flags().Var((*keyFileFlag)(&cfg.Security.APIKey), "api-tls-key-file", "PEM file with the key of --api-tls-cert-file")
	cmd.Flags().StringVar(&cfg.TokensFile, "tokens-file", "", "token file from 'hearsay token create'; "+
		"with it, every request except a probe needs a token. The node reloads the file when it changes")
}

// nodeReady is the line that a node prints when it is ready.
type nodeReady struct {
	Name    string `json:"name"`
	ID      string `json:"id"`
	Region  string `json:"region"`
	API     string `json:"api"`
	Peer    string `json:"peer"`
	Admin   string `json:"admin"`
	Monitor string `json:"monitor"`
}

func (r nodeReady) String() string {
	return fmt.Sprintf("%s is ready: clients %s, peers %s, admin %s, monitor %s", r.Name, r.API, r.Peer, r.Admin, r.Monitor)
}

func runNode(cmd *cobra.Command, cfg server.Config) error {
	ctx, stop := daemon.UntilTerminated(cmd.Context(), cfg.Log)
	defer stop()
	out := daemon.NewQueue(cmd.OutOrStdout())
	cmd.SetOut(out)
	defer out.Sync() //nolint:errcheck // nobody would read the error
	cfg.Page = web.Handler(web.Node)

	err := daemon.Run(ctx, cfg, daemon.Hooks{
		Uninitialized: func(n *server.Server) {
			command := programName() + " cluster init --admin " + dialAddress(n.AdminAddr())
			if cfg.Security.CA != "" {
				command += " --tls-ca-file " + cfg.Security.CA
			}
			if cfg.TokensFile != "" {
				command += " --token-file ADMIN_TOKEN_FILE"
			}
			cfg.Log.Warn("this node knows no cluster yet, and waits for a member; if the cluster is new, create it with this command, once",
				zap.String("command", command))
		},
		Drained: func() bool {
			stay := cmd.Flag("stay-after-drain").Value.String() == "true"
			if stay {
				cfg.Log.Info("this node has left its cluster; stop it permanently, because it joins again if it restarts")
			}
			return stay
		},
		Ready: func(n *server.Server) error {
			id := n.Identity()
			url := cfg.Security.URL
			return printResult(cmd, nodeReady{
				Name:    id.Name,
				ID:      string(id.Node),
				Region:  id.Region,
				API:     url(n.APIAddr()),
				Peer:    n.PeerAddr(),
				Admin:   url(n.AdminAddr()),
				Monitor: url(n.MonitorAddr()),
			})
		},
	})
	return explainPortInUse(err, "--api, --peer, --admin or --monitor")
}

// explainPortInUse adds advice to err if it reports a port that is in use. flags names the flags
// that choose the port.
func explainPortInUse(err error, flags string) error {
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("%w; stop the program that uses the port, or choose another port with %s; "+
			"if hearsay's containers have it, 'docker compose down' stops them", err, flags)
	}
	return err
}

// dialAddress returns an address at which this machine can connect to a listener. It replaces a
// wildcard host such as 0.0.0.0 by 127.0.0.1.
func dialAddress(listener string) string {
	if at, err := netip.ParseAddrPort(listener); err == nil && at.Addr().IsUnspecified() {
		return fmt.Sprintf("127.0.0.1:%d", at.Port())
	}
	return listener
}

// addNodeFlags adds the flags that 'hearsay node' and 'hearsay dev' share. The returned function
// validates them and completes cfg.
func addNodeFlags(cmd *cobra.Command, cfg *server.Config, logLevel string) func(*cobra.Command) error {
	cmd.Flags().DurationVar(&cfg.Node.PropagationBound, "propagation-bound", time.Minute,
		"time within which a write must reach all nodes; a node tries a detour after a quarter of it or 10s, "+
			"and logs a warning when it is exceeded")
	propagation := addChoice(cmd, "propagation", "", "when writes travel to other regions: immediate, or batched four times per "+
		"--propagation-bound (4s or more) and at least every 15s. Batches save traffic, but a destroyed region loses its last one",
		node.PropagationNames()...)
	cmd.Flags().DurationVar(&cfg.Node.Gossip.StatusInterval, "status-interval", cfg.Node.Gossip.StatusInterval,
		"how often a node tells its neighbors which writes it has; must be the same on all nodes. "+
			"A longer interval saves idle traffic, but lost writes are noticed later and reads report more staleness")
	cmd.Flags().BoolVar(&cfg.Transport.NoCompression, "no-compression", false, "do not compress the data for other regions; "+
		"the size of compressed data reveals a little about its content")
	cmd.Flags().StringSliceVar(&cfg.AllowHosts, "allow-host", nil, "host name that clients may use, such as kv.example.com; "+
		"may be repeated. IP addresses, names without a dot, .local, "+
		".internal and .svc are always allowed, and with --tokens-file every name is")
	cmd.Flags().BoolVar(&cfg.Insecure, "insecure", false, "allow other machines to reach the ports, without encryption or access control")
	cacheMiB := cmd.Flags().Int64("cache-size", 0, "size in MiB of the cache for data on disk, "+
		"which all nodes in the process share (default an eighth of the memory of the machine or container, but between 64 and 1024)")
	addProfileFlags(cmd, &cfg.Profile)
	sync := addChoice(cmd, "sync", "", "when to sync writes to disk: always (before the acknowledgement) or interval. "+
		"With interval, a crash may lose writes that were acknowledged at level local", "always", "interval")
	interval := cmd.Flags().Duration("sync-interval", 100*time.Millisecond,
		"maximum time between a write and its sync, with --sync interval")
	format := addChoice(cmd, "log-format", "", "format of the log on standard error", "console", "json")
	level := cmd.Flags().String("log-level", logLevel, "lowest level to log: debug, info, warn or error")

	return func(cmd *cobra.Command) error {
		if bound := cfg.Node.PropagationBound; bound < node.MinPropagationBound {
			return usageError("--propagation-bound is %v, want at least %v", bound, node.MinPropagationBound)
		}
		cfg.Node.Propagation, _ = node.ParsePropagation(*propagation) // the flag refuses other names
		if bound := cfg.Node.PropagationBound; cfg.Node.Propagation == node.Batched && bound < node.MinBatchedBound {
			return usageError("--propagation-bound is %v, want at least %v with --propagation batched", bound, node.MinBatchedBound)
		}
		if every := cfg.Node.Gossip.StatusInterval; every < node.MinStatusInterval || every > node.MaxStatusInterval {
			return usageError("--status-interval is %v, want %v to %v", every, node.MinStatusInterval, node.MaxStatusInterval)
		}

		memory := daemon.Memory()
		if most := daemon.MaxCacheBytes(memory) / mebibyte; *cacheMiB < 0 || *cacheMiB > most {
			return usageError("--cache-size is %d, want 0 for the default, or 1 to %d MiB, "+
				"which is the most that fits the memory of this machine or container", *cacheMiB, most)
		}
		cfg.MemoryLimit = cmp.Or(int64(memory), cfg.MemoryLimit)
		cfg.SetCacheSize(cmp.Or(*cacheMiB*mebibyte, daemon.DefaultCacheBytes(memory)))

		if *interval <= 0 {
			return usageError("--sync-interval is %v, want more than 0", *interval)
		}
		if *sync == "interval" {
			cfg.Node.SyncInterval = *interval
		}
		return configureLog(cmd, cfg, *format, *level)
	}
}

// configureLog gives cfg a log on standard error. format and level are the values of --log-format
// and --log-level.
func configureLog(cmd *cobra.Command, cfg *server.Config, format, level string) error {
	lowest, err := zapcore.ParseLevel(level)
	if err != nil {
		return usageError("--log-level is %q, want debug, info, warn or error", level)
	}
	lines := zap.NewProductionEncoderConfig()
	lines.EncodeTime = zapcore.RFC3339NanoTimeEncoder
	encoder := zapcore.NewConsoleEncoder(lines)
	if format == "json" {
		encoder = zapcore.NewJSONEncoder(lines)
	}
	log, queue := daemon.NewLog(encoder, diagnostics(cmd.ErrOrStderr()), lowest)
	cfg.Log = log
	cfg.DroppedLogLines = queue.Dropped
	return nil
}

// flushLog writes the last lines of log. If nothing reads them, it also discards the command's
// error message, so that the process can exit.
func flushLog(cmd *cobra.Command, log *zap.Logger) {
	if log.Sync() != nil {
		cmd.SetErr(io.Discard)
	}
}
