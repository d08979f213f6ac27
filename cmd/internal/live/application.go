package live

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"hearsay/cmd/internal/command"
	"hearsay/cmd/internal/proxy"
	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/server/chaos"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/consistency/application"
)

// An Application is a command that uses the cluster during a run. It starts when the scenario's
// warmup ends, and reaches the nodes through a proxy.Proxy. The rest of the scenario begins with
// its first request.
type Application struct {
	Args []string
	// Grace is how long the command may take to send its first request, and how long it may
	// continue after the scenario has ended. It is then stopped, and counts as failed.
	Grace time.Duration
	// Output receives the command's standard output and standard error.
	Output io.Writer
}

// applicationConnections is how many idle connections to each node are kept for an Application.
const applicationConnections = 256

// An applicationRun is an Application during one run.
type applicationRun struct {
	*Application
	proxy *proxy.Proxy
	stop  context.CancelFunc
	done  chan struct{} // closed when all processes of the command have ended

	// These fields are valid once done is closed.
	ended   time.Time
	err     error
	stopped bool // the command did not end by itself
}

// applicationNamespace returns the namespace for the cluster's Application. If the scenario has no
// clients, that is own, the namespace whose replicas the run examines. Otherwise the application
// gets another one, so that it neither sees nor disturbs the keys of those clients.
func (c *Cluster) applicationNamespace(ctx context.Context, cfg sim.Config, own runNamespace) (runNamespace, error) {
	if c.Application == nil || cfg.Sessions == 0 {
		return own, nil
	}
	return c.prepareNamespace(ctx, own.title+"-application", cfg.Profile)
}

// startApplication waits for the warmup, starts the command, and waits for its first request. It
// then sets the clock of the run so that this request came at the end of the warmup, because a
// command that is slow to start would otherwise miss the faults. The caller must call
// closeApplication.
func (r *run) startApplication(ctx context.Context, ns runNamespace, onProgress func(time.Duration) error) error {
	a := r.cluster.Application
	if a == nil {
		return nil
	}
	for _, f := range backgroundFaults(r.cfg, min(r.cfg.For+a.Grace, chaos.MaxFor)) {
		if err := r.send(ctx, f); err != nil {
			return fmt.Errorf("set the clocks and the packet loss: %w", err)
		}
	}
	warmup, cancel := context.WithDeadline(ctx, r.client.start.Add(r.cfg.Warmup))
	defer cancel()
	if err := r.await(warmup.Done(), nil, r.cfg.Warmup, onProgress); err != nil {
		return err
	}

	cfg := proxy.Config{
		Home:         r.cfg.Topology.Home,
		Transport:    r.client.transport,
		Namespace:    []string{ns.id, ns.title},
		FirstAt:      r.cfg.Warmup,
		Faults:       r.cfg.Faults,
		Seed:         r.cfg.Seed,
		CollectAfter: node.DefaultConfig().Gossip.GCMinAge,
	}
	for _, n := range r.cluster.Nodes {
		cfg.Nodes = append(cfg.Nodes, n.API)
	}
	p, err := proxy.Start(cfg)
	if err != nil {
		return err
	}

	app := &applicationRun{Application: a, proxy: p, done: make(chan struct{})}
	line := command.Line{Args: a.Args, Env: environment(r.cfg, p.URLs, ns.id)}
	ctx, app.stop = context.WithCancel(ctx)
	r.app = app
	go func() {
		defer close(app.done)
		defer p.Close()
		app.err = line.Run(ctx, a.Output, nil)
		app.ended = time.Now()
		app.stopped = ctx.Err() != nil
	}()
	grace := time.AfterFunc(a.Grace, app.stop)
	defer grace.Stop()
	if err := r.await(p.Began(), app.done, r.cfg.Warmup, onProgress); err != nil {
		return err
	}
	r.client.start = p.Origin()
	return nil
}

