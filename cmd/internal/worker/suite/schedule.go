package suite

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"

	"hearsay/node/kv/profile"
)

// A Target identifies a request by its test and its position. Number counts only those requests of
// the test that write to KV in the control run, starting at 1.
type Target struct {
	// Test is empty if hearsay does not know the test runner. Number then counts over the whole
	// run.
	Test   string
	Number int
}

// A Lag hides the writes of one request from the others, except from the first Spared of those that
// read them.
type Lag struct {
	Target
	Spared int
}

// String returns the lag as TEST#NUMBER, or as TEST#NUMBER+SPARED.
func (l Lag) String() string {
	if l.Spared > 0 {
		return fmt.Sprintf("%s#%d+%d", l.Test, l.Number, l.Spared)
	}
	return fmt.Sprintf("%s#%d", l.Test, l.Number)
}

var lagSyntax = regexp.MustCompile(`(?s)^(.*)#([1-9]\d{0,8})(?:\+(\d{1,9}))?$`)

// ParseLag is the inverse of Lag.String.
func ParseLag(text string) (Lag, error) {
	parts := lagSyntax.FindStringSubmatch(text)
	if parts == nil {
		return Lag{}, errors.New("want TEST#NUMBER, as a report has printed it")
	}
	test, numberText, sparedText := parts[1], parts[2], parts[3]
	number, _ := strconv.Atoi(numberText)
	spared, _ := strconv.Atoi(sparedText) // 0 if it is absent
	return Lag{Target: Target{Test: test, Number: number}, Spared: spared}, nil
}

// A trial is one experiment of the search: one lag under one profile.
type trial struct {
	Lag
	profile profile.Profile
}

// A schedule has the trials that are still to be made. Several trials can share a run as long as no
// test is affected by more than one of them. Otherwise two lags could cancel each other, and a
// failure could not be traced to either.
type schedule struct {
	control *run
	writers map[Target]*writer // of the control run
	pending []trial
	// abandoned has the trials that could not be made, because their requests were not sent again.
	abandoned []trial
	// reaches maps each request to the tests that are known to be affected if its writes lag.
	reaches map[Target]map[string]bool
	// tried has the pairs of a lagging writer and a reader that have been compared or are
	// scheduled.
	tried map[pathPair]bool

	unread, repeated int // as in Coverage
}

// A pathPair has the trace.codePath of a writer and of a request that reads its writes.
type pathPair struct{ writer, reader uint64 }

// newSchedule returns the trials that can make a read stale, judging by the reads of the control
// run. The first trial for each request uses the profile that makes the most reads stale. A request
// may get a second trial under profile.WorkersKV, because a test that tolerates missing all of the
// writes can still fail if cached reads hide only some of them.
func newSchedule(control *run, profiles []profile.Profile) *schedule {
	s := &schedule{
		control: control,
		writers: make(map[Target]*writer),
		reaches: make(map[Target]map[string]bool),
		tried:   make(map[pathPair]bool),
	}
	s.learn(control)

	var second []trial
	situations := make(map[string]bool)
	for _, w := range control.store.order {
		if s.writers[w.Target] != nil { // the runner has retried the test
			continue
		}
		s.writers[w.Target] = w
		missed := make(map[profile.Profile]int)
		for _, p := range profiles {
			missed[p] = w.missed[p]
		}
		whenCached := missed[profile.WorkersKV]
		whenLate := missed[profile.Adversarial]
		situation := s.situation(w)
		switch {
		case whenCached+whenLate == 0:
			s.unread++
		case situations[situation]:
			s.repeated++
		case whenCached >= whenLate:
			s.pending = append(s.pending, trial{Lag: w.Lag, profile: profile.WorkersKV})
		default:
			s.pending = append(s.pending, trial{Lag: w.Lag, profile: profile.Adversarial})
			if whenCached > 0 {
				second = append(second, trial{Lag: w.Lag, profile: profile.WorkersKV})
			}
		}
		situations[situation] = true
	}
	s.pending = append(s.pending, second...)
	return s
}

// situation returns a text that is equal for the iterations of a loop, of which only the first
// needs a trial. These are requests of one test to one URL that write the same keys in the same
// way, and whose readers behave alike.
func (s *schedule) situation(w *writer) string {
	t := s.control.traces.byID[w.request]
	parts := []any{w.Test, t.request.Label, t.codePath(), w.missed}
	for _, write := range t.writes() {
		parts = append(parts, write.key)
	}
	for _, r := range w.readers {
		parts = append(parts, s.control.traces.byID[r.request].codePath())
	}
	return fmt.Sprintln(parts...)
}

