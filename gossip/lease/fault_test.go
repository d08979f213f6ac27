package lease_test

import "time"

// fault occasionally injects a random fault.
func (w *net) fault() {
	some := func() *site { return w.sites[w.rng.IntN(len(w.sites))] }
	ticks := func(d time.Duration) int { return 1 + w.rng.IntN(1+int(d/w.tick)) }
	if w.rng.IntN(300) == 0 { // one link, perhaps in one direction
		a := some().i
		b := some().i
		until := w.now + ticks(2*time.Second)
		w.cut[link{a, b}] = until
		if w.rng.IntN(3) > 0 {
			w.cut[link{b, a}] = until
		}
	}
	if w.rng.IntN(1500) == 0 { // a partition
		side := w.rng.Uint32()
		until := w.now + ticks(4*time.Second)
		for a := range w.sites {
			for b := range w.sites {
				if (side>>a)&1 != (side>>b)&1 {
					w.cut[link{a, b}] = until
				}
			}
		}
	}
	if w.rng.IntN(1000) == 0 { // one node loses its network, and it or all others lose power
		one := some()
		others := w.rng.IntN(2) == 0
		until := w.now + ticks(3*time.Second)
		for _, s := range w.sites {
			w.cutBoth(one.i, s.i, until)
			if s.started && (s != one) == others {
				s.crash(ticks(300 * time.Millisecond))
			}
		}
		for i := range w.network.InFlight { // its messages come late
			if w.network.InFlight[i].To == one.i {
				w.network.InFlight[i].Arrives += time.Duration(ticks(time.Second)) * w.tick
			}
		}
	}
	if w.rng.IntN(1000) == 0 { // a process is paused
		some().paused = w.now + ticks(3*time.Second)
	}
	if w.rng.IntN(500) == 0 { // a machine is suspended
		some().asleep = w.now + ticks([]time.Duration{10 * time.Millisecond, 600 * time.Millisecond, 3 * time.Second}[w.rng.IntN(3)])
	}
	if w.rng.IntN(2000) == 0 { // a wall clock jumps
		some().skew += time.Duration(w.rng.IntN(600)-300) * time.Millisecond
	}
	// Each graceful stop ends all leases of the region, which would hide most breaches.
	if w.breach == "" && w.rng.IntN(1000) == 0 {
		if s := some(); s.started {
			s.stop(ticks(time.Second))
		}
	}
	if w.rng.IntN(800) == 0 { // nodes crash, sometimes several or all at once
		for _, i := range w.rng.Perm(len(w.sites))[:min(1+w.rng.IntN(len(w.sites)+1), len(w.sites))] {
			if s := w.sites[i]; s.started {
				s.crash(ticks(time.Duration(1+w.rng.IntN(2000)) * time.Millisecond))
			}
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
	w.loss = 0
	clear(w.cut)
	for _, s := range w.sites {
		s.down = 0
		s.paused = 0
		s.asleep = 0
	}
}
