package server

import (
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/server/api"
)

// counts counts events by name. The map is never modified after newCounts, so it is safe for
// concurrent use.
type counts map[string]*atomic.Uint64

func newCounts() counts {
	c := counts{}
	for _, e := range node.Events() {
		c[e.EventName()] = new(atomic.Uint64)
	}
	return c
}

func (c counts) add(e node.Event) {
	if n := c[e.EventName()]; n != nil {
		n.Add(1)
	}
}

func (c counts) snapshot() map[string]uint64 {
	s := make(map[string]uint64, len(c))
	for name, n := range c {
		s[name] = n.Load()
	}
	return s
}

// metrics has the node's registry, and the metrics that are updated with each step, request or
// write. The collector computes all others at each scrape.
type metrics struct {
	registry   *prometheus.Registry
	steps      prometheus.Histogram
	inputs     prometheus.Counter
	syncs      prometheus.Histogram
	requests   *prometheus.HistogramVec
	writes     [node.AckAll + 1]prometheus.Counter // by the level that was reached
	visibility *visibility
	responses  atomic.Uint64 // the total count of requests, for the status
}

func newMetrics(s *Server) *metrics {
	registry := prometheus.NewRegistry()
	registry.MustRegister(newCollector(s), collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	factory := promauto.With(registry)
	m := &metrics{
		registry: registry,
		steps: factory.NewHistogram(prometheus.HistogramOpts{
			Name:    "hearsay_step_seconds",
			Help:    "Duration of a node's step, including its commit.",
			Buckets: prometheus.ExponentialBuckets(50e-6, 2, 16),
		}),
		inputs: factory.NewCounter(prometheus.CounterOpts{
			Name: "hearsay_step_inputs_total",
			Help: "Inputs processed in steps.",
		}),
		syncs: factory.NewHistogram(prometheus.HistogramOpts{
			Name:    "hearsay_fsync_seconds",
			Help:    "Time to write a commit to the write-ahead log and sync it.",
			Buckets: []float64{.00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 10},
		}),
		requests: factory.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "hearsay_http_request_duration_seconds",
			Help:    "Duration of client requests. Use its count for request and error rates.",
			Buckets: []float64{.00025, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 10},
		}, []string{"api", "method", "code"}),
		visibility: newVisibility(factory),
	}
	writes := factory.NewCounterVec(prometheus.CounterOpts{
		Name: "hearsay_writes_total",
		Help: "Writes that this node has acknowledged, by the level that they reached.",
	}, []string{"level"})
	for level := node.AckLocal; level <= node.AckAll; level++ {
		m.writes[level] = writes.WithLabelValues(level.String())
	}
	return m
}

func (m *metrics) addStep(inputs int, took time.Duration) {
	m.steps.Observe(took.Seconds())
	m.inputs.Add(float64(inputs))
}

func (m *metrics) addSync(took time.Duration) { m.syncs.Observe(took.Seconds()) }

func (m *metrics) addRequest(labels api.RequestLabels, took time.Duration) {
	m.responses.Add(1)
	m.requests.WithLabelValues(labels.API, labels.Method, strconv.Itoa(labels.Status)).Observe(took.Seconds())
}

func (m *metrics) addWrites(acknowledged []node.Reply) {
	for i := range acknowledged {
		if level := acknowledged[i].Ack; level >= node.AckLocal { // a skipped write has no level
			m.writes[level].Inc()
		}
	}
}

func (m *metrics) traffic() client.Traffic { return client.Traffic{Requests: m.responses.Load()} }

// visibility measures how long the writes of other nodes take to become readable on this node. It
// sees only the writes that arrive and win, so it hides a partition. Only the loop may call add and
// published.
type visibility struct {
	histograms *prometheus.HistogramVec
	byRegion   map[string]prometheus.Observer
	arrived    []arrivedWrite // the arrivals of the current step
}

type arrivedWrite struct {
	histogram prometheus.Observer
	written   int64 // the time of day at which the write was made
}

// maxSourceRegions limits the number of regions that get a histogram of their own. Further regions,
// and writers whose region is unknown, share one.
const maxSourceRegions = 32

func newVisibility(factory promauto.Factory) *visibility {
	return &visibility{
		histograms: factory.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "hearsay_write_visibility_seconds",
			Help:    "Time from the timestamp of another node's write until it is readable on this node, by the writer's region.",
			Buckets: []float64{.001, .0025, .005, .01, .025, .05, .075, .1, .15, .25, .5, 1, 2.5, 10, 60, 600},
		}, []string{"source_region"}),
		byRegion: make(map[string]prometheus.Observer),
	}
}

// add notes a write from a node in region. It ignores the entries of snapshots, whose age says
// nothing about the speed of replication.
func (v *visibility) add(a node.Arrival, region string) {
	if a.Via.Path == gossip.PathSnapshot {
		return
	}
	histogram, known := v.byRegion[region]
	switch {
	case known:
	case region == "" || len(v.byRegion) == maxSourceRegions:
		histogram = v.histograms.WithLabelValues("other")
	default:
		histogram = v.histograms.WithLabelValues(labelValue(region))
		v.byRegion[region] = histogram
	}
	v.arrived = append(v.arrived, arrivedWrite{histogram: histogram, written: a.Wall - int64(a.Age)})
}

// published records that the writes of the current step became readable at the given time of day.
func (v *visibility) published(wall int64) {
	for _, w := range v.arrived {
		seconds := time.Duration(max(wall-w.written, 0)).Seconds() // the clock may have been set back
		w.histogram.Observe(seconds)
	}
	v.arrived = v.arrived[:0]
}
