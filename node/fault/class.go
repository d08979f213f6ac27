package fault

// A Class says what a fault means for the code that plans, measures and explains a run. That code
// asks [ClassOf] instead of keeping a list of faults, so it treats a new fault like the others of
// its class. The invariants keep their own list, because they must not share its assumptions.
type Class uint8

const (
	// Partitions means that the links deliver nothing, and that the nodes notice.
	Partitions Class = iota + 1
	// Degrades means that writes still arrive, but may take longer.
	Degrades
	// Stops means that the nodes are down until the fault ends, and keep their disks.
	Stops
	// Wipes means that the nodes are down until the fault ends, and return on empty disks.
	Wipes
	// Other is for a fault that fits none of these. Code that treats it specially must name it.
	Other
)

// IsOutage reports whether the nodes are down until the fault ends.
func (c Class) IsOutage() bool { return c == Stops || c == Wipes }

// ClassOf returns the class of s. It returns 0 for a type that nobody has classified, which fails
// TestEveryFaultIsClassified.
func ClassOf(s Spec) Class {
	switch s := s.(type) {
	case NetCut, NetIsolate, NetPartition, NetReset:
		return Partitions
	case NetDelay, NetBandwidth, NetDup, NetReorder, ProcSlow, DiskSlow:
		return Degrades
	case NetLoss:
		return classOfLoss(s.Probability)
	case NetDrop:
		return classOfLoss(s.Probability)
	case NetCorrupt:
		return classOfLoss(s.Probability)
	case ProcCrash, ProcStop, DiskFsyncFail:
		return Stops
	case ProcWipe, ClusterLoseMajority:
		return Wipes
	case NetHalfOpen, NetClog, NetLeaseLoss, NetSnapshotLoss, NetEpochLoss,
		ProcCrashOnVote, ProcCrashOnSnapshot, ProcPause, ProcSuspend, ProcRestore, ProcClone,
		DiskStall, DiskFull, DiskBitRot,
		ClockStep, ClockNudge, ClockDrift,
		MemberJoin, MemberLeave, MemberInterruptDrain, MemberForget, MemberSuspect,
		ClusterInit, ClusterRestoreBackup,
		ClientDelay, ClientTimeout, ClientReset, ClientLostResponse:
		return Other
	}
	return 0
}

// classOfLoss returns the class of a fault that loses messages with the probability p. A link that
// loses all of them still seems to work, like a half-open one.
func classOfLoss(p Fraction) Class {
	if p < 1 {
		return Degrades
	}
	return Other
}