// await reports progress until a or b is closed; b may be nil. The time that it reports stops at
// limit.
func (r *run) await(a, b <-chan struct{}, limit time.Duration, onProgress func(time.Duration) error) error {
	tick := time.Tick(watchInterval)
	for waiting := true; waiting; {
		select {
		case <-a:
			waiting = false
		case <-b:
			waiting = false
		case <-tick:
		}
		if err := onProgress(min(r.now(), limit)); err != nil {
			return err
		}
	}
	return nil
}

// closeApplication stops the command if it is still running, and waits until its processes are
// gone.
func (r *run) closeApplication() {
	if r.app != nil {
		r.app.stop()
		<-r.app.done
	}
}

var notInVariable = regexp.MustCompile(`[^A-Z0-9]`)

// environment returns the variables that tell the command about the cluster. urls is indexed by
// machine. The names of the lists avoid HEARSAY_NODES and HEARSAY_REGIONS, which would set flags of
// any hearsay command that the application runs.
func environment(cfg sim.Config, urls []string, namespaceID string) []string {
	env := []string{
		"HEARSAY_API=" + urls[0],
		"HEARSAY_NAMESPACE_ID=" + namespaceID,
		"HEARSAY_URLS=" + strings.Join(urls, ","),
		"HEARSAY_REGION_NAMES=" + strings.Join(cfg.Topology.Regions, ","),
		fmt.Sprintf("HEARSAY_RUN_SECONDS=%g", (cfg.For - cfg.Warmup).Seconds()),
		"CLOUDFLARE_API_BASE_URL=" + urls[0] + "/client/v4", // for wrangler
		"CLOUDFLARE_BASE_URL=" + urls[0] + "/client/v4",     // for Cloudflare's SDKs
	}
	for region, name := range cfg.Topology.Regions {
		var here []string
		for _, machine := range cfg.Topology.Machines(region) {
			here = append(here, urls[machine])
		}
		variable := "HEARSAY_URLS_" + notInVariable.ReplaceAllString(strings.ToUpper(name), "_")
		env = append(env, variable+"="+strings.Join(here, ","))
	}
	return env
}

// idle reports whether the command has ended in a run that has no other clients. The remaining
// faults would then test nothing.
func (r *run) idle() bool { return r.app != nil && r.cfg.Sessions == 0 && isClosed(r.app.done) }

// finish runs after the faults are healed. It waits for the replicas to converge, and for the
// command to end.
func (r *run) finish(ctx context.Context, onProgress func(time.Duration) error) error {
	if r.app == nil {
		return r.settle(ctx, onProgress)
	}
	grace := time.AfterFunc(r.app.Grace, r.app.stop)
	defer grace.Stop()
	awaitCommand := func() error { return r.await(r.app.done, nil, math.MaxInt64, onProgress) }
	if r.cfg.Sessions > 0 {
		if err := r.settle(ctx, onProgress); err != nil {
			return err
		}
		return awaitCommand()
	}
	// The replicas cannot be compared while the application still writes to their namespace.
	if err := awaitCommand(); err != nil {
		return err
	}
	return r.settle(ctx, onProgress)
}

// applicationResult analyzes the requests of the command, which has ended. It returns nil if the
// run has no command. If the scenario has no clients of its own, the requests also become the
// operations of the run, to which the scenario's assertions and the charts of the report apply.
func (r *run) applicationResult() *application.Result {
	if r.app == nil {
		return nil
	}
	h := &consistency.History{}
	for machine, name := range r.cfg.NodeIDs() {
		h.Node(name, r.cfg.Topology.Regions[r.cfg.Topology.Home[machine]])
	}
	recording := r.app.proxy.Recording(h)
	result := recording.Result
	result.Command = command.Line{Args: r.app.Args}.String()
	ended := r.app.ended.Sub(r.client.start)
	v := r.app.verdict(r.cfg, ended, recording)
	if r.interrupted && r.app.stopped {
		v = uncheckedVerdict(wasInterrupted)
	}
	result.Passed = v.passed
	result.Unchecked = v.unchecked
	result.Message = v.message

	if r.cfg.Sessions == 0 {
		for _, op := range recording.Own {
			op.Version = r.client.shiftVersion(op.Version)
			r.record(op)
		}
		for _, op := range r.unknown { // recordWrites would identify these writes by their values, which may repeat
			r.hooks.Record(op)
		}
		r.unknown = nil
	}
	return result
}

