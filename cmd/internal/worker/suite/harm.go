package suite

import (
	"errors"
	"net/http"
	"slices"
	"time"

	"hearsay/cmd/internal/worker"
)

// A Harm says how grave the consequence of a stale read is.
type Harm string

// The kinds of harm. Lasting and LetIn fail a run.
const (
	// Lasting means that data or another system stays wrong, however long one waits.
	Lasting Harm = "lasting"
	// LetIn means that a request has succeeded which the Worker refuses when its reads are fresh.
	LetIn Harm = "let-in"
	// Note means that no lasting effect was seen.
	Note Harm = "note"
)

// harms has the gravest kind first.
var harms = []Harm{Lasting, LetIn, Note}

// UnmarshalText rejects unknown kinds of harm.
func (h *Harm) UnmarshalText(text []byte) error {
	*h = Harm(text)
	if !slices.Contains(harms, *h) {
		return errors.New("want lasting, let-in or note, with a separate entry for each")
	}
	return nil
}

// A symptom is one way in which a stale read shows. Of several symptoms, the lowest describes a request best.
type symptom int

const (
	replacedKey   symptom = iota // it took the key for missing, and replaced it
	revivedKey                   // it wrote a deleted key back
	lostUpdate                   // it changed an old value, and replaced the new one
	letIn                        // it succeeded, and its twin was refused
	duplicateKey                 // it created a key, because a list seemed empty
	extraWrite                   // it succeeded, with a write that its twin did not make
	skippedWrite                 // it succeeded like its twin, but without one of the twin's writes
	copiedValue                  // it succeeded and wrote after the stale read, and something shows that the write is wrong
	cachedLong                   // the test fails, and the region keeps the stale result for longCacheTTL or more
	unnoticedCopy                // it succeeded and wrote after the stale read, but the test passes or the write looks like a log
	filledCache                  // it differs from its twin only by filling a cache
	lateRead                     // the test fails, and nothing else was seen
)

func (s symptom) harm() Harm {
	switch {
	case s == letIn:
		return LetIn
	case s <= cachedLong:
		return Lasting
	}
	return Note
}

// A finding is a symptom of one request, with its evidence.
type finding struct {
	symptom symptom
	read    *step
	// write is the write that does the harm, or nil. For skippedWrite, it is a step of the twin.
	write *step
}

// A comparison compares a request that has missed a write with its twin, which is the same request in the
// control run. DESIGN.md has the reasons for the rule, and docs/workers.md lists its known misses.
type comparison struct {
	*trace
	twin *trace // nil if there is none
	// diverged is true if the test had already taken another course than in the control run. A difference from
	// the twin then proves nothing.
	diverged bool
	// failsTest is true if the test has failed, and this is its last request with a stale read.
	failsTest bool

	// stale has the stale reads, and deciders has those that may have changed the course of the request.
	stale, deciders []*step
	// extra has the writes after the first stale read that the twin lacks, and skipped has those that only the twin has.
	extra, skipped []*step
}

// compare finds the writes by which t differs from twin, which may be nil.
func compare(t, twin *trace, diverged, failsTest bool) *comparison {
	c := &comparison{trace: t, twin: twin, diverged: true, failsTest: failsTest, stale: t.filter((*step).stale)}
	if twin == nil || len(c.stale) == 0 {
		return c
	}
	first := c.stale[0]
	fresh := t.counterpart(first, twin)
	if fresh == nil {
		return c
	}
	c.diverged = diverged || !t.ended || fresh.existed != first.existed

	// Deleting a key again changes nothing. It matters only if the deletion was meant to use the key up.
	own, twins := t.writes(), twin.writes()
	if t.method() == http.MethodDelete || t.endedLike(twin) {
		own = slices.DeleteFunc(own, (*step).deletesNothing)
		twins = slices.DeleteFunc(twins, (*step).deletesNothing)
	}
	for _, class := range []func(*step) any{byKey, byShape, byCode} {
		own, twins = unmatched(own, twins, class), unmatched(twins, own, class) // each call needs the old value of the other list
	}
	c.extra = slices.DeleteFunc(own, func(s *step) bool { return s.index < first.index })
	c.skipped = slices.DeleteFunc(twins, func(s *step) bool { return s.index < fresh.index || s.deletesNothing() })
	c.deciders = c.findDeciders()
	return c
}

