package lease_test

import "time"

// injectFaults is called in each tick, and occasionally starts a random fault.
func (w *net) injectFaults() {
	if w.oneIn(300) {
		w.cutLink()
	}
	if w.oneIn(1500) {
		w.partition()
	}
	if w.oneIn(1000) {
		w.isolateAndCrash()
	}
	if w.oneIn(1000) {
		w.pauseProcess()
	}
	if w.oneIn(500) {
		w.suspendMachine()
	}
	if w.oneIn(2000) {
		w.stepWallClock()
	}
	// Each graceful stop ends all leases of the region, which would hide most breaches.
	if w.breach == "" && w.oneIn(1000) {
		w.stopGracefully()
	}
	if w.oneIn(800) {
		w.crashSome()
	}
}

func (w *net) randomSite() *site { return w.sites[w.rng.IntN(len(w.sites))] }

// randomTicks returns a positive number of ticks that last up to about d.
func (w *net) randomTicks(d time.Duration) int { return 1 + w.rng.IntN(1+int(d/w.tick)) }

// cutLink breaks the link between two sites, sometimes in only one direction.
func (w *net) cutLink() {
	a := w.randomSite().index
	b := w.randomSite().index
	until := w.now + w.randomTicks(2*time.Second)
	if w.oneIn(3) {
		w.cut[link{a, b}] = until
	} else {
		w.cutBoth(a, b, until)
	}
}

// partition divides the sites into two groups that cannot reach each other.
func (w *net) partition() {
	bits := w.rng.Uint32()
	side := func(i int) uint32 { return (bits >> i) & 1 }
	until := w.now + w.randomTicks(4*time.Second)
	for a := range w.sites {
		for b := range w.sites {
			if side(a) != side(b) {
				w.cut[link{a, b}] = until
			}
		}
	}
}

// isolateAndCrash cuts one site off, and crashes either that site or all others. The messages that
// are on their way to the isolated site arrive late.
func (w *net) isolateAndCrash() {
	isolated := w.randomSite()
	crashesOthers := w.oneIn(2)
	until := w.now + w.randomTicks(3*time.Second)
	for _, s := range w.sites {
		w.cutBoth(isolated.index, s.index, until)
		if isOther := s != isolated; s.started && isOther == crashesOthers {
			s.crash(w.randomTicks(300 * time.Millisecond))
		}
	}
	for i := range w.network.InFlight {
		if p := &w.network.InFlight[i]; p.To == isolated.index {
			p.Arrives += time.Duration(w.randomTicks(time.Second)) * w.tick
		}
	}
}

func (w *net) pauseProcess() {
	s := w.randomSite()
	s.pausedUntil = w.now + w.randomTicks(3*time.Second)
}

// suspendMachine suspends a machine too briefly to be noticed, for part of a lease, or for longer
// than a lease.
func (w *net) suspendMachine() {
	s := w.randomSite()
	limits := []time.Duration{10 * time.Millisecond, 600 * time.Millisecond, 3 * time.Second}
	s.asleepUntil = w.now + w.randomTicks(limits[w.rng.IntN(len(limits))])
}

// stepWallClock sets a wall clock forward or back.
func (w *net) stepWallClock() {
	const maxMillis = 300
	s := w.randomSite()
	s.skew += time.Duration(w.rng.IntN(2*maxMillis)-maxMillis) * time.Millisecond
}

func (w *net) stopGracefully() {
	if s := w.randomSite(); s.started {
		s.stop(w.randomTicks(time.Second))
	}
}

// crashSome crashes one site, several or all of them. All is twice as likely as any other number.
func (w *net) crashSome() {
	order := w.rng.Perm(len(w.sites))
	count := min(1+w.rng.IntN(len(w.sites)+1), len(w.sites))
	for _, i := range order[:count] {
		if s := w.sites[i]; s.started {
			limit := time.Duration(1+w.rng.IntN(2000)) * time.Millisecond
			s.crash(w.randomTicks(limit))
		}
	}
}

// cutBoth drops the messages between two sites in both directions, until the given tick.
func (w *net) cutBoth(a, b, until int) {
	w.cut[link{a, b}] = until
	w.cut[link{b, a}] = until
}

// heal ends all faults.
func (w *net) heal() {
	w.loseEvery = 0
	clear(w.cut)
	for _, s := range w.sites {
		s.downUntil = 0
		s.pausedUntil = 0
		s.asleepUntil = 0
	}
}
