package suite

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/cmd/internal/worker"
	"hearsay/cmd/internal/worker/hook"
	"hearsay/node/kv/profile"
)

// A Cause stands for all stale reads of one kind of key that do the same kind of harm, in any test.
type Cause struct {
	Harm    Harm   `json:"harm"`
	Binding string `json:"binding"`
	// Key is a glob for the keys whose reads were stale.
	Key   string `json:"key"`
	Title string `json:"title"`
	// Tests lists the tests that show the cause, whether they fail or not.
	Tests []string `json:"tests"`
	// Routes has a glob for each kind of request that shows it, such as "GET /users/*".
	Routes  []string `json:"routes"`
	Example Example  `json:"example"`
	Advice  string   `json:"advice"`
	// Accept has the lines that the project would add to its accept file to tolerate the cause: one
	// for each combination of a route and a kind of harm.
	Accept []Acceptance `json:"accept"`

	// harms has every kind of harm that the requests do. A takeover, for example, is lasting and
	// also lets a request in.
	harms []Harm

	// These describe the example.
	symptom   symptom
	harmCount int           // the number of kinds of harm that its request does
	lagCount  int           // the number of lagging requests that affect its test
	site      site          // of its stale read
	cacheTTL  time.Duration // see trace.keptFor
}

// An Example is one request that shows a Cause.
type Example struct {
	Test    string `json:"test"`
	Request string `json:"request"`
	// Route is the request without its ids.
	Route string `json:"route"`
	// Read is the stale read. Write is the write that does the harm or, if that is not a KV call,
	// the write that the read has missed.
	Read  hook.Source `json:"read"`
	Write hook.Source `json:"write"`
	// Evidence says what has happened, in a few sentences.
	Evidence []string `json:"evidence"`
	// Failed reports whether the test has noticed, and Error is its message.
	Failed bool   `json:"failed"`
	Error  string `json:"error,omitempty"`
	// Profile is workers-kv if cached reads or lists suffice, adversarial if a first read must be
	// stale, and fast if two requests only have to overlap.
	Profile profile.Profile `json:"profile"`
	// Repeat is the command line that repeats the example.
	Repeat string `json:"repeat"`
}

// titles has the format of each symptom's title. Its arguments are the route and the keys.
var titles = map[symptom]string{
	replacedKey:   "%s replaces %s, which it takes for missing",
	revivedKey:    "%s brings %s back after its deletion",
	lostUpdate:    "%s loses updates of %s",
	letIn:         "%s is let in after a stale read of %s",
	duplicateKey:  "%s creates a duplicate after a stale list of %s",
	extraWrite:    "%s makes an extra write after a stale read of %s",
	skippedWrite:  "%s reports success, but skips a write after a stale read of %s",
	copiedValue:   "%s probably stores a stale value of %s",
	cachedLong:    "%s keeps a stale result for %s until its cacheTtl ends",
	unnoticedCopy: "%s writes after a stale read of %s; check that it does not store the old value",
	filledCache:   "%s fills %s again, which looks like a cache",
	lateRead:      "%s sees %s late; no lasting effect seen",
}

const (
	adviceReplaced = `"Not found" does not prove that a key is free. Claim it in a Durable Object or with a unique row in D1.`
	adviceLetIn    = "Other regions can let such a request in for about a minute. If that is too long, check in a Durable Object or D1."
	adviceExtra    = "KV cannot make something happen only once. Decide in a Durable Object or D1, or make the write safe to repeat."
	adviceSkipped  = "Nothing makes up for the write later. Make it unconditional only if it does not depend on the value that was read. " +
		"Otherwise give each item its own key, record a revocation under a key of its own, or use a Durable Object or D1."
	adviceCopied = "A copy stays old after KV has caught up. Pass the value along, or read it from a Durable Object or D1."
	adviceCache  = "No change is needed if either value will do. " +
		"A secret or an id that is created on first use belongs in a Durable Object."
)

func (f finding) advice() string {
	switch f.symptom {
	case replacedKey:
		return adviceReplaced
	case revivedKey:
		return worker.AdviceRevived
	case lostUpdate:
		return worker.AdviceLost
	case duplicateKey:
		return f.write.anomaly.Advice
	case letIn:
		return adviceLetIn
	case extraWrite:
		return adviceExtra
	case skippedWrite:
		return adviceSkipped
	case copiedValue, unnoticedCopy:
		return adviceCopied
	case filledCache:
		return adviceCache
	default:
		return f.read.anomaly.Advice
	}
}