// byKey, byShape and byCode return the classes by which unmatched pairs writes, from the strictest to the loosest.
func byKey(s *step) any   { return s.shape + s.key }
func byShape(s *step) any { return s.shape }

// byCode pairs the writes whose keys begin with a random id that looks like a word.
func byCode(s *step) any {
	if s.call == nil {
		return s.shape
	}
	return s.site
}

// unmatched returns the writes for which others has no write of the same class. Where it has a choice, it
// returns the fills of a cache, and otherwise the last writes.
func unmatched(writes, others []*step, class func(*step) any) []*step {
	available := make(map[any]int)
	for _, s := range others {
		available[class(s)]++
	}
	for _, fills := range []bool{false, true} {
		writes = slices.DeleteFunc(slices.Clone(writes), func(s *step) bool {
			if s.mayFill() != fills || available[class(s)] == 0 {
				return false
			}
			available[class(s)]--
			return true
		})
	}
	return writes
}

// isDuplicate reports whether s has created a key because a stale list seemed empty.
func (s *step) isDuplicate() bool { return s.anomaly != nil && s.anomaly.Kind == worker.DuplicateKey }

// deletesNothing reports whether s deletes a key that had no value.
func (s *step) deletesNothing() bool { return s.site.op == worker.Delete && !s.existed }

// mayFill reports whether s is a put that may fill a cache: the request has looked for the key, and then it has
// either asked another source, or it stores the missing value only for a while. A lone integer is probably a counter.
func (s *step) mayFill() bool {
	if s.site.op != worker.Put || s.basis == nil {
		return false
	}
	return s.sourced || (s.expires && !s.basis.found && !s.integer)
}

// fillsCache guesses whether the request's write s only fills a cache.
func (c *comparison) fillsCache(s *step) bool {
	unchanged := s.site.op == worker.Put && s.basis != nil && s.basis.stale() && s.anomaly == nil
	if !s.mayFill() && !unchanged {
		return false
	}
	if c.twin == nil || len(c.stale) == 0 {
		return !s.basis.found
	}
	if !c.endedLike(c.twin) || !slices.Contains(c.extra, s) {
		return false
	}
	// A test of a cache may well insist on a hit, but so does a test of a secret that is minted on first use.
	return !c.failsTest || (s.sourced && (s.expires || c.method() == http.MethodGet))
}

// sameAsTwin reports whether the twin has written the very same value, so that the stale read has not changed it.
func (c *comparison) sameAsTwin(s *step) bool {
	if c.twin == nil || s.call == nil {
		return false
	}
	other := c.counterpart(s, c.twin)
	return other != nil && other.digest == s.digest
}

// findings returns every symptom of the request, so that accepting one hides no other.
func (c *comparison) findings() []finding {
	found := c.overwrites()
	if len(c.stale) == 0 {
		return found
	}
	if !c.diverged {
		found = append(found, c.differences()...)
	}
	f, ok := c.weakFinding()
	if ok && !slices.ContainsFunc(found, func(other finding) bool { return other.read == f.read || f.symptom == lateRead }) {
		found = append(found, f)
	}
	return found
}

// longCacheTTL is the cacheTtl from which a late read counts as lasting. A few minutes are usually a deliberate choice.
const longCacheTTL = time.Hour

// weakFinding describes a stale read whose request has ended like its twin or has failed.
func (c *comparison) weakFinding() (f finding, ok bool) {
	fill := slices.IndexFunc(c.extra, c.fillsCache)
	copied := c.laterWrite()
	moves := c.method() != http.MethodDelete && slices.ContainsFunc(c.steps, (*step).discardsUnseen)
	// A read that soon becomes fresh may be the only reason why the test fails.
	isBrief := slices.ContainsFunc(c.stale, func(s *step) bool { return c.keptFor(s) < longCacheTTL })
	switch {
	case copied != nil && ((c.failsTest && !c.logsMiss(copied)) || moves || c.storesOwnList(copied)):
		f = finding{symptom: copiedValue, write: copied}
	case !isBrief && c.failsTest:
		return finding{symptom: cachedLong, read: c.stale[0]}, true
	case copied != nil:
		f = finding{symptom: unnoticedCopy, write: copied}
	case fill >= 0:
		f = finding{symptom: filledCache, write: c.extra[fill]}
	case c.failsTest:
		f = finding{symptom: lateRead}
	default:
		return f, false
	}
	f.read = c.blame(f.write)
	return f, true
}

