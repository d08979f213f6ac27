package scenario

import (
	"fmt"
	"slices"
	"time"

	"github.com/goccy/go-yaml/ast"

	"hearsay/sim"
)

// maxFaults limits a plan.
const maxFaults = 10_000

// A planner turns the faults of a file into a plan.
type planner struct {
	src      *source
	regions  []region
	names    []string // of the machines
	regionOf []int
	run      time.Duration
	plan     []sim.Fault
	faultIDs []string // by fault in the file
}

type faultAction struct {
	name string
	kind sim.FaultKind
	// read adds the fault to the plan, with the fields that o has for it.
	read func(p *planner, o *object, f sim.Fault)
}

var faultActions = [...]faultAction{
	{"net.cut", sim.CutOneWay, (*planner).cut},
	{"net.delay", sim.Delay, (*planner).delay},
	{"net.loss", sim.Loss, (*planner).share},
	{"net.dup", sim.Duplicate, (*planner).share},
	{"net.reorder", sim.Reorder, (*planner).share},
	{"net.corrupt", sim.Corrupt, (*planner).share},
	{"net.clog", sim.Clog, (*planner).traffic},
	{"net.swizzle", sim.Clog, (*planner).swizzle},
	{"net.half_open", sim.HalfOpen, (*planner).traffic},
	{"proc.crash", sim.Crash, (*planner).crash},
	{"proc.pause", sim.Pause, (*planner).on},
	{"proc.suspend", sim.Suspend, (*planner).on},
	{"proc.slow", sim.SlowProcess, (*planner).by},
	{"proc.wipe", sim.Wipe, (*planner).wipe},
	{"proc.restore", sim.Restore, (*planner).on},
	{"proc.clone", sim.CopyDisk, (*planner).on},
	{"disk.slow", sim.SlowDisk, (*planner).by},
	{"disk.stall", sim.StalledDisk, (*planner).on},
	{"disk.full", sim.FullDisk, (*planner).on},
	{"disk.fsync_fail", sim.FailedSync, (*planner).on},
	{"clock.step", sim.ClockJump, (*planner).by},
	{"clock.drift", sim.Drift, (*planner).drift},
	{"member.join", sim.Join, (*planner).join},
	{"member.forget", sim.Forget, (*planner).forget},
	{"member.leave", sim.Leave, (*planner).on},
	{"member.suspect", sim.FalseSuspicion, (*planner).suspect},
}

func (p *planner) on(o *object, f sim.Fault) {
	f.A = p.machines(o, "on", f.ID)
	p.add(f)
}

func (p *planner) by(o *object, f sim.Fault) {
	least := int64(1)
	if f.Kind == sim.ClockJump {
		least = -int64(time.Hour)
	}
	o.require("by", "50ms")
	f.Amount = time.Duration(o.value("by", nanoseconds, 0, least, int64(time.Hour)))
	p.on(o, f)
}

func (p *planner) restart(o *object, f sim.Fault) {
	f.For = o.duration("restart_after", f.For)
	p.on(o, f)
}

func (p *planner) crash(o *object, f sim.Fault) {
	if o.flag("abrupt", false) {
		f.Permille = sim.Abrupt
	}
	p.restart(o, f)
}

func (p *planner) wipe(o *object, f sim.Fault) {
	if disks := len(p.machines(o, "on", f.ID)); 2*disks >= len(p.names) {
		p.src.fail(position(o.fields["on"], o.node), "%s wipes %d of %d nodes, want less than half: a cluster cannot recover from more", o.path, disks, len(p.names))
	}
	if o.flag("bootstrap", false) {
		f.Kind = sim.BootstrapAgain
	}
	p.restart(o, f)
}

func (p *planner) drift(o *object, f sim.Fault) {
	f.Amount = time.Duration(o.number("ppm", 500, -100_000, 100_000)) * time.Microsecond
	p.on(o, f)
}

func (p *planner) join(o *object, f sim.Fault) {
	f.At, f.For = 0, f.At
	p.on(o, f)
}

func (p *planner) forget(o *object, f sim.Fault) {
	f.B = p.machines(o, "asks", f.ID)
	p.on(o, f)
}

func (p *planner) suspect(o *object, f sim.Fault) {
	f.B = p.machines(o, "by", f.ID)
	p.on(o, f)
}

// share affects a share of the messages.
func (p *planner) share(o *object, f sim.Fault) {
	o.require("p", "5%")
	f.Permille = int(o.value("p", millionths, 0, 1000, 1_000_000) / 1000)
	if f.Kind == sim.Reorder {
		f.Amount = o.duration("window", 100*time.Millisecond)
	}
	p.between(o, f)
}

func (p *planner) delay(o *object, f sim.Fault) {
	f.Amount, f.Permille = o.duration("by", 100*time.Millisecond), int(o.share("jitter", 0)/1000)
	p.traffic(o, f)
}

