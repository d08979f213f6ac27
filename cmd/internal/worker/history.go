package worker

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"hearsay/node/fault"
	"hearsay/node/kv/profile"
	"hearsay/sim/consistency"
	"hearsay/store"
)

const (
	// maxRequests and maxWriters limit how many requests and writes a history remembers. Beyond
	// them it forgets the oldest, and may then miss a lost update, or say "another client" instead
	// of naming a request.
	maxRequests = 4096
	maxWriters  = 1 << 16
	// maxPerRequest bounds the keys, the lists and the faults that are remembered for one request.
	maxPerRequest = 10_000
)

// A history remembers what each request has read and who wrote each version, and uses this to
// detect anomalies. It is not safe for concurrent use.
type history struct {
	requests *simplelru.LRU[string, *activity] // by Request.ID
	writers  *simplelru.LRU[store.Version, writer]
	gaps     map[string]bool // ids of the Gap anomalies that were already reported
	deliver  func(Anomaly)
}

// A writer says who has written a version, and when.
type writer struct {
	request *Request // nil for a call outside any request
	test    string
	at      time.Time
}

type namespacedKey struct{ namespace, key string }

// An activity is what one request has done so far.
type activity struct {
	seen       map[namespacedKey]Read // what the last get of each key returned
	emptyLists []emptyList
	faults     []*faultyCall // faults injected into its calls that have not been reported yet
	outcome    string        // how the request ended; empty while it runs
}

// An emptyList is a stale list that returned no keys, although a key with its prefix existed.
type emptyList struct {
	call   *Call
	missed Read
}

// A faultyCall is a call into which a fault was injected.
type faultyCall struct {
	call    *Call
	retried bool // the request has made the same call again
}

func newHistory(deliver func(Anomaly)) *history {
	return &history{
		requests: newLRU[string, *activity](maxRequests),
		writers:  newLRU[store.Version, writer](maxWriters),
		gaps:     make(map[string]bool),
		deliver:  deliver,
	}
}

// activity returns what the request r has done so far. If r is nil, it returns a new, empty
// activity, because calls outside requests are unrelated to each other.
func (h *history) activity(r *Request) *activity {
	if r != nil {
		if a, ok := h.requests.Get(r.ID); ok {
			return a
		}
	}
	a := &activity{seen: make(map[namespacedKey]Read)}
	if r != nil {
		h.requests.Add(r.ID, a)
	}
	return a
}

// report fills in the test, the request and the region of the anomaly a from the call c, and
// delivers a.
func (h *history) report(c *Call, a Anomaly) {
	a.Call = c
	a.Test = c.Test
	if c.Request != nil {
		a.Request = c.Request.Label
		a.Region = c.Request.Region
	}
	h.deliver(a)
}

// reportGap reports a Gap, unless one with the same id has been reported.
func (h *history) reportGap(c *Call, id, text string) {
	if !h.gaps[id] {
		h.gaps[id] = true
		h.report(c, Anomaly{Kind: Gap, Text: text})
	}
}

// begin must be called for every call before it is served. It reports what hearsay cannot emulate
// about the call, and notes whether the call repeats one that got a fault. untraced is true if the
// Worker made the call outside any request that the hook can follow.
func (h *history) begin(c *Call, untraced bool) {
	if c.Request == nil {
		if untraced {
			h.reportGap(c, "untraced",
				fmt.Sprintf("%v was called outside any request that hearsay can follow, for example in a Workflow, "+
					"a constructor or an RpcTarget. "+
					"Such calls have no region and no limits, and a test run does not check them.", c))
		}
		return
	}
	if _, known := locations[c.Request.Region]; !known && c.Request.Region != "" {
		h.reportGap(c, "region", fmt.Sprintf("%q is not a region that hearsay knows, so request.cf does not follow it. The regions are %s.",
			c.Request.Region, strings.Join(slices.Sorted(maps.Keys(locations)), ", ")))
	}
	if c.Request.Concurrent {
		h.reportGap(c, "concurrent",
			"Vitest does not say which of several concurrent tests sends a request, so their requests count for their group.")
	}
	for _, f := range h.activity(c.Request).faults {
		same := f.call.Op == c.Op && f.call.Namespace == c.Namespace && slices.Equal(f.call.Keys, c.Keys)
		f.retried = f.retried || same
	}
}

