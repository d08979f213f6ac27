package server

import (
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/internal/transport"
	"hearsay/node/server/api"
)

// counts counts events by name. The map is never modified after newCounts, so
// it is safe for concurrent use.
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

type metrics struct {
	registry *prometheus.Registry
	steps    prometheus.Histogram
	inputs   prometheus.Counter
	requests *prometheus.HistogramVec
}

func newMetrics(s *Server) *metrics {
	m := &metrics{
		registry: prometheus.NewRegistry(),
		steps: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "hearsay_step_seconds",
			Help:    "Duration of a node's step, including its commit.",
			Buckets: prometheus.ExponentialBuckets(50e-6, 2, 16),
		}),
		inputs: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "hearsay_step_inputs_total",
			Help: "Inputs processed in steps.",
		}),
		requests: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "hearsay_http_request_duration_seconds",
			Help:    "Duration of client requests. Use its count for request and error rates.",
			Buckets: []float64{.00025, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 10},
		}, []string{"api", "method", "code"}),
	}
	m.registry.MustRegister(
		m.steps,
		m.inputs,
		m.requests,
		statusCollector{s},
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	return m
}

func (m *metrics) addStep(inputs int, took time.Duration) {
	m.steps.Observe(took.Seconds())
	m.inputs.Add(float64(inputs))
}

func (m *metrics) addRequest(a api.Answered, took time.Duration) {
	m.requests.WithLabelValues(a.API, a.Method, strconv.Itoa(a.Status)).Observe(took.Seconds())
}

// A statusCollector exports Status at each scrape.
type statusCollector struct{ server *Server }

// Describe implements prometheus.Collector. It describes nothing, which makes
// this an unchecked collector whose set of metrics may vary between scrapes.
func (statusCollector) Describe(chan<- *prometheus.Desc) {}

// Collect implements prometheus.Collector.
func (c statusCollector) Collect(metrics chan<- prometheus.Metric) {
	s := c.server.Status()
	out := metricWriter(metrics)
	for name, n := range s.Events {
		out.counter("events_total", "Events in the node since it started.", n, prometheus.Labels{"event": name})
	}
	out.gauge("node_info", "Always 1. The id label matches the peer label in the metrics of other nodes.", 1, prometheus.Labels{"id": string(s.ID), "name": s.Name, "region": s.Region})
	out.flag("ready", "1 while /readyz succeeds, else 0.", c.server.ReadyForReads() == nil)
	out.flag("writable", "1 while /readyz?write succeeds, else 0.", s.NotReady == "")
	out.gauge("unreachable_members", "Members to which this node has no connection.", float64(len(s.Freshness.Unreachable())), nil)
	out.flag("majority_reachable", "1 while the node reaches a majority of the members, counting itself, else 0.", s.Freshness.ReachesMajority())
	out.gauge("members", "Number of members in the latest epoch that this node knows.", float64(len(s.Freshness.Members)), nil)
	out.gauge("epoch", "Number of the latest membership epoch that this node knows.", float64(s.Freshness.Epoch), nil)
	out.gauge("origins", "Origins in the replica's version vector.", float64(len(s.Vector)), nil)
	if stale := s.Freshness.Staleness; stale != nil {
		out.gauge("staleness_seconds", "Staleness that reads report, absent while it is unknown.", *stale, nil)
	}
	out.flag("region_lease_held", "1 while reads return all writes that the region acknowledged, 0 while they are marked stale.", s.Consistency == "region")
	out.flag("propagation_bound_exceeded", "1 while writes older than the propagation bound may be missing here, else 0.", !s.Freshness.ExceededSince.IsZero())
	out.flag("isolated", "1 while the node reaches no other member of its cluster, else 0.", s.Network.Isolated > 0)
	out.flag("unreachable", "1 while the node reaches others but none of them reaches it, else 0.", s.Network.Unreachable != "")
	out.gauge("foreign_nodes", "Reachable nodes of another cluster with the same name.", float64(len(s.Network.Foreign)), nil)
	out.gauge("clock_rejected_nodes", "Nodes whose writes are rejected, because their timestamps are too far ahead of this clock.", float64(len(s.ClockRejected)), nil)
	out.gauge("removed_node_backups", "Backup files in the data directory that contain the unreplicated writes of a removed node.", float64(len(s.RemovedBackups)), nil)
	out.flag("disk_full", "1 while the disk is full and the node accepts no data, else 0.", s.Disk.Full)
	if s.Disk.Free != nil {
		out.gauge("disk_free_bytes", "Free bytes on the disk of the data directory, absent if unknown.", float64(*s.Disk.Free), nil)
	}
	out.gauge("open_read_views", "Read views that are the latest or in use by readers.", float64(c.server.readViews.count()), nil)
	out.counter("profile_evictions_total", "Old values that a profile evicted early because its table was full.", c.server.profiles.Evictions(), nil)
	out.peers(s.Peers)
	for _, q := range s.Queues {
		queue := prometheus.Labels{"queue": q.Name}
		out.gauge("queue_inputs", "Inputs waiting for a step or a reply.", float64(q.Count), queue)
		out.gauge("queue_bytes", "Total size of the inputs waiting for a step.", float64(q.Bytes), queue)
		out.gauge("queue_waiting", "Callers waiting for space in the queue.", float64(q.Waiting), queue)
	}
	out.transport(c.server.transport.Stats())
}