// learn updates s.reaches from the run r. It returns the lagging requests that interfered with each
// other in r, because they affected the same test.
func (s *schedule) learn(r *run) (interfered map[Target]bool) {
	interfered = make(map[Target]bool)
	first := make(map[string]Target) // the first lagging request that affected each test
	for _, w := range r.store.order {
		if s.reaches[w.Target] == nil {
			s.reaches[w.Target] = make(map[string]bool)
		}
		maps.Copy(s.reaches[w.Target], w.reaches)
		if !w.lags() {
			continue
		}
		for test := range w.reaches {
			other, ok := first[test]
			switch {
			case !ok:
				first[test] = w.Target
			case other != w.Target:
				interfered[other] = true
				interfered[w.Target] = true
			}
		}
	}
	return interfered
}

// next returns the plan of the next run, and an estimate of the runs that are left.
func (s *schedule) next() (p plan, runs int) {
	p.trials = make(map[Target]trial)
	taken := make(map[string]bool) // the tests that a trial of this plan reaches
	counts := make(map[string]int) // the pending trials that reach each test, each of which needs a run of its own
	for _, t := range s.pending {
		free := true
		for test := range s.reaches[t.Target] {
			counts[test]++
			free = free && !taken[test]
			runs = max(runs, counts[test])
		}
		if free {
			p.trials[t.Target] = t
			maps.Copy(taken, s.reaches[t.Target])
		}
	}
	return p, runs
}

// finish removes the trials that the run r has made. A trial stays for a later run if it has
// affected the same test as another trial, or if its test has ended before it sent the request.
func (s *schedule) finish(r *run, comparisons []*comparison) {
	interfered := s.learn(r)
	done := make(map[trial]bool)
	for _, w := range r.store.order {
		if w.lags() {
			done[w.trial] = !interfered[w.Target]
		}
	}
	if len(done) == 0 { // none of the planned requests was sent, so another run would make no progress either
		for _, t := range r.plan.trials {
			done[t] = true
			s.abandoned = append(s.abandoned, t)
		}
	}

	for _, c := range comparisons {
		s.markTried(r, c)
	}

	var remaining, followUps []trial
	for _, t := range s.pending {
		switch {
		case !done[t]:
			remaining = append(remaining, t)
		case !slices.Contains(s.abandoned, t):
			followUps = append(followUps, s.followUp(t)...)
		}
	}
	s.pending = append(remaining, followUps...)
}

// pair returns the key of schedule.tried for a writer of the control run and a request that reads
// its writes.
func (s *schedule) pair(w *writer, reader *trace) pathPair {
	return pathPair{writer: s.control.traces.byID[w.request].codePath(), reader: reader.codePath()}
}

// markTried records that the request of c has been compared under the lag of each writer that it
// has missed.
func (s *schedule) markTried(r *run, c *comparison) {
	for _, read := range c.stale {
		if c.diverged || read.anomaly.Missed == nil {
			continue
		}
		if w := s.writers[r.store.writers[read.anomaly.Missed.ID].Target]; w != nil {
			s.tried[s.pair(w, c.twin)] = true
		}
	}
}

// followUp returns at most one further trial for the same request. A test often ends at a harmless
// stale read, before it sends the request that would do damage. The follow-up therefore aims at a
// later reader, and spares all readers before that one. It passes over readers that have been
// compared already, and over GETs that write nothing.
func (s *schedule) followUp(t trial) []trial {
	w := s.writers[t.Target]
	for t.Spared++; t.Spared < len(w.readers); t.Spared++ {
		reader := s.control.traces.byID[w.readers[t.Spared].request]
		answered := reader.succeeded() || reader.outcome.Status == http.StatusNotFound
		onlyLooks := reader.method() == http.MethodGet && answered && len(reader.writes()) == 0
		if pair := s.pair(w, reader); !onlyLooks && !s.tried[pair] {
			s.tried[pair] = true
			return []trial{t}
		}
	}
	return nil
}

func (s *schedule) coverage(runs int) *Coverage {
	left := make(map[Target]bool)
	for _, t := range slices.Concat(s.pending, s.abandoned) {
		left[t.Target] = true
	}
	return &Coverage{
		Checked:   len(s.writers) - s.unread - s.repeated - len(left),
		Repeated:  s.repeated,
		Unread:    s.unread,
		Left:      len(left),
		Runs:      runs,
		OutOfTime: len(s.pending) > 0,
	}
}

// trialsThatReach returns the trials of the run that have affected a test.
func (r *run) trialsThatReach(test string) (trials []trial) {
	for _, w := range r.store.order {
		if w.lags() && w.reaches[test] && !slices.Contains(trials, w.trial) {
			trials = append(trials, w.trial)
		}
	}
	return trials
}