// faultsBefore returns the faults of cfg that begin no later than at.
func faultsBefore(cfg sim.Config, at time.Duration) []sim.Fault {
	return slices.DeleteFunc(slices.Clone(cfg.Faults), func(f sim.Fault) bool { return f.At > at })
}

// A verdict says whether a command has shown that it works under the faults of a run. A command
// that has neither passed nor gone unchecked has failed.
type verdict struct {
	passed    bool
	unchecked bool // the run proves nothing about the command
	message   string
}

func failedVerdict(format string, args ...any) verdict {
	return verdict{message: fmt.Sprintf(format, args...)}
}

func uncheckedVerdict(format string, args ...any) verdict {
	return verdict{unchecked: true, message: fmt.Sprintf(format, args...)}
}

// refusedVerdict is the verdict on a command none of whose reads or writes succeeded. Load
// generators such as k6 exit with 0 whatever the responses are.
func refusedVerdict(requests string, refusal *kv.Error) verdict {
	remedy := "correct its requests"
	if refusal.Code == kv.CodeNamespaceNotFound {
		remedy = "have it use the namespace in $HEARSAY_NAMESPACE_ID"
	}
	return uncheckedVerdict("none of its %s succeeded under the faults, and a node refused one with %d (%s); %s",
		requests, refusal.Status, refusal.Reason, remedy)
}

// verdict judges the command under the faults of cfg. ended is the time of the run at which it
// ended.
func (a *applicationRun) verdict(cfg sim.Config, ended time.Duration, recording proxy.Recording) verdict {
	exposure := recording.Exposure
	exit, exited := errors.AsType[*exec.ExitError](a.err)
	isMissed := func(f sim.Fault) bool { return ended < f.At && f.At < cfg.For }
	switch {
	case a.stopped && exposure == proxy.NoRequest:
		return uncheckedVerdict("it sent no request within %v, and was stopped; "+
			"have it use the URLs in $HEARSAY_URLS, or raise --grace", a.Grace)
	case a.stopped:
		return failedVerdict("it was still running %v after the end of the scenario, "+
			"and was stopped; raise --grace if it needs more time", a.Grace)
	case exited && exit.Exited():
		return failedVerdict("it exited with code %d", exit.ExitCode())
	case a.err != nil:
		return failedVerdict("it failed: %v", a.err)
	case exposure == proxy.NoRequest:
		return uncheckedVerdict("it sent no request to the cluster; have it use the URLs in $HEARSAY_URLS")
	case exposure == proxy.NoKeys:
		return uncheckedVerdict("none of its requests read or wrote a key; have it use the namespace in $HEARSAY_NAMESPACE_ID")
	case recording.RefusedWrite != nil:
		return refusedVerdict("writes", recording.RefusedWrite)
	case recording.RefusedRead != nil:
		return refusedVerdict("reads", recording.RefusedRead)
	case len(cfg.Faults) == 0: // there was no fault to meet
	case slices.ContainsFunc(cfg.Faults, isMissed):
		after := (ended - cfg.Warmup).Round(time.Millisecond)
		return uncheckedVerdict("it ended %v after its first request, before the last fault began; "+
			"have it work for $HEARSAY_RUN_SECONDS, or begin the faults earlier", after)
	case exposure == proxy.OutsideFault:
		return uncheckedVerdict("it sent no valid request while a fault was active; " +
			"have it work for $HEARSAY_RUN_SECONDS, or make the faults longer")
	case exposure == proxy.OutOfReach:
		return uncheckedVerdict("it missed faults, because they acted neither in nor between the regions that it used; " +
			"have it send valid requests in each region, with the URLs in $HEARSAY_URLS_REGION")
	case exposure == proxy.Spared:
		return uncheckedVerdict("the client faults hit none of its requests; apply them to the nodes that it uses, or raise their p")
	}
	return verdict{passed: true, message: "it exited with code 0"}
}