// A metricWriter emits the metrics of one scrape.
type metricWriter chan<- prometheus.Metric

func (w metricWriter) peers(peers []client.Peer) {
	connected := 0
	for _, p := range peers {
		if p.Connected {
			connected++
		}
		if p.MissingHere != nil && p.MissingThere != nil {
			peer := prometheus.Labels{"peer": string(p.ID), "region": p.Region}
			w.gauge("node_missing_writes", "Writes that a peer has and this node is missing. Absent for peers that do not send their status to this node.", float64(*p.MissingHere), peer)
			w.gauge("peer_behind_writes", "Writes that this node has and a peer has not confirmed. Absent for peers that do not send their status to this node.", float64(*p.MissingThere), peer)
		}
	}
	const help = "Other nodes of the cluster, by whether a stream to them is up."
	w.gauge("peers", help, float64(connected), prometheus.Labels{"connected": "true"})
	w.gauge("peers", help, float64(len(peers)-connected), prometheus.Labels{"connected": "false"})
}

func (w metricWriter) transport(s *transport.Stats) {
	w.counter("transport_streams_total", "Streams opened to peers.", s.Streams.Load(), nil)
	w.counter("transport_received_bytes_total", "Bytes received on streams.", s.BytesIn.Load(), nil)
	w.counter("transport_sent_bytes_total", "Bytes sent on streams.", s.BytesOut.Load(), nil)
	for why, n := range map[string]uint64{
		"status dropped": s.Dropped.Load(), "message undelivered": s.Undelivered.Load(),
		"stream reset": s.Resets.Load(), "stream refused": s.Refused.Load(), "stream malformed": s.Malformed.Load(),
	} {
		w.counter("transport_lost_total", "Messages and streams that were dropped or rejected, by reason.", n, prometheus.Labels{"why": why})
	}
}

func (w metricWriter) counter(name, help string, value uint64, labels prometheus.Labels) {
	w <- prometheus.MustNewConstMetric(prometheus.NewDesc("hearsay_"+name, help, nil, labels), prometheus.CounterValue, float64(value))
}

func (w metricWriter) gauge(name, help string, value float64, labels prometheus.Labels) {
	w <- prometheus.MustNewConstMetric(prometheus.NewDesc("hearsay_"+name, help, nil, labels), prometheus.GaugeValue, value)
}

func (w metricWriter) flag(name, help string, is bool) {
	value := 0.0
	if is {
		value = 1
	}
	w.gauge(name, help, value, nil)
}