// read records the results of a get or a list, and reports the stale ones. empty is true if c is a
// list that returned no keys.
func (h *history) read(c *Call, reads []Read, empty bool) {
	a := h.activity(c.Request)
	for _, r := range reads {
		if c.Op == Get && len(a.seen) < maxPerRequest {
			a.seen[namespacedKey{namespace: c.Namespace, key: r.Key}] = r
		}
	}

	stale := slices.DeleteFunc(reads, func(r Read) bool { return !r.Stale(c.Op) })
	if len(stale) == 0 {
		return
	}
	if empty && len(a.emptyLists) < maxPerRequest {
		a.emptyLists = append(a.emptyLists, emptyList{call: c, missed: stale[0]})
	}

	h.reportStale(c, stale)
}

// reportStale reports the stale reads of one call. A list or a bulk read may have missed many
// writes, so it reports one anomaly for each request that has made some of them.
func (h *history) reportStale(c *Call, stale []Read) {
	var ids []string // of those requests, in order; "" stands for all unknown writers
	byWriter := make(map[string][]Read)
	for _, r := range stale {
		id := ""
		if w := h.requestThatWrote(r.Newest); w != nil {
			id = w.ID
		}
		if byWriter[id] == nil {
			ids = append(ids, id)
		}
		byWriter[id] = append(byWriter[id], r)
	}
	for _, id := range ids {
		first := byWriter[id][0]
		found := Anomaly{Kind: StaleRead, Key: first.Key, Missed: h.requestThatWrote(first.Newest)}
		if c.Op == List {
			found.Text = h.describeList(c, first)
			found.Advice = adviceList
		} else {
			found.Text, found.Advice = h.describeGet(c, first)
		}
		if more := len(byWriter[id]) - 1; more > 0 {
			found.Text += fmt.Sprintf(" The same goes for %d more of the keys.", more)
		}
		h.report(c, found)
	}
}

func (h *history) describeGet(c *Call, r Read) (text, advice string) {
	result := quote(r.Shown, r.Newest)
	change := "written " + quote(r.Newest, r.Shown)
	switch {
	case !Live(r.Newest):
		change = "deleted the key"
		advice = adviceDeleted
	case !Live(r.Shown):
		advice = adviceAbsent
	default:
		advice = adviceOld
	}
	if len(c.Keys) > 1 {
		result += " for " + quoteKey(r.Key)
	}
	if c.CacheTTL > profile.DefaultCacheTTL {
		result += fmt.Sprintf(" with a cacheTtl of %.0f s", c.CacheTTL.Seconds())
		advice = adviceLongCache
	}
	return fmt.Sprintf("%v returned %s, although %s had %s.", c, result, h.describeWriter(c, r.Newest), change), advice
}

func (h *history) describeList(c *Call, r Read) string {
	var result, change string
	switch {
	case !Live(r.Newest):
		result, change = "still showed", "deleted"
	case !Live(r.Shown):
		result, change = "missed", "written"
	default:
		result, change = "showed old metadata for", "changed"
	}
	return fmt.Sprintf("%v %s %s, which %s had %s.", c, result, quoteKey(r.Key), h.describeWriter(c, r.Newest), change)
}

// write records that the call c stored the entry written in place of the entry replaced, which may
// be nil, and reports any damage that this did. An update counts as lost only if the request had
// first read an older version of the key, so a write without a preceding read is never reported as
// one.
func (h *history) write(c *Call, replaced, written *store.Entry) {
	h.writers.Add(written.Version, writer{request: c.Request, test: c.Test, at: time.Now()})
	a := h.activity(c.Request)
	key := namespacedKey{namespace: c.Namespace, key: c.Keys[0]}
	read, wasRead := a.seen[key]
	if !fault.Is[fault.ClientLostResponse](c.fault) { // otherwise a retry is based on the same read
		delete(a.seen, key)
	}

	seen := read.Shown
	// missed is true if the write replaces something other than what the request has read.
	missed := wasRead && versionOf(seen) != versionOf(replaced) && Read{Shown: seen, Newest: replaced}.Stale(Get)
	if w := h.requestThatWrote(replaced); missed && w != nil && w.ID == c.Request.ID {
		// The request knows a version that it has written after its read. Only an earlier one can
		// have been missed.
		missed = versionOf(read.Newest) == versionOf(replaced)
	}
	switch {
	case c.Op == Delete || (missed && filledTwice(seen, replaced, written)):
		// The key ends up as it would have after a fresh read.
	case missed && Live(replaced):
		h.report(c, Anomaly{
			Kind:   LostUpdate,
			Key:    key.key,
			Missed: h.requestThatWrote(replaced),
			Advice: AdviceLost,
			Text: fmt.Sprintf(
				"%v lost an update: the request had read %s, and replaced %s, which %s had written, with %s.",
				c, quote(seen, replaced), quote(replaced, seen), h.describeWriter(c, replaced), quote(written, replaced)),
		})
	case missed && replaced != nil && replaced.Tombstone:
		h.report(c, Anomaly{
			Kind:   RevivedKey,
			Key:    key.key,
			Missed: h.requestThatWrote(replaced),
			Advice: AdviceRevived,
			Text: fmt.Sprintf(
				"%v revived a deleted key: the request had read %s, although %s had deleted the key.",
				c, quote(seen, nil), h.describeWriter(c, replaced)),
		})
	case !Live(replaced):
		h.checkDuplicate(c, a)
	}
}