// overwrites returns the puts that have replaced a version which the request had not seen.
func (c *comparison) overwrites() (found []finding) {
	for _, s := range c.writes() {
		if s.site.op != worker.Put || s.basis == nil || c.sameAsTwin(s) {
			continue
		}
		// The gateway takes the same first value written twice for harmless, but the twin can show that it is not.
		harmless := s.anomaly == nil && (c.diverged || !s.basis.stale())
		if harmless || s.isDuplicate() {
			continue
		}
		f := finding{symptom: lostUpdate, read: s.basis, write: s}
		switch {
		case c.fillsCache(s):
			f.symptom = filledCache
		case !s.existed && !s.integer: // the reset of a counter is an update like any other
			f.symptom = revivedKey
		case !s.basis.found && slices.Contains(c.extra, s):
			f.symptom = replacedKey
		}
		found = append(found, f)
	}
	return found
}

// differences returns the ways in which a request that reports success differs from its twin. A request that
// fails has told its client so, and may well count the failure or skip its work.
func (c *comparison) differences() (found []finding) {
	// A DELETE that finds nothing and does nothing often succeeds before it has checked its client.
	isIdle := c.method() == http.MethodDelete && len(c.writes()) == 0
	if c.succeeded() && c.twin.refused() && !isIdle {
		for _, read := range c.suspects(nil) {
			found = append(found, finding{symptom: letIn, read: read})
		}
	}

	// A logout succeeds with the same redirect that is otherwise a refusal.
	sameSuccess := c.endedLike(c.twin) && c.outcome.Error == "" && c.outcome.Status < http.StatusBadRequest
	success := c.succeeded() || sameSuccess
	blamed := make(map[*step]bool)
	// A request that uses a key up for the second time does the harm with its other writes, if it has any.
	others := slices.DeleteFunc(slices.Clone(c.extra), (*step).deletesNothing)
	for _, s := range slices.Concat(others, c.extra) {
		if c.fillsCache(s) || (!success && !c.repeatsBeforeCrash(s)) {
			continue
		}
		symptom := extraWrite
		if s.isDuplicate() {
			symptom = duplicateKey
		}
		for _, read := range c.suspects(s) {
			if !blamed[read] {
				blamed[read] = true
				found = append(found, finding{symptom: symptom, read: read, write: s})
			}
		}
	}

	skipped := slices.IndexFunc(c.skipped, func(s *step) bool { return !s.mayFill() || s.basis.found })
	noRedirect := max(c.outcome.Status, c.twin.outcome.Status) < http.StatusMultipleChoices
	if skipped >= 0 && (sameSuccess || (success && noRedirect)) {
		last := c.skipped[len(c.skipped)-1]
		for i, read := range c.suspects(nil) {
			if i > 0 && c.counterpart(read, c.twin).index > last.index {
				break // the twin makes this read after those writes
			}
			found = append(found, finding{symptom: skippedWrite, read: read, write: c.skipped[skipped]})
		}
	}
	return found
}

// repeatsBeforeCrash reports whether the request has crashed after s, and s does the work of the missed request again.
func (c *comparison) repeatsBeforeCrash(s *step) bool {
	crashed := c.outcome.Error != "" || c.outcome.Status >= http.StatusInternalServerError
	missed := c.blame(s).missed
	return crashed && missed != nil && slices.ContainsFunc(missed.steps, func(other *step) bool { return other.shape == s.shape })
}

// discardsUnseen reports whether s deletes a newer value than the one that its request has read.
func (s *step) discardsUnseen() bool {
	return s.site.op == worker.Delete && s.existed && s.basis != nil && s.basis.found && s.basis.stale()
}