// key returns the key whose read was stale. For a list, that is a key which it has missed.
func (f finding) key() string {
	if f.read.anomaly != nil {
		return f.read.anomaly.Key
	}
	return f.read.key
}

// evidence describes the finding f of the request.
func (c *comparison) evidence(f finding) (sentences []string) {
	// The first sentence describes the anomaly: the overwrite if there is one, and otherwise the
	// stale read. A request that has merely overlapped with another one has no stale read.
	describesWrite := (f.symptom.isOverwrite() && f.write.anomaly != nil) || f.read.anomaly == nil
	var describedWrite *step
	if describesWrite {
		describedWrite = f.write
		sentences = append(sentences, f.write.anomaly.Text)
	} else {
		sentences = append(sentences, f.read.anomaly.Text)
	}
	if c.diverged {
		return sentences
	}

	extra := slices.IndexFunc(c.extra, func(s *step) bool { return s != describedWrite && !c.fillsCache(s) })
	switch {
	case f.symptom == skippedWrite:
		sentences = append(sentences, fmt.Sprintf("Without lag, the request goes on with %v.", f.write))
	case extra >= 0:
		sentences = append(sentences, fmt.Sprintf("The request went on with %v, which it does not do without lag.", c.extra[extra]))
	case f.write != nil && !describesWrite:
		sentences = append(sentences, fmt.Sprintf("The request went on with %v.", f.write))
	}
	if !c.endedLike(c.twin) {
		sentences = append(sentences, fmt.Sprintf("It %v. Without lag, it %v.", c.outcome, c.twin.outcome))
	}
	return sentences
}

// maxCauses is the number of causes beyond which all keys of a binding count as one kind.
const maxCauses = 1000

// addCause merges c into the cause with the same harm and the same kind of key, or adds it.
func (r *Report) addCause(c Cause) {
	if len(r.Causes) >= maxCauses {
		c.Key = "*"
		c.site = site{}
	}
	distinct := r.Causes[:0]
	for _, other := range r.Causes {
		if c.sameAs(other) {
			c = merge(other, c)
		} else {
			distinct = append(distinct, other)
		}
	}

	c.Title = fmt.Sprintf(titles[c.symptom], c.Example.Route, fmt.Sprintf("%s %q", c.Binding, c.Key))
	if c.cacheTTL > profile.DefaultCacheTTL {
		c.Title += fmt.Sprintf(" (cacheTtl: %.0f)", c.cacheTTL.Seconds())
	}
	c.Accept = nil
	for _, harm := range c.harms {
		for _, route := range c.Routes { // without a route, an entry would also hide the next bug with these keys
			c.Accept = append(c.Accept, Acceptance{Binding: c.Binding, Key: c.Key, Harm: harm, Route: route, Reason: noReason})
		}
	}
	r.Causes = append(distinct, c)
}

// sameAs reports whether two causes do the same harm to the same kind of key.
func (c Cause) sameAs(other Cause) bool {
	if c.Harm != other.Harm || c.Binding != other.Binding {
		return false
	}
	if c.Key == "*" || other.Key == "*" { // such keys have nothing in common but the code that reads them
		return c.site == other.site && keyPrefix(c.Key) == keyPrefix(other.Key)
	}
	sameDepth := len(segment.FindAllString(c.Key, -1)) == len(segment.FindAllString(other.Key, -1))
	return sameDepth && (matches(c.Key, other.Key) || matches(other.Key, c.Key))
}

// merge combines two causes. It keeps the clearer example: the graver one, with more kinds of harm,
// with fewer lags, and with the more common kind of stale read.
func merge(a, b Cause) Cause {
	order := cmp.Or(
		cmp.Compare(a.symptom, b.symptom),
		cmp.Compare(b.harmCount, a.harmCount),
		cmp.Compare(a.lagCount, b.lagCount),
		cmp.Compare(a.Example.Profile, b.Example.Profile),
	)
	if order > 0 {
		a, b = b, a
	}
	if matches(b.Key, a.Key) {
		a.Key = b.Key
	}
	a.Tests = union(a.Tests, b.Tests)
	a.Routes = union(a.Routes, b.Routes)
	a.harms = union(a.harms, b.harms)
	return a
}

