package scenario

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/goccy/go-yaml/ast"

	"hearsay/sim"
)

// maxFaults limits a plan.
const maxFaults = 10_000

// A planner turns the faults of a file into a plan.
type planner struct {
	*reader
	topology *sim.Topology
	names    []string // of the machines
	run      time.Duration
	plan     []sim.Fault // never nil, because for nil the seed would draw faults
	faultIDs []string    // by fault in the file
}

// A faultAction is a value of do.
type faultAction struct {
	name   string
	kind   sim.FaultKind
	fields string // beside those of all faults
}

var faultActions = [...]faultAction{
	{"net.cut", sim.CutOneWay, "link shape on"},
	{"net.delay", sim.Delay, "by jitter link on"},
	{"net.loss", sim.Loss, "p link on"},
	{"net.dup", sim.Duplicate, "p link on"},
	{"net.reorder", sim.Reorder, "p window link on"},
	{"net.corrupt", sim.Corrupt, "p link on"},
	{"net.clog", sim.Clog, "link on"},
	{"net.swizzle", sim.Clog, "on"},
	{"net.half_open", sim.HalfOpen, "link on"},
	{"proc.crash", sim.Crash, "abrupt restart_after on"},
	{"proc.pause", sim.Pause, "on"},
	{"proc.suspend", sim.Suspend, "on"},
	{"proc.slow", sim.SlowProcess, "by on"},
	{"proc.wipe", sim.Wipe, "init restart_after on"},
	{"proc.restore", sim.Restore, "on"},
	{"proc.clone", sim.CopyDisk, "on"},
	{"disk.slow", sim.SlowDisk, "by on"},
	{"disk.stall", sim.StalledDisk, "on"},
	{"disk.full", sim.FullDisk, "on"},
	{"disk.fsync_fail", sim.FailedSync, "on"},
	{"clock.step", sim.ClockJump, "by on"},
	{"clock.drift", sim.Drift, "ppm on"},
	{"member.join", sim.Join, "on"},
	{"member.forget", sim.Forget, "asks on"},
	{"member.leave", sim.Leave, "on"},
	{"member.suspect", sim.FalseSuspicion, "by on"},
}

func (a faultAction) takes(name string) bool { return slices.Contains(strings.Fields(a.fields), name) }

// A fault is an item of faults or of swarm.plan.
type fault struct {
	faultSpec
	node ast.Node
}

// action returns the row of s.Do. It reports a field that is neither in the row nor in common.
func (p *planner) action(s *fault, common string) faultAction {
	do := p.text(s.Do)
	var names []string
	for _, a := range faultActions {
		if names = append(names, a.name); a.name != do {
			continue
		}
		if s.Link != nil && a.takes("link") || s.Shape != nil && a.takes("shape") { // each replaces on
			a.fields = strings.TrimSuffix(a.fields, " on")
		}
		p.only(s.node, strings.Fields(common+" "+a.fields)...)
		return a
	}
	if do == "" {
		p.reject(s.node, "has no do%s", suggest(do, names))
	}
	p.fail(s.Do, "%s has do: %q%s", pathOf(s.node), do, suggest(do, names))
	return faultAction{}
}

func (p *planner) faults(faults list[faultSpec]) {
	for i, n := range items(faults) {
		s := &fault{decode[faultSpec](p.reader, n), n}
		action, id := p.action(s, "do id at for every until when"), p.text(s.ID)
		at, lasts := p.duration(s.At, 0), p.duration(s.For, time.Second)
		every, until := p.duration(s.Every, 0), p.duration(s.Until, at)
		switch {
		case id != "" && slices.Contains(p.faultIDs, id):
			p.fail(s.ID, "duplicate fault id %s", id)
		case at >= p.run && at > 0:
			p.fail(s.At, "%s begins at %v, but the run ends after %v", pathOf(n), at, p.run)
		case (s.Every == nil) != (s.Until == nil):
			p.reject(n, "needs both every and until")
		case every > 0 && (until-at)/every > maxFaults:
			p.reject(n, "repeats %d times, want at most %d", (until-at)/every, maxFaults)
		}
		p.faultIDs = append(p.faultIDs, id)
		before := len(p.plan)
		for round := uint64(0); p.err == nil; round++ {
			p.strike(s, action, sim.Fault{ID: uint64(i+1)<<32 | round<<12, At: at, For: lasts})
			if at += every; every == 0 || at > until {
				break
			}
		}
		if !p.applies(s.When) {
			p.plan = p.plan[:before]
		}
	}
}