// laterWrite returns a write of a successful request that may carry the stale value, or nil. An update of
// another key that the request has read, such as a counter, is based on that read instead.
func (c *comparison) laterWrite() *step {
	if c.diverged || !c.succeeded() {
		return nil
	}
	for _, s := range slices.Backward(c.steps[c.stale[0].index:]) {
		stores := s.writes && s.site.op != worker.Delete
		basedOnOwnKey := s.basis != nil && (s.basis.found || s.basis.stale())
		if stores && !basedOnOwnKey && !s.mayFill() && !c.sameAsTwin(s) {
			return s
		}
	}
	return nil
}

// keptFor returns the cacheTtl of the get s, or 0 if the request has gone on to write the key or to get it again.
// A second get with a short cacheTtl is the usual cure for a "not found" that stays.
func (t *trace) keptFor(s *step) time.Duration {
	if t.lastGet[boundKey{binding: s.call.Binding, key: s.key}] != s {
		return 0
	}
	return s.call.CacheTTL
}

// storesOwnList reports whether s is a put without a TTL that stores a list which has missed the request's own write.
// Such a value is a count, or has another size than the twin's. One that differs only by a time or a random id is neither.
func (c *comparison) storesOwnList(s *step) bool {
	read := c.blame(s)
	if s.call == nil || s.expires || read.site.op != worker.List || read.missed != c.trace {
		return false
	}
	const timeDigits = 10 // of a Unix time in seconds
	other := c.counterpart(s, c.twin)
	return other == nil || other.size != s.size || (s.integer && s.size < timeDigits)
}

// logsMiss guesses whether the write s is an access log of a GET that has found no value to copy.
func (c *comparison) logsMiss(s *step) bool {
	return s.call == nil && c.method() == http.MethodGet && !c.blame(s).found
}

// findDeciders returns the stale reads that the twin has also made, one for each kind of key. It prefers those that do
// more than feed an update which the twin makes too, such as that of a counter.
func (c *comparison) findDeciders() []*step {
	updated := make(map[*step]bool)
	for _, s := range c.writes() {
		updated[s.basis] = s.site.op == worker.Put && !slices.Contains(c.extra, s)
	}
	var deciders, counters []*step
	known := make(map[boundKey]bool)
	for _, s := range c.stale {
		kind := boundKey{binding: s.call.Binding, key: proposeGlob(s.key, "", nil)}
		switch {
		case known[kind] || c.counterpart(s, c.twin) == nil:
		case updated[s]:
			counters = append(counters, s)
		default:
			known[kind] = true
			deciders = append(deciders, s)
		}
	}
	if deciders == nil {
		return counters
	}
	return deciders
}

// suspects returns the stale reads that may have led to a write or, for nil, to the outcome. The evidence cannot
// tell them apart, so each gets a finding, and accepting one of the keys does not hide the harm.
func (c *comparison) suspects(write *step) []*step {
	before := slices.DeleteFunc(slices.Clone(c.deciders), func(s *step) bool { return write != nil && s.index > write.index })
	if len(before) == 0 {
		return c.stale[:1]
	}
	return before
}

// blame returns the last of the suspects.
func (c *comparison) blame(write *step) *step {
	suspects := c.suspects(write)
	return suspects[len(suspects)-1]
}

// comparisons compares each request of r that has missed a write with its twin.
func (r *run) comparisons(control *run) (all []*comparison) {
	lastStale := make(map[attempt]*trace)
	for _, t := range r.traces.order {
		if slices.ContainsFunc(t.steps, (*step).stale) {
			lastStale[attempt{test: t.test, number: t.request.Attempt}] = t
		}
	}

	diverged := make(map[attempt]bool)
	for _, t := range r.traces.order {
		a := attempt{test: t.test, number: t.request.Attempt}
		var twin *trace
		if r != control { // requests that overlap can lose an update even in the control run
			twin = control.traces.twin(t)
		}
		if slices.ContainsFunc(t.steps, func(s *step) bool { return s.anomaly != nil }) {
			failsTest := lastStale[a] == t && r.failureOf(t.test) != nil
			all = append(all, compare(t, twin, diverged[a], failsTest))
		}
		if twin == nil || !t.endedLike(twin) {
			diverged[a] = true
		}
	}
	return all
}
