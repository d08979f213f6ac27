package stage

import (
	"slices"
	"time"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/sim/engine"
	"hearsay/sim/invariant"
	"hearsay/store"
)

// A Recording is a whole run. Its lists are sorted by time.
type Recording struct {
	Digest     string      `json:"digest"`
	Duration   Millis      `json:"duration"`
	Operations []Operation `json:"operations"`
	Messages   []Message   `json:"messages"`
	Holdings   []Holding   `json:"holdings"`
	Faults     []Fault     `json:"faults"`
	Badges     []Badge     `json:"badges"`
	Prices     []Price     `json:"prices"`
	Answer     int         `json:"answer"`              // the right choice, -1 for none
	Verdict    *Verdict    `json:"verdict,omitempty"`   // of a game
	Violation  string      `json:"violation,omitempty"` // a broken promise of hearsay
	Commands   Commands    `json:"commands"`
}

// Play runs q. Equal requests give equal recordings on every platform. An error says what is wrong with q.
func (l *Lesson) Play(q Request) (*Recording, error) {
	s, err := l.Setting(q)
	if err != nil {
		return nil, err
	}
	cfg, err := l.Config(s, q)
	if err != nil {
		return nil, err
	}
	r := &recorder{
		Observer: invariant.All(), lesson: l, scene: &s.Scene, cfg: cfg,
		steps: make([]step, len(cfg.Script)), writers: map[store.Version]int{}, copies: map[string][]replica{}, routes: map[route][]int{},
		out: Recording{Operations: []Operation{}, Messages: []Message{}, Holdings: []Holding{}, Faults: []Fault{}, Commands: l.commands(s, q)},
	}
	cfg.Trace, cfg.Record = r.trace, r.record
	world := engine.New(cfg, r)
	for world.Step() {
	}
	r.finish(world)
	r.mark(q)
	return &r.out, nil
}

// A recorder watches a run beside the invariants. Until finish, it names operations by their ordinals.
type recorder struct {
	sim.Observer
	lesson *Lesson
	scene  *Scene
	cfg    sim.Config
	now    time.Duration
	out    Recording

	steps       []step                // by ordinal
	writers     map[store.Version]int // ordinals
	keys        []store.Key           // that were written
	copies      map[string][]replica  // by key and node
	routes      map[route][]int       // messages
	lostUpdates []lostUpdate
	cacheHits   int
	cacheStatus string // of the latest answer
}

type lostUpdate struct {
	node.UpdateLost
	at            time.Duration
	loser, winner int
}

func (r *recorder) since(at time.Duration) Millis { return millis(at - r.scene.Warmup) }

func (r *recorder) name(node int) string { return r.lesson.Nodes[node].Name }

func (r *recorder) trace(s sim.Step) {
	r.now = s.At
	if s.Kind == sim.Sent || s.Kind == sim.Lost {
		r.sent(s)
	}
	if e, ok := s.Payload.(node.UpdateLost); ok {
		r.lostUpdates = append(r.lostUpdates, lostUpdate{e, s.At, r.writers[e.Loser], r.writers[e.Winner]})
		r.copies[e.Key.Name][s.Machine].beaten = e
	}
}

func (r *recorder) WriteAccepted(m sim.Machine, w *sim.ClientWrite, covered store.VersionVector) {
	r.Observer.WriteAccepted(m, w, covered)
	r.writers[w.Version], r.steps[w.ID.Ordinal].origin = int(w.ID.Ordinal), m.Index()
	r.steps[w.ID.Ordinal].setUp = r.now < r.scene.Warmup
	if !slices.Contains(r.keys, w.Key) {
		r.keys = append(r.keys, w.Key)
		r.copies[w.Key.Name] = make([]replica, len(r.lesson.Nodes))
	}
}

func (r *recorder) Answered(m sim.Machine, a *sim.Answer) {
	r.Observer.Answered(m, a)
	if r.cacheStatus = a.CacheStatus; r.cacheStatus == "HIT" {
		r.cacheHits++
	}
}

func (r *recorder) finish(world *engine.World) {
	result := world.Result()
	r.out.Digest, r.out.Duration = result.Digest.String(), r.since(r.cfg.For)
	if result.Violation != nil {
		r.out.Violation = result.Violation.Error()
	}
	r.listFaults()
	r.listOperations()
	for _, m := range r.out.Messages {
		for i, ordinal := range m.Writes {
			m.Writes[i] = r.steps[ordinal].index
		}
	}
	for i, h := range r.out.Holdings {
		if h.Write >= 0 {
			r.out.Holdings[i].Write = r.steps[h.Write].index
		}
	}
	r.out.Badges, r.out.Prices = r.badges(world.Replicas()), r.prices()
}