// union returns the distinct elements of a and b in sorted order.
func union[T cmp.Ordered](a, b []T) []T {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// sortCauses puts the gravest cause first.
func (r *Report) sortCauses() {
	slices.SortStableFunc(r.Causes, func(a, b Cause) int {
		return cmp.Or(
			cmp.Compare(slices.Index(harms, a.Harm), slices.Index(harms, b.Harm)),
			cmp.Compare(a.symptom, b.symptom),
			cmp.Compare(a.Binding, b.Binding),
			cmp.Compare(a.Key, b.Key),
		)
	})
}

// judge adds the findings of a request in the run r to the report, except for those that the
// project has accepted. Several findings about one key are one cause.
func (s *Search) judge(r *run, c *comparison) {
	found := c.findings()
	slices.SortStableFunc(found, func(a, b finding) int { return cmp.Compare(a.symptom, b.symptom) })

	var causes []*Cause
	byKey := make(map[boundKey]*Cause)
	hasGraveFinding := make(map[boundKey]bool)
	for _, f := range found {
		key := boundKey{binding: f.read.call.Binding, key: f.key()}
		harm := f.symptom.harm()
		if harm == Note && hasGraveFinding[key] {
			continue
		}
		hasGraveFinding[key] = harm != Note
		if s.report.markAccepted(f, c.trace) {
			continue
		}
		if byKey[key] == nil {
			byKey[key] = s.newCause(r, c, f)
			causes = append(causes, byKey[key])
		}
		byKey[key].harms = union(byKey[key].harms, []Harm{harm})
	}

	for _, cause := range causes {
		cause.harmCount = len(cause.harms)
		s.report.addCause(*cause)
	}
}

// markAccepted adds the test of the request t to each acceptance that matches its finding f. It
// returns false if none does.
func (r *Report) markAccepted(f finding, t *trace) (accepted bool) {
	for i, entry := range r.Accepted {
		if entry.accepts(f, t.request.Label) {
			r.Accepted[i].Tests = union(entry.Tests, []string{t.test})
			accepted = true
		}
	}
	return accepted
}

// newCause returns a cause whose example is the finding f of the run r.
func (s *Search) newCause(r *run, c *comparison, f finding) *Cause {
	example := Example{
		Test:     c.test,
		Request:  c.request.Label,
		Read:     r.log.Locate(f.read.call.Stack),
		Evidence: c.evidence(f),
	}
	switch {
	case f.write == nil || f.write.call == nil:
		example.Write = r.log.Locate(f.missedWrite())
	case f.symptom == skippedWrite:
		example.Write = s.control.log.Locate(f.write.call.Stack)
	default:
		example.Write = r.log.Locate(f.write.call.Stack)
	}
	if failure := r.failureOf(c.test); failure != nil {
		example.Failed = true
		example.Error = failure.Error
	}

	var flags []string
	lags := r.trialsThatReach(c.test)
	for _, t := range lags {
		example.Profile = max(example.Profile, t.profile)
		flags = append(flags, "--lag", t.String())
	}
	example.Repeat = s.Repeat(append([]string{"--profile", example.Profile.String()}, flags...)...)

	twin := cmp.Or(c.twin, c.trace)
	twinRead := cmp.Or(c.counterpart(f.read, twin), f.read)
	glob := proposeGlob(f.read.key, twinRead.key, s.control.traces.keysAt(f.read.site))
	if f.read.site.op == worker.List {
		glob = strings.TrimSuffix(glob, "*") + "*"
	}
	example.Route = proposeRoute(c.request.Label, twin.request.Label)
	return &Cause{
		Harm:     f.symptom.harm(),
		Binding:  f.read.call.Binding,
		Key:      glob,
		Tests:    []string{c.test},
		Routes:   []string{example.Route},
		Example:  example,
		Advice:   f.advice(),
		symptom:  f.symptom,
		lagCount: len(lags),
		site:     f.read.site,
		cacheTTL: c.keptFor(f.read),
	}
}

// missedWrite returns the stack of the write that the stale read of f has missed, if it is known.
func (f finding) missedWrite() hook.Stack {
	if f.read.missed == nil {
		return nil
	}
	for _, s := range slices.Backward(f.read.missed.writes()) {
		if s.call != nil && s.key == f.key() {
			return s.call.Stack
		}
	}
	return nil
}
