package sim

import (
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"
)

// A FaultKind is a class of faults. A seed leaves out each class with even chance, so that some
// runs meet one kind of trouble alone.
type FaultKind uint8

// The classes of faults. A, B, Permille and Amount are fields of Fault. A fault of messages affects
// what machines A send to machines B. With A alone it affects what crosses their border, and
// without either all messages.
const (
	Crash          FaultKind = iota // power fails at machines A; they start again at the end
	Pause                           // machines A stand still, clocks run on
	CutOneWay                       // what machines A send to machines B is lost
	CutRegion                       // whatever crosses the border of machines A, mostly a region, is lost
	Loss                            // Permille of all messages are lost
	Duplicate                       // Permille of all messages arrive twice
	Reorder                         // Permille of all messages are held back for up to Amount
	ClockStep                       // the wall clocks of machines A jump by Amount, for good
	ClockJump                       // the same beyond the maximum skew, until the end
	FalseSuspicion                  // machines B believe that machines A are gone
	Wipe                            // machine A loses its disk, and comes back at the end as another node of its name
	Forget                          // machine B is asked to remove machine A from the cluster, whatever that does
	FullDisk                        // the disks of machines A have no room to spare
	FailedSync                      // the next commit of machines A fails, and their nodes stop; they start again at the end
	SlowDisk                        // each commit of machines A takes Amount more
	Delay                           // messages take Amount longer, give or take Permille of that
	Clog                            // messages are held back until the end, and none is lost
	HalfOpen                        // messages are lost, and no node learns that the link is dead
	Corrupt                         // bits are flipped in Permille of all messages
	SlowProcess                     // machines A take Amount for each input and each read
	StalledDisk                     // no commit that machines A begin ends before the fault does
	Drift                           // the clocks of machines A gain Amount in each second
	Join                            // machines A are not there yet: they start at the end, for the first time
	Leave                           // machines A leave the cluster, and they or others in their place join from the end on
	Suspend                         // machines A sleep, and their monotonic clocks stand still
	Restore                         // at the end machines A get their disks back as they were at the start
	CopyDisk                        // another machine is started on a copy of machine A's disk, as the same node, until the end
	InitAgain                       // machine A loses its disk, and at the end an operator runs `cluster init` on its new node
	VoteCrash                       // power fails at machines A once they have sent a new vote or lease grant, and comes back soon
	SnapshotCrash                   // the same once they have sent a page of a snapshot that is not the last
	LeaseLoss                       // links lose the messages of leases in bursts, Permille of the time, and no others
	PageLoss                        // Permille of the pages of snapshots are lost
	RestoreBackup                   // a backup is taken at the start, and machine A restores it from the end on while clients write
	InterruptDrain                  // machine A is drained; unless it has left by the end, it restarts then or the drain is cancelled
	EpochLoss                       // Permille of the messages from which a node learns that an epoch is decided are lost
	ConcurrentInit                  // no machine creates the cluster by itself; from the start operators run `cluster init` on machines A
	randomKinds                     // plans are drawn from the kinds above

	// BitRot is no random kind, because what a machine shows then breaks promises until it is
	// repaired. The disks of machines A lose an entry or, with Permille, hold another value.
	BitRot = randomKinds
	// LoseMajority is not a random kind, because it must name at least half of the members. Machines A
	// lose their disks together. At the end they start on empty disks, and an operator recovers the cluster.
	LoseMajority = BitRot + 1
	faultKinds   = LoseMajority + 1
)

var faultNames = [faultKinds]string{"crash", "pause", "cut one way", "cut region", "loss", "duplicate", "reorder", "clock step", "clock jump", "false suspicion", "wipe", "forget", "full disk", "failed sync", "slow disk",
	"delay", "clog", "half open", "corrupt", "slow process", "stalled disk", "drift", "join", "leave", "suspend", "restore", "copy", "init again", "vote crash", "page crash", "lease loss", "page loss", "restore backup", "interrupt drain", "epoch loss", "concurrent init", "bit rot", "lose majority"}

func (k FaultKind) String() string { return faultNames[k] }

// affectsMessages reports whether k affects all messages where it names no machines.
func (k FaultKind) affectsMessages() bool {
	switch k {
	case Loss, Duplicate, Reorder, Delay, Clog, HalfOpen, Corrupt, LeaseLoss, PageLoss, EpochLoss:
		return true
	}
	return false
}

