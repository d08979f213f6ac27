package scenario

import (
	"slices"
	"time"

	"hearsay/node/fault"
	"hearsay/node/kv/profile"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/yamlfile"
)

// This file implements keys.preload, as one more workload that makes ordinary puts during the
// warmup. Filling the disks directly would bypass the history and the invariants, and would not
// work on real nodes.

const (
	maxPreloaded      = 100_000 // keys
	maxPreloadedBytes = 1 << 30 // the sum over all replicas, which the simulator keeps in memory
	preloadSessions   = 64
)

// asksForPreload reports whether any of the workloads has keys.preload.
func (r *reader) asksForPreload(workloads list[workloadSpec]) bool {
	return slices.ContainsFunc(yamlfile.Items(workloads), func(n object[workloadSpec]) bool {
		return r.flag(yamlfile.Lookup(yamlfile.Lookup(n, "keys"), "preload"), false)
	})
}

// preloadWarmup returns the default warmup of a run that preloads keys. The cluster forms in its
// first quarter, the puts take the second, and they become readable everywhere in the rest.
func preloadWarmup(cfg *sim.Config) time.Duration {
	const enoughToForm = 4 * time.Second
	untilReadable := hiddenFor(cfg)
	if cfg.Propagation == sim.Batched {
		untilReadable += cfg.ExchangeInterval()
	}
	return 4*enoughToForm + 2*untilReadable
}

// hiddenFor returns how long the profile may hide a write that has arrived, from a read that no
// cache serves.
func hiddenFor(cfg *sim.Config) time.Duration {
	switch cfg.Profile {
	case profile.WorkersKV:
		return sim.MaxReplicationDelay
	case profile.Adversarial:
		return cfg.PropagationBound
	}
	return 0
}

// preload adds the workload that loads the keys of the others, if any asks for that. cfg must have
// its faults.
func (r *reader) preload(workloads list[workloadSpec], cfg *sim.Config) {
	var puts []sim.Row
	var bytes int64
	loaded := map[string]bool{}
	for i, n := range yamlfile.Items(workloads) {
		s := r.decode[workloadSpec](n)
		if r.err != nil || !r.flag(s.Keys.Preload, false) {
			continue
		}
		for _, row := range r.initialKeys(&s, &cfg.Workloads[i]) {
			if !loaded[row.Key] {
				loaded[row.Key] = true
				puts = append(puts, row)
				bytes += int64(row.Size) * int64(len(cfg.Topology.Home))
			}
		}
		if len(puts) > maxPreloaded {
			r.reject(s.Keys.Preload, "would load %d keys, want at most %d: use fewer", len(puts), maxPreloaded)
		}
		if bytes > maxPreloadedBytes {
			r.reject(s.Keys.Preload, "would load %d MiB into all nodes together, want at most %d MiB: use fewer keys, or set values.max",
				bytes>>20, maxPreloadedBytes>>20)
		}
	}
	if puts == nil || r.err != nil {
		return
	}

	end := cfg.Warmup - r.leadIn
	quarter := end / 4
	sessions := min(len(puts), preloadSessions)
	w := sim.Workload{Preload: true, Sessions: sessions, Begin: quarter, End: end, Replay: make([][]sim.Row, sessions)}
	region := completeRegion(cfg)
	for i, put := range puts {
		put.At = quarter / time.Duration(len(puts)) * time.Duration(i)
		put.Region = int16(region)
		put.Kind = consistency.Put
		w.Replay[i%sessions] = append(w.Replay[i%sessions], put)
	}
	cfg.Workloads = append(cfg.Workloads, w)
}

// initialKeys returns the keys and sizes with which w wants the store to begin. A log shows that a
// key existed before it if its first request is a get that returned some bytes.
func (r *reader) initialKeys(s *workloadSpec, w *sim.Workload) (all []sim.Row) {
	if w.Counter {
		r.reject(s.Keys.Preload, "cannot be combined with counter, because counters begin at 0")
	}
	log := r.requestLog(s.Replay)
	if log == nil {
		for i := range w.Keys {
			size := w.Size.Sample(sim.Rand(r.seed, "preloaded size", uint64(i)))
			all = append(all, sim.Row{Key: w.KeyName(i), Size: int32(size)})
		}
		return all
	}

	played := 0
	for _, rows := range w.Replay {
		played += len(rows)
	}
	maxSize := int32(r.maxValueSize(s))
	seen := map[string]bool{}
	for _, row := range log.Rows[:played] {
		if row.Kind == consistency.List {
			continue // its key need not exist
		}
		if !seen[row.Key] && row.Kind == consistency.Get && row.Size > 0 {
			all = append(all, sim.Row{Key: row.Key, Size: min(row.Size, maxSize)})
		}
		seen[row.Key] = true
	}
	if all == nil {
		r.noEffect(s.Keys.Preload, "because no key of the log begins with a get that has a size")
	}
	return all
}

// completeRegion returns the first region in which no node joins late, or else 0.
func completeRegion(cfg *sim.Config) int {
	lacksNode := make([]bool, len(cfg.Topology.Regions))
	for _, f := range cfg.Faults {
		if fault.Is[fault.MemberJoin](f.Spec) {
			for _, machine := range f.On {
				lacksNode[cfg.Topology.Home[machine]] = true
			}
		}
	}
	return max(slices.Index(lacksNode, false), 0)
}

// preloadEnd returns the time before which operations only fill the store, or 0 if c preloads no
// keys.
func (c *Case) preloadEnd() time.Duration {
	for _, w := range c.Config.Workloads {
		if w.Preload {
			return w.End
		}
	}
	return 0
}

// whyNotPreloaded says why the run did not begin with the data that its scenario asks for, or
// returns "".
func (r *Run) whyNotPreloaded() string {
	cfg := &r.Result.Config
	if end := r.Case.preloadEnd(); end == 0 || isShrunk(cfg) || r.Index.PreloadedBy(int64(end-hiddenFor(cfg))) {
		return ""
	}
	return "not all preloaded keys were readable everywhere when the warmup ended: raise time.warmup"
}
