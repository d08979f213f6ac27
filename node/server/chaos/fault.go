package chaos

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/node/fault"
	"hearsay/node/wan"
)

// Supports returns nil if real nodes can emulate s, and otherwise an error that says why not.
func Supports(s fault.Spec) error {
	if _, ok := netRule(s); ok {
		return nil
	}
	if s.Kind().IsClient() {
		return fmt.Errorf("%s: %w", s.Kind().Name, fault.ErrNeedsApplication)
	}
	if s == (fault.ProcWipe{Init: true}) {
		return errors.New("proc.wipe: only the simulator implements init")
	}
	switch s.(type) {
	case fault.ClockStep, fault.ClockDrift, fault.DiskSlow, fault.DiskStall, fault.DiskFsyncFail, fault.DiskFull: // see Machine
		return nil
	case fault.ProcCrash, fault.ProcPause, fault.ProcWipe, fault.MemberLeave: // see Process
		return nil
	case fault.NetReset:
		return errors.New("net.reset: only the simulator and 'hearsay chaos run --real-faults' implement this fault")
	case fault.NetDrop, fault.NetDup, fault.NetReorder, fault.NetCorrupt:
		return fmt.Errorf("%s: real nodes use TCP, which hides this fault", s.Kind().Name)
	}
	return fmt.Errorf("%s: only the simulator implements this fault", s.Kind().Name)
}

// MaxFor is the longest that a fault can last on a real node.
const MaxFor = 24 * time.Hour

const (
	maxNames  = 1024 // maximum number of node and region names in one fault
	maxName   = 64   // maximum length of such a name, in bytes
	maxGroups = 64   // maximum number of groups in a partition; the rule for each lists all the others
	maxID     = 64   // maximum length of a fault's ID, in bytes
)

// Validate checks that f is valid, that real nodes can emulate it, and that it is within the limits
// of a [Controller].
func Validate(f fault.Fault) error {
	if err := f.Validate(); err != nil {
		return err
	}
	name := f.Spec.Kind().Name
	names := len(f.Names())
	switch {
	case len(f.ID) > maxID:
		return fmt.Errorf("%s: the id has %d bytes, want at most %d bytes", name, len(f.ID), maxID)
	case f.At != 0:
		return fmt.Errorf("%s: omit at, because a node begins a fault immediately", name)
	case f.For == 0 || f.For > MaxFor:
		return fmt.Errorf("%s: for is %v, want more than 0 and at most %v", name, f.For, MaxFor)
	case names > maxNames:
		return fmt.Errorf("%s names %d nodes, want at most %d", name, names, maxNames)
	case slices.ContainsFunc(f.Names(), func(node string) bool { return len(node) > maxName }):
		return fmt.Errorf("%s: a name is too long for a node or a region, want at most %d bytes", name, maxName)
	case len(f.Groups) > maxGroups:
		return fmt.Errorf("%s has %d groups, want at most %d", name, len(f.Groups), maxGroups)
	}
	return Supports(f.Spec)
}

// affects reports whether f.On names n or its region.
func affects(f fault.Fault, n wan.Node) bool {
	return slices.Contains(f.On, n.Name) || slices.Contains(f.On, n.Region)
}

// NetFaults returns the rules for a wan.Network that implement the network faults in all.
func NetFaults(all []fault.Fault) []wan.Fault {
	var rules []wan.Fault
	for _, f := range all {
		rule, ok := netRule(f.Spec)
		if !ok {
			continue
		}
		add := func(from, to []string) {
			rule.ID = f.ID
			rule.From = from
			rule.To = to
			rules = append(rules, rule)
		}
		switch {
		case len(f.Groups) > 0:
			for i, group := range f.Groups {
				otherGroups := slices.Concat(f.Groups[:i], f.Groups[i+1:])
				add(group, slices.Concat(otherGroups...))
			}
		case len(f.On) > 0:
			add(f.On, nil)
			add(nil, f.On)
		default:
			add(f.From, f.To)
		}
	}
	return rules
}

// netRule returns the rule by which a wan.Network emulates s, without From and To. It returns false
// if wan.Network cannot emulate s.
func netRule(s fault.Spec) (wan.Fault, bool) {
	switch s := s.(type) {
	case fault.NetCut, fault.NetIsolate, fault.NetPartition:
		return wan.Fault{Cut: true}, true
	case fault.NetDelay:
		return wan.Fault{Delay: s.By, Jitter: time.Duration(float64(s.By) * float64(s.Jitter))}, true
	case fault.NetLoss:
		return wan.Fault{Loss: float64(s.Probability)}, true
	case fault.NetBandwidth:
		return wan.Fault{Rate: int64(s.Rate)}, true
	}
	return wan.Fault{}, false
}