// ParseFaultKind returns the kind of that name.
func ParseFaultKind(name string) (FaultKind, bool) {
	for kind, n := range faultNames {
		if n == name {
			return FaultKind(kind), true
		}
	}
	return 0, false
}

// UnmarshalYAML reads the name of a kind. The YAML library also has hooks that get bytes. Each call
// of those reads the whole document, so a plan with thousands of faults would take minutes.
func (k *FaultKind) UnmarshalYAML(decode func(any) error) error {
	var text string
	if err := decode(&text); err != nil {
		return err
	}
	kind, known := ParseFaultKind(text)
	if !known {
		return fmt.Errorf("unknown kind of fault %q", text)
	}
	*k = kind
	return nil
}

// Abrupt is the Permille of a Crash that leaves nothing to chance. It strikes at once, and takes all that is
// not synced.
const Abrupt = 1000

// A Fault is one thing that goes wrong for a while.
type Fault struct {
	// ID names the fault in every draw that is made for it. It stays when other faults are taken
	// out of a plan.
	ID       uint64
	Kind     FaultKind
	At, For  time.Duration
	A, B     []int // machines, by number, sorted
	Permille int
	Amount   time.Duration
}

// IsAbrupt reports whether f is an Abrupt crash.
func (f *Fault) IsAbrupt() bool { return f.Kind == Crash && f.Permille == Abrupt }

func (f *Fault) String() string { return f.Describe(nil) }

