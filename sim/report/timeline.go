package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/node/fault"
	"hearsay/sim/consistency"
)

// A Timeline contains the faults of a run and their effects on clients.
type Timeline struct {
	From   float64 `json:"from"`
	To     float64 `json:"to"`     // the end of the run
	Healed float64 `json:"healed"` // when all faults were healed
	Faults []Fault `json:"faults"`
	// Dots is a sample of the operations, each as its start time, latency, consistency.Kind and
	// consistency.Outcome. For each short interval, the sample has the fastest and the slowest
	// operation of each kind and outcome, and a few in between.
	Dots [][4]float64 `json:"dots"`
	// Width is the duration of each bucket, in seconds.
	Width   float64  `json:"width"`
	Buckets []Bucket `json:"buckets"`
}

// A Fault is a fault with its start and end, in seconds since the start of the workload.
type Fault struct {
	Kind string  `json:"kind"`
	From float64 `json:"from"`
	To   float64 `json:"to"`
	What string  `json:"what"`
}

// A Bucket summarizes the operations that started in one interval. A value is nil if the interval
// had nothing to measure.
type Bucket struct {
	Outcomes [3]int `json:"outcomes"` // by consistency.Outcome
	// Writes is the latency of successful writes: the median, the 95th and 99th percentiles, and the
	// maximum.
	Writes [4]*float64 `json:"writes"`
	// ResolvedLag is how far the resolved timestamp was behind true time, on the median node and on
	// the slowest node.
	ResolvedLag [2]*float64 `json:"resolved_lag"`
}

const (
	maxBuckets = 100
	dotColumns = 300
	dotsInEach = 6 // dots per column, for each kind and outcome
)

func (w *analyzedRun) timeline() *Timeline {
	h, healed := w.History, w.Result.Config.For
	span := max(min(healed, w.Result.At)-w.workloadStart, time.Millisecond)
	buckets := min(max(h.Len()/60, 10), maxBuckets) // aim for at least 60 operations in each bucket, so that quantiles are meaningful
	t := &Timeline{To: w.since(int64(w.Result.At)), Healed: w.since(int64(healed)), Faults: w.faults(), Width: seconds(span) / float64(buckets), Buckets: make([]Bucket, buckets)}
	// place divides the span into n equal parts, and returns the part that contains at.
	place := func(at time.Duration, n int) int {
		return int(min(max(at-w.workloadStart, 0), span-1) * time.Duration(n) / span)
	}
	type class struct {
		kind    consistency.Kind
		outcome consistency.Outcome
		column  int
	}
	writes, dots := make([][]int64, buckets), map[class][]uint32{}
	for i := range uint32(h.Len()) {
		op := h.Op(i)
		at := time.Duration(op.Invoked)
		bucket := place(at, buckets)
		t.Buckets[bucket].Outcomes[op.Outcome]++
		if op.Outcome == consistency.OK && op.Kind <= consistency.Delete {
			writes[bucket] = append(writes[bucket], op.Returned-op.Invoked)
		}
		c := class{op.Kind, op.Outcome, place(at, dotColumns)}
		dots[c] = append(dots[c], i)
	}
	for i := range t.Buckets {
		t.Buckets[i].Writes = quantiles(writes[i])
	}
	for _, sample := range w.Samples {
		if sample.At >= w.workloadStart && sample.At < w.workloadStart+span {
			t.Buckets[place(sample.At, buckets)].addLag(sample.ResolvedLag)
		}
	}
	for kind := consistency.Put; kind <= consistency.List; kind++ {
		for outcome := consistency.OK; outcome <= consistency.Info; outcome++ {
			for column := range dotColumns {
				t.Dots = append(t.Dots, w.dots(dots[class{kind, outcome, column}])...)
			}
		}
	}
	return t
}

// addLag updates the bucket with one sample of the lag of every node. A lag of 0 means that the node
// is down.
func (b *Bucket) addLag(lags []time.Duration) {
	up := slices.DeleteFunc(slices.Clone(lags), func(d time.Duration) bool { return d == 0 })
	if len(up) == 0 {
		return
	}
	slices.Sort(up)
	for i, lag := range [...]time.Duration{up[(len(up)-1)/2], up[len(up)-1]} {
		if s := seconds(lag); b.ResolvedLag[i] == nil || s > *b.ResolvedLag[i] {
			b.ResolvedLag[i] = &s
		}
	}
}

// dots returns the fastest and the slowest of ops, and a few in between.
func (w *analyzedRun) dots(ops []uint32) [][4]float64 {
	took := func(i uint32) int64 { op := w.History.Op(i); return op.Returned - op.Invoked }
	slices.SortFunc(ops, func(i, j uint32) int { return cmp.Compare(took(i), took(j)) })
	n := min(len(ops), dotsInEach)
	var dots [][4]float64
	for k := range n {
		op := w.History.Op(ops[k*(len(ops)-1)/max(n-1, 1)])
		dots = append(dots, [4]float64{w.since(op.Invoked), seconds(time.Duration(op.Returned - op.Invoked)), float64(op.Kind), float64(op.Outcome)})
	}
	return dots
}

func quantiles(times []int64) (q [4]*float64) {
	if len(times) == 0 {
		return q
	}
	slices.Sort(times)
	for i, permille := range [...]int{500, 950, 990, 1000} {
		q[i] = new(quantile(times, 100*permille))
	}
	return q
}

func (w *analyzedRun) faults() []Fault {
	faults := []Fault{}
	for _, f := range w.Result.Config.Faults {
		if f.At >= w.Result.At {
			continue
		}
		named := fault.Fault{On: w.describeNodes(f.On), From: w.describeNodes(f.From), To: w.describeNodes(f.To), By: w.describeNodes(f.By)}
		what := strings.Join(append(fault.Args(f.Spec), named.Where()), " ")
		faults = append(faults, Fault{f.Spec.Kind().Name, w.since(int64(f.At)), w.since(int64(f.At + f.For)), what})
	}
	return faults
}

// describeNodes names machines, or whole regions.
func (w *analyzedRun) describeNodes(machines []int) []string {
	cfg := &w.Result.Config
	if len(machines) == cfg.Nodes {
		return []string{"all nodes"}
	}
	var names []string
	for region, name := range cfg.Topology.Regions {
		all := cfg.Topology.Machines(region)
		here := slices.DeleteFunc(slices.Clone(all), func(m int) bool { return !slices.Contains(machines, m) })
		if len(here) == len(all) && len(all) > 1 {
			names = append(names, name)
			continue
		}
		for _, m := range here {
			names = append(names, w.History.Nodes()[m])
		}
	}
	const most = 4
	if len(names) > most {
		return append(names[:most-1], fmt.Sprintf("and %d more", len(names)-most+1))
	}
	return names
}