// filledTwice reports whether two requests both found a key missing and then wrote the same value,
// as they do when they fill a cache. That loses nothing. The exception is an integer, which is
// probably a counter that both requests incremented from zero.
func filledTwice(seen, replaced, written *store.Entry) bool {
	return !Live(seen) && Live(replaced) && sameContent(replaced, written) && !consistency.IsInteger(written.Value)
}

// checkDuplicate examines c, a put that creates a key. It reports a DuplicateKey if the same
// request had earlier listed a prefix of that key and got a stale, empty result.
func (h *history) checkDuplicate(c *Call, a *activity) {
	i := slices.IndexFunc(a.emptyLists, func(l emptyList) bool {
		return l.call.Namespace == c.Namespace && strings.HasPrefix(c.Keys[0], l.call.Keys[0])
	})
	if i < 0 {
		return
	}
	l := a.emptyLists[i]
	a.emptyLists = slices.Delete(a.emptyLists, i, i+1)
	h.report(c, Anomaly{
		Kind:   DuplicateKey,
		Key:    l.missed.Key,
		Missed: h.requestThatWrote(l.missed.Newest),
		Advice: adviceDuplicate,
		Text: fmt.Sprintf(
			"%v probably created a duplicate: %v had been empty, although %s had written %s.",
			c, l.call, h.describeWriter(c, l.missed.Newest), quoteKey(l.missed.Key)),
	})
}

// requestThatWrote returns the request that wrote e, or nil.
func (h *history) requestThatWrote(e *store.Entry) *Request {
	w, _ := h.writers.Get(versionOf(e))
	return w.request
}

// describeWriter returns a phrase that names the writer of e from the point of view of the call c,
// such as "the same request" or "an earlier test".
func (h *history) describeWriter(c *Call, e *store.Entry) string {
	w, known := h.writers.Get(versionOf(e))
	switch {
	case !known || (w.request == nil && w.test == ""):
		return "another client"
	case w.request == nil && w.test == c.Test:
		return "the test"
	case w.request == nil:
		return "an earlier test"
	case c.Request != nil && w.request.ID == c.Request.ID:
		return "the same request"
	case w.request.Region != "":
		return w.request.Label + " in " + w.request.Region
	case c.Request != nil && w.request.Label == c.Request.Label:
		return "an earlier " + w.request.Label
	}
	return w.request.Label
}

// inject records that the fault f is injected into the call c. The fault is reported when the
// call's request ends, or at once if it has already ended.
func (h *history) inject(c *Call, f fault.Spec) {
	c.fault = f
	a := h.activity(c.Request)
	if a.outcome != "" {
		h.report(c, Anomaly{
			Kind: InjectedFault,
			Text: fmt.Sprintf("%s in the background, after the Worker had %s.", c.describeFault(), a.outcome),
		})
	} else if len(a.faults) < maxPerRequest {
		a.faults = append(a.faults, &faultyCall{call: c})
	}
}

// end records the outcome of a request, such as "responded with 200", and reports the faults that
// were injected into its calls.
func (h *history) end(r *Request, outcome string) {
	a := h.activity(r)
	for _, f := range a.faults {
		reaction := outcome
		if f.retried {
			reaction = "repeated the call and " + outcome
		}
		h.report(f.call, Anomaly{
			Kind: InjectedFault,
			Text: fmt.Sprintf("%s. The Worker %s.", f.call.describeFault(), strings.TrimSuffix(reaction, ".")),
		})
	}
	a.faults = nil
	a.outcome = outcome
}