// strike adds one occurrence of s to the plan. f has its id and its time.
func (p *planner) strike(s *fault, a faultAction, f sim.Fault) {
	// The author of a fault without a duration may want it to be permanent.
	if s.For == nil && s.RestartAfter == nil && a.kind != sim.Forget && a.kind != sim.Join {
		missing := "for"
		if a.takes("restart_after") {
			missing = "restart_after"
		}
		p.note(s.node, "%s has no %s, so it lasts %v", pathOf(s.node), missing, f.For)
	}
	f.Kind = a.kind
	p.parameters(s, &f)
	switch {
	case a.name == "net.swizzle":
		p.swizzle(s, f)
	case a.takes("link"):
		for i, d := range p.directions(s, a, f.ID) {
			part := f
			part.ID, part.A, part.B = f.ID+uint64(i), d.from, d.to
			p.add(part)
		}
	default:
		f.A = p.machines(s.node, "on", f.ID)
		if a.kind == sim.Wipe && 2*len(f.A) >= len(p.names) {
			p.fail(cmp.Or(s.On, s.node), "%s wipes %d of %d nodes, want less than half: a cluster cannot recover from more", pathOf(s.node), len(f.A), len(p.names))
		}
		p.add(f)
	}
	if len(p.plan) > maxFaults {
		p.reject(s.node, "brings the run to more than %d faults: use fewer", maxFaults)
	}
}

// parameters reads all fields of s but its time and its targets.
func (p *planner) parameters(s *fault, f *sim.Fault) {
	f.For = p.duration(s.RestartAfter, f.For)
	switch f.Kind {
	case sim.Reorder:
		f.Amount = p.duration(s.Window, 100*time.Millisecond)
		fallthrough
	case sim.Loss, sim.Duplicate, sim.Corrupt:
		p.require(s.node, "p", "5%")
		f.Permille = int(p.number(s.P, millionths, 0, 1000, 1_000_000) / 1000)
	case sim.Delay:
		f.Amount, f.Permille = p.duration(s.By, 100*time.Millisecond), int(p.share(s.Jitter, 0)/1000)
	case sim.SlowProcess, sim.SlowDisk:
		p.require(s.node, "by", "50ms")
		f.Amount = p.durationIn(s.By, 0, 1, time.Hour)
	case sim.ClockJump:
		p.require(s.node, "by", "50ms")
		f.Amount = p.durationIn(s.By, 0, -time.Hour, time.Hour)
	case sim.Drift:
		f.Amount = time.Duration(p.number(s.PPM, whole, 500, -100_000, 100_000)) * time.Microsecond
	case sim.Join:
		f.At, f.For = 0, f.At
	case sim.Forget:
		f.B = p.machines(s.node, "asks", f.ID)
	case sim.FalseSuspicion:
		f.B = p.machines(s.node, "by", f.ID)
	}
	if p.flag(s.Abrupt, false) {
		f.Permille = sim.Abrupt
	}
	if p.flag(s.Init, false) {
		f.Kind = sim.InitAgain
	}
}

// swizzle clogs machines one by one and releases them in another order, like FoundationDB's
// simulator.
func (p *planner) swizzle(s *fault, f sim.Fault) {
	half := uint64(f.For/2) + 1
	for i, m := range p.machines(s.node, "on", f.ID) {
		clog := f
		clog.ID, clog.A = f.ID+uint64(i), []int{m}
		clog.At += time.Duration(sim.Rand(p.seed, "scenario clogged", clog.ID) % half)
		clog.For = f.At + f.For - clog.At - time.Duration(sim.Rand(p.seed, "scenario released", clog.ID)%half)
		p.add(clog)
	}
}

func (p *planner) add(f sim.Fault) { p.plan = append(p.plan, f) }

// afterWarmup shifts the plan by the warmup. Nodes that join later are absent from the start.
func (p *planner) afterWarmup(warmup time.Duration) []sim.Fault {
	for i := range p.plan {
		if f := &p.plan[i]; f.Kind == sim.Join {
			f.For += warmup
		} else {
			f.At += warmup
		}
	}
	return p.plan
}