// traffic affects all messages between some machines.
func (p *planner) traffic(o *object, f sim.Fault) {
	if o.swarm && !o.has("link") {
		f.A = p.isolatedMachines(o, f.ID)
		p.add(f)
		return
	}
	p.between(o, f)
}

func (o *object) faultAction() *faultAction {
	do := o.text("do")
	message := fmt.Sprintf("has do: %q", do)
	if do == "" {
		message = "has no do"
	}
	var names []string
	for i := range faultActions {
		if faultActions[i].name == do {
			return &faultActions[i]
		}
		names = append(names, faultActions[i].name)
	}
	o.src.fail(position(o.fields["do"], o.node), "%s %s%s", o.path, message, suggest(do, names))
	return nil
}

func (p *planner) faults(items []ast.Node, variant Variant) {
	for i, n := range items {
		o := p.src.object(n, fmt.Sprintf("faults[%d]", i))
		id := o.text("id")
		if id != "" && slices.Contains(p.faultIDs, id) {
			p.src.fail(o.fields["id"], "duplicate fault id %s", id)
		}
		p.faultIDs = append(p.faultIDs, id)
		at, lasts := o.duration("at", 0), o.duration("for", time.Second)
		if at >= p.run && at > 0 {
			p.src.fail(o.fields["at"], "%s begins at %v, but the run ends after %v", o.path, at, p.run)
		}
		if o.has("every") != o.has("until") {
			p.src.fail(n, "%s needs both every and until", o.path)
		}
		every := o.duration("every", 0)
		until := o.duration("until", at)
		v := o.faultAction()
		if v == nil {
			return
		}
		if every > 0 && (until-at)/every > maxFaults {
			p.src.fail(n, "%s repeats %d times, want at most %d", o.path, (until-at)/every, maxFaults)
			return
		}
		before := len(p.plan)
		for round := uint64(0); ; round++ {
			v.read(p, o, sim.Fault{Kind: v.kind, ID: uint64(i+1)<<32 | round<<12, At: at, For: lasts})
			if at += every; every == 0 || at > until || p.src.err != nil {
				break
			}
		}
		if !o.in("when").applies(variant) {
			p.plan = p.plan[:before]
		}
		o.noteDefaultDuration(v, lasts)
		o.done()
	}
}

// noteDefaultDuration notes that a fault has no duration, because its author may want it to be
// permanent.
func (o *object) noteDefaultDuration(v *faultAction, by time.Duration) {
	field := "for"
	switch {
	case v.name == "member.forget" || v.name == "member.join" || o.has("for"):
		return
	case slices.Contains(o.asked, "restart_after"):
		field = "restart_after"
	}
	if !o.has(field) {
		o.src.note(o.node, "%s has no %s, so it lasts %v", o.path, field, by)
	}
}

func (p *planner) add(f sim.Fault) {
	if len(p.plan) < maxFaults {
		p.plan = append(p.plan, f)
	}
}

// afterWarmup shifts the plan by the warmup. Nodes that join later are absent from the start.
func (p *planner) afterWarmup(warmup time.Duration) []sim.Fault {
	plan := slices.Clone(p.plan)
	for i := range plan {
		if f := &plan[i]; f.Kind == sim.Join {
			f.For += warmup
		} else {
			f.At += warmup
		}
	}
	return append([]sim.Fault{}, plan...) // not nil: for nil the seed would draw faults
}

// cut cuts a link in one or both directions, or the links of a shape.
func (p *planner) cut(o *object, f sim.Fault) {
	for i, w := range p.directions(o, f.ID) {
		cut := f
		cut.ID, cut.A, cut.B = f.ID+uint64(i), w.from, w.to
		p.add(cut)
	}
}

// between applies f to a link, to the traffic between some machines and the others, or to all
// messages.
func (p *planner) between(o *object, f sim.Fault) {
	if !o.has("link") {
		if o.has("on") {
			f.A = p.isolatedMachines(o, f.ID)
		}
		p.add(f)
		return
	}
	for i, w := range p.link(o, f.ID) {
		f.ID, f.A, f.B = f.ID+uint64(i), w.from, w.to
		p.add(f)
	}
}

// swizzle clogs machines one by one and releases them in another order, like FoundationDB's
// simulator.
func (p *planner) swizzle(o *object, f sim.Fault) {
	half := uint64(f.For/2) + 1
	for i, m := range p.machines(o, "on", f.ID) {
		clog := f
		clog.ID, clog.A = f.ID+uint64(i), []int{m}
		clog.At += time.Duration(sim.Rand(p.src.seed, "scenario clogged", clog.ID) % half)
		clog.For = f.At + f.For - clog.At - time.Duration(sim.Rand(p.src.seed, "scenario released", clog.ID)%half)
		p.add(clog)
	}
}

func sorted(machines []int) []int {
	machines = slices.Clone(machines)
	slices.Sort(machines)
	return machines
}