// Describe returns f as text, with machines by these names, or by number if names is nil.
func (f *Fault) Describe(names []string) string {
	list := func(machines []int) string {
		var all []string
		for _, m := range machines {
			if names == nil {
				all = append(all, strconv.Itoa(m))
			} else {
				all = append(all, names[m])
			}
		}
		return strings.Join(all, ", ")
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%v %v", f.At, f.Kind)
	if len(f.A) > 0 {
		fmt.Fprintf(&b, " %s", list(f.A))
	}
	if len(f.B) > 0 {
		to := "→"
		if f.Kind == Forget || f.Kind == FalseSuspicion {
			to = "by"
		}
		fmt.Fprintf(&b, " %s %s", to, list(f.B))
	}
	if f.Permille > 0 && !f.IsAbrupt() {
		fmt.Fprintf(&b, " %d.%d%%", f.Permille/10, f.Permille%10)
	}
	if f.Amount != 0 {
		fmt.Fprintf(&b, " by %v", f.Amount)
	}
	fmt.Fprintf(&b, " for %v", f.For)
	return b.String()
}

// BlocksLink reports whether f loses what machine from sends to machine to.
func (f *Fault) BlocksLink(from, to int) bool {
	switch f.Kind {
	case CutOneWay:
		return slices.Contains(f.A, from) && slices.Contains(f.B, to)
	case CutRegion:
		return slices.Contains(f.A, from) != slices.Contains(f.A, to)
	}
	return false
}

// AffectsLink reports whether f, a fault of messages, affects what machine from sends to machine
// to.
func (f *Fault) AffectsLink(from, to int) bool {
	switch {
	case len(f.A) == 0:
		return true
	case len(f.B) == 0:
		return slices.Contains(f.A, from) != slices.Contains(f.A, to)
	}
	return slices.Contains(f.A, from) && slices.Contains(f.B, to)
}

// faultInterval is the part of a run in which a class of faults strikes at most once.
const faultInterval = 4 * time.Second

// MinNodesForCopy is the smallest cluster that survives a copied disk. The machine that is started
// on the copy loses its own disk, and the original may have to be removed.
const MinNodesForCopy = 5

// minNodesForForget is the smallest cluster that survives a lost disk while it removes a node that
// is up. One of two remaining members is no majority.
const minNodesForForget = 4

// Plan draws the faults of cfg.Seed. All of them end within cfg.For.
func (cfg Config) Plan() []Fault {
	cfg = cfg.Complete()
	if cfg.RemovesSilentMembers() {
		return cfg.regionSplit()
	}
	if plan := cfg.situation(); plan != nil {
		return plan
	}
	var plan []Fault
	for kind := range randomKinds {
		if cfg.leavesOut(kind) {
			continue
		}
		for i := range int(cfg.For / faultInterval) {
			id := uint64(kind)<<32 | uint64(i)
			if (kind == Join || kind == ConcurrentInit) && i > 0 {
				break // these happen once, at the start
			}
			if Happens(Rand(cfg.Seed, "fault strikes", id), 700) {
				plan = append(plan, cfg.randomFault(kind, id, time.Duration(i)*faultInterval))
			}
		}
	}
	if cfg.isMild() {
		plan = append(plan, cfg.mildFaults()...)
	} else {
		plan = append(plan, cfg.combinedFaults()...)
	}
	sort.SliceStable(plan, func(i, j int) bool { return plan[i].At < plan[j].At })
	return plan
}

// leavesOut reports whether the seed draws no single faults of a kind (Groce et al., "Swarm
// Testing", ISSTA 2012).
func (cfg Config) leavesOut(kind FaultKind) bool {
	random := Rand(cfg.Seed, "swarm", uint64(kind))
	switch {
	case kind == Forget && cfg.Nodes < minNodesForForget, kind == CopyDisk && cfg.Nodes < MinNodesForCopy:
		return true
	case cfg.Workloads != nil && (kind == RestoreBackup || kind == InterruptDrain):
		return true // scenarios have no such faults
	case kind == LeaseLoss, kind == PageLoss, kind == Join && cfg.isMild():
		return true // mildFaults draws them
	case kind == EpochLoss:
		return true // lateJoin draws it
	case cfg.isMild():
		return Happens(random, 950)
	}
	return Happens(random, 500)
}

// isMild reports whether the seed draws few faults. Other seeds draw about 50 in 20 s. Their nodes
// seldom have leases or collect garbage for long, and some bugs need that.
func (cfg Config) isMild() bool {
	return cfg.Workloads == nil && Happens(Rand(cfg.Seed, "mild"), 200)
}

// mildFaults disturbs one part of a cluster that works: its leases, or the snapshots of new members.
func (cfg Config) mildFaults() []Fault {
	const id = 1 << 61
	loss := Fault{ID: id, Kind: LeaseLoss, At: cfg.For / 5, For: cfg.For * 4 / 5, Permille: 300 + int(Below(Rand(cfg.Seed, "mild loss"), 400))}
	if cfg.Collection != Collect {
		return []Fault{loss}
	}
	loss.Kind = PageLoss
	// The others hear one member late, so their stable timestamps still rise after an admission.
	late := []int{1}
	plan := []Fault{loss, {
		ID: id + 1, Kind: Delay, At: loss.At, For: loss.For, A: late, B: cfg.otherMachines(late),
		Amount: Between(Rand(cfg.Seed, "mild delay"), 500*time.Millisecond, 1500*time.Millisecond),
	}}
	joinAt := Between(Rand(cfg.Seed, "mild join"), cfg.For/3, cfg.For*2/3)
	for i := max(MinNodes, cfg.Nodes-3); i < cfg.Nodes; i++ {
		plan = append(plan, Fault{ID: id + uint64(i), Kind: Join, For: joinAt, A: []int{i}})
	}
	return plan
}

// randomFault draws one fault that strikes in the interval that begins at from.
func (cfg Config) randomFault(kind FaultKind, id uint64, from time.Duration) Fault {
	rand := func(what string) uint64 { return Rand(cfg.Seed, what, id) }
	f := Fault{ID: id, Kind: kind}
	f.At = from + Between(rand("fault at"), 0, faultInterval/2)
	// Short faults are the most likely, because they strike while others last.
	f.For = Between(rand("fault for"), 10*time.Millisecond, Between(rand("fault at most"), 20*time.Millisecond, 2*faultInterval))
	f.For = min(f.For, cfg.For-f.At)
	machines := func(what string, most int) []int { return cfg.someMachines(rand(what), most) }
	// amount draws from least to a bound, which is drawn from low to high. So small ones are likely.
	amount := func(least, low, high time.Duration) time.Duration {
		return Between(rand("fault amount"), least, Between(rand("fault amount at most"), low, high))
	}
	f.A = machines("fault machines", 1+cfg.Nodes/3)
	switch kind {
	case SlowDisk:
		f.Amount = amount(10*time.Millisecond, 20*time.Millisecond, 2*time.Second)
	case SlowProcess:
		f.Amount = amount(100*time.Microsecond, time.Millisecond, 20*time.Millisecond)
	case ClockStep:
		f.Amount = Between(rand("fault amount"), -cfg.MaxSkew/4, cfg.MaxSkew/4)
	case ClockJump:
		f.Amount = Between(rand("fault amount"), -8*cfg.MaxSkew, 8*cfg.MaxSkew)
	case Drift:
		f.Amount = Between(rand("fault amount"), -maxFaultyDrift, maxFaultyDrift)
	case Join:
		f.At, f.For = 0, Between(rand("fault for"), cfg.For/100, cfg.For*2/3)
	case ConcurrentInit:
		f.At, f.For, f.A = 0, 0, machines("fault machines", cfg.Nodes)
	case FalseSuspicion:
		f.B = machines("fault observers", cfg.Nodes-1)
	case VoteCrash, SnapshotCrash: // it may take a while until they send that
		f.A, f.For = machines("fault machines", 1+cfg.Nodes/2), min(2*faultInterval, cfg.For-f.At)
	case Wipe, Leave, InterruptDrain, RestoreBackup, Restore, CopyDisk, InitAgain:
		f.A = machines("fault machines", 1)
	case Forget:
		f.A, f.B = machines("fault machines", 1), machines("fault asked", 1)
	case CutRegion:
		f.A = cfg.Topology.Machines(int(Below(rand("fault region"), uint64(cfg.Regions))))
	case CutOneWay, HalfOpen:
		f.A, f.B = machines("fault from", cfg.Nodes-1), machines("fault to", cfg.Nodes-1)
	case Delay:
		f.A, f.B = machines("fault from", cfg.Nodes-1), machines("fault to", cfg.Nodes-1)
		f.Amount = amount(10*time.Millisecond, 20*time.Millisecond, 2*time.Second)
		f.Permille = int(Below(rand("fault permille"), 1000))
	case Loss: // mostly light; at worst hardly anything comes through
		f.A, f.Permille = nil, 1+int(Below(rand("fault permille"), 1+Below(rand("fault permille at most"), 950)))
	case Duplicate, Corrupt:
		f.A, f.Permille = nil, 1+int(Below(rand("fault permille"), 400))
	case Reorder:
		f.A, f.Permille = nil, 1+int(Below(rand("fault permille"), 500))
		f.Amount = Between(rand("fault amount"), time.Millisecond, 2*time.Second)
	}
	return f
}

// someMachines picks from one to most machines. Each set of one size is as likely.
func (cfg Config) someMachines(random uint64, most int) []int {
	all := make([]int, cfg.Nodes)
	for i := range all {
		all[i] = i
	}
	n := 1 + int(Below(random, uint64(most)))
	for i := range n {
		random = Mix(random)
		j := i + int(Below(random, uint64(len(all)-i)))
		all[i], all[j] = all[j], all[i]
	}
	slices.Sort(all[:n])
	return all[:n]
}

func (f *Fault) validate(nodes int) error {
	if f.Kind >= faultKinds {
		return fmt.Errorf("sim: fault %d is of no known kind", f.ID)
	}
	if f.At < 0 || f.For < 0 {
		return fmt.Errorf("sim: fault %d begins at %v for %v, neither may be negative", f.ID, f.At, f.For)
	}
	if len(f.A) == 0 && !f.Kind.affectsMessages() {
		return fmt.Errorf("sim: fault %d is a %v of no machine, must name one", f.ID, f.Kind)
	}
	for _, set := range [][]int{f.A, f.B} {
		for _, i := range set {
			if i < 0 || i >= nodes {
				return fmt.Errorf("sim: fault %d names machine %d of %d", f.ID, i, nodes)
			}
		}
	}
	return nil
}

// regionSplit is the only fault of a run that removes silent members. All machines of a region but
// the first are cut off together, for half of the run.
func (cfg Config) regionSplit() []Fault {
	in := cfg.Topology.Machines(int(Below(Rand(cfg.Seed, "split region"), uint64(cfg.Regions))))
	return []Fault{{ID: 1, Kind: CutRegion, At: cfg.For * 2 / 5, For: cfg.For / 2, A: in[min(1, len(in)-1):]}}
}

// combinedFaults draws faults that come together, as they do in the world. The keys of their draws
// are their own.
func (cfg Config) combinedFaults() []Fault {
	var plan []Fault
	for i, of := range [...]func(id uint64, from time.Duration) []Fault{cfg.blackout, cfg.forgetTogether, cfg.flapping} {
		if Happens(Rand(cfg.Seed, "calamity", uint64(i)), 500) {
			continue
		}
		id := uint64(1)<<62 | uint64(i)<<32
		from := Between(Rand(cfg.Seed, "calamity at", id), 0, cfg.For/2)
		plan = append(plan, of(id, from)...)
	}
	return plan
}

// forgetTogether cuts machines off together, and makes the others remove them together. Mostly
// these are some of one region, or all.
func (cfg Config) forgetTogether(id uint64, from time.Duration) []Fault {
	most := (cfg.Nodes - 1) / 2
	if cfg.Nodes < minNodesForForget || most < 2 {
		return nil
	}
	rand := func(what string) uint64 { return Rand(cfg.Seed, what, id) }
	lost := cfg.Topology.Machines(int(Below(rand("forsaken region"), uint64(cfg.Regions))))
	if len(lost) < 2 {
		lost = cfg.someMachines(rand("forsaken machines"), most)
	}
	lost = lost[:min(len(lost), 2+int(Below(rand("forsaken"), uint64(most-1))))]
	from /= 2 // the region needs time to find other grantors
	span := Between(rand("forsaken for"), (cfg.For-from)/2, cfg.For-from)
	plan := []Fault{{ID: id, Kind: CutRegion, At: from, For: span, A: lost}}
	// An operator asks again, in case other members are silent too.
	for try := range 3 {
		after := Between(rand("forsaken after"), 0, span/4) + time.Duration(try)*span/5
		plan = append(plan, Fault{ID: id + 1 + uint64(try), Kind: Forget, At: from + after, For: time.Millisecond, A: lost, B: cfg.otherMachines(lost)[:1]})
	}
	return plan
}

// flapping breaks and mends the links within a region all the time, each in one direction. So its
// nodes disagree on which are there, and its leases change hands fast.
func (cfg Config) flapping(id uint64, from time.Duration) []Fault {
	region := cfg.Topology.Machines(int(Below(Rand(cfg.Seed, "flapping region", id), uint64(cfg.Regions))))
	if len(region) < 3 {
		return nil
	}
	var plan []Fault
	for ; from < cfg.For; id++ {
		rand := func(what string) uint64 { return Rand(cfg.Seed, what, id) }
		i := int(Below(rand("flapping from"), uint64(len(region))))
		j := i + 1 + int(Below(rand("flapping to"), uint64(len(region)-1)))
		span := Between(rand("flapping for"), 300*time.Millisecond, 2*time.Second)
		plan = append(plan, Fault{ID: id, Kind: CutOneWay, At: from, For: min(span, cfg.For-from), A: region[i : i+1], B: []int{region[j%len(region)]}})
		from += Between(rand("flapping again"), 100*time.Millisecond, 800*time.Millisecond)
	}
	return plan
}

// blackout cuts the power of all machines. The first one comes back last, perhaps without its disk.
func (cfg Config) blackout(id uint64, from time.Duration) []Fault {
	rand := func(what string) uint64 { return Rand(cfg.Seed, what, id) }
	first, kind := []int{0}, Crash
	if Happens(rand("blackout takes a disk"), 500) {
		kind = Wipe
	}
	left := cfg.For - from
	span := Between(rand("blackout for"), left/1000, left/5)
	return []Fault{
		{ID: id, Kind: Crash, At: from, For: span, A: cfg.otherMachines(first)},
		{ID: id + 1, Kind: kind, At: from, For: Between(rand("first is gone for"), span, left), A: first},
	}
}

// otherMachines returns all machines except some, which are sorted.
func (cfg Config) otherMachines(some []int) []int {
	var rest []int
	for i := range cfg.Nodes {
		if !slices.Contains(some, i) {
			rest = append(rest, i)
		}
	}
	return rest
}

// maxFaultyDrift is how much a clock gains or loses in each second because of a fault. Three such
// faults may overlap, and leases allow for 24 ms on either side.
const maxFaultyDrift = 8 * time.Millisecond
