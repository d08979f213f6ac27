package proxy

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"hearsay/node/kv"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/consistency/application"
	"hearsay/store"
)

// A request is an operation together with what only the proxy needs to know about it. The outcome
// of a write is Info if its response was lost, but it has a version if the proxy saw that response.
type request struct {
	consistency.Op
	target    target
	namespace string   // the ID or title that the request named; empty for the run's namespace
	session   string   // the value of application.HeaderSession
	faults    []string // the names of the faults that were injected
	// global says that the request may depend on all regions, because it waits for them or its node
	// could not serve it.
	global bool
	// invalid is the refusal of a request that could not have succeeded without faults either.
	invalid *kv.Error
}

// A target is what a request reads or writes. Only the response for one key has a version, so the
// other requests are counted but not checked.
type target uint8

const (
	oneKey   target = iota
	manyKeys        // a list or a bulk request
	noKey           // such as a request for the list of namespaces
)

func (r *request) hasVersion() bool { return r.Version != store.Version{} }

// A Recording is what a proxy has observed.
type Recording struct {
	// Result is complete except for the fields that describe the command.
	Result *application.Result
	// Own has the operations in the run's namespace.
	Own []consistency.Op
	// Exposure is the greatest of any request.
	Exposure Exposure
	// RefusedWrite is the first refusal of a write as invalid, provided that no write succeeded,
	// either at all or since the first fault began. RefusedRead is the same for reads.
	RefusedWrite, RefusedRead *kv.Error
}

// Recording adds the operations so far to h, which must have a node for each machine, and checks
// them.
func (p *Proxy) Recording(h *consistency.History) Recording {
	requests, omitted := p.recorded()
	result := &application.Result{Requests: len(requests), Faults: map[string]int{}, History: h, Start: p.cfg.FirstAt}
	all := Recording{Result: result, Exposure: p.exposure(requests, omitted)}
	all.RefusedWrite = p.refusal(requests, consistency.Put, consistency.Delete)
	all.RefusedRead = p.refusal(requests, consistency.Get, consistency.List)
	note := func(n int, which string) {
		if n > 0 {
			result.Notes = append(result.Notes, fmt.Sprintf("requests that %s: %d", which, n))
		}
	}
	for _, r := range requests {
		for _, name := range r.faults {
			result.Faults[name]++
		}
		if r.Outcome != consistency.OK {
			result.Failed++
		}
		if r.Outcome == consistency.Info && r.hasVersion() {
			result.Applied++
		}
	}

	requests, versionless := checkable(requests, p.cfg.CollectAfter)
	sessions, overlapping := numberSessions(requests)
	matchWrites(requests)
	for _, r := range requests {
		if r.namespace == "" {
			all.Own = append(all.Own, r.Op)
		} else {
			r.Key += " (in the namespace " + r.namespace + ")"
		}
		h.Add(r.Op)
	}
	note(versionless, "were not checked because the response had no version, as for a list or a bulk request")
	note(overlapping, "count for no session guarantee because the session's previous request had not ended")
	note(int(omitted), "were forwarded but not examined because the proxy's memory was full")
	result.Sessions = sessions
	result.Check()
	return all
}

// refusal is like onlyRefused, but also tries the requests since the first fault by themselves. A
// script may write its data correctly, and then start a load generator that does not.
func (p *Proxy) refusal(requests []request, kinds ...consistency.Kind) *kv.Error {
	tested := slices.IndexFunc(requests, func(r request) bool {
		return slices.ContainsFunc(p.cfg.Faults, func(f sim.Fault) bool { return f.At <= r.Returned })
	})
	return cmp.Or(onlyRefused(requests, kinds...), onlyRefused(requests[max(tested, 0):], kinds...))
}

// onlyRefused returns the first refusal of an invalid request of the given kinds, unless another
// such request succeeded at its node.
func onlyRefused(requests []request, kinds ...consistency.Kind) (first *kv.Error) {
	for _, r := range requests {
		if r.target == noKey || !slices.Contains(kinds, r.Kind) {
			continue
		}
		if r.Outcome == consistency.OK || r.hasVersion() {
			return nil
		}
		first = cmp.Or(first, r.invalid)
	}
	return first
}

// A key identifies a key across namespaces. Without a name, it stands for the keys of a bulk
// request.
type key struct{ namespace, name string }

// checkable returns the requests that can be checked, and counts the others that concern keys.
// Those are lists, bulk requests, and gets that found nothing when the key's tombstone may already
// have been collected, because such a response has no version. A write that follows an unchecked
// get in its session is marked as blind, so that it is not judged by an older read.
func checkable(requests []request, collectAfter time.Duration) (kept []request, versionless int) {
	type sessionKey struct {
		key
		session string
	}
	lastChecked := map[sessionKey]time.Duration{}   // when the last get that can be checked began
	lastUnchecked := map[sessionKey]time.Duration{} // the same for a get that cannot
	removed := map[key]time.Duration{}              // when the key may first have been removed
	for _, r := range requests {
		if r.target == noKey {
			continue
		}
		one := sessionKey{key: key{namespace: r.namespace, name: r.Key}, session: r.session}
		bulk := sessionKey{key: key{namespace: r.namespace}, session: r.session}
		mayBeCollected := func(k key) bool {
			since, ok := removed[k]
			return ok && r.Returned-since >= collectAfter
		}
		mayHideTombstone := !r.hasVersion() && (mayBeCollected(one.key) || mayBeCollected(bulk.key))

		keep := r.target == oneKey
		switch {
		case r.Outcome == consistency.Fail, r.Kind == consistency.List: // neither affects later requests
		case r.Kind.IsWrite():
			r.Blind = max(lastUnchecked[one], lastUnchecked[bulk]) > lastChecked[one]
			mayRemove := r.Kind == consistency.Delete || r.Expires || r.target == manyKeys
			if _, known := removed[one.key]; !known && mayRemove {
				removed[one.key] = r.Invoked
			}
		case r.target == manyKeys, mayHideTombstone:
			keep = false
			lastUnchecked[one] = r.Invoked
		default:
			lastChecked[one] = r.Invoked
		}
		if keep {
			kept = append(kept, r)
		} else {
			versionless++
		}
	}
	return kept, versionless
}

// numberSessions sets the Session of each request, and returns the names of the sessions. It marks
// and counts the requests that overlap an earlier one of their session.
func numberSessions(requests []request) (names []string, overlapping int) {
	numbers := map[string]int{"": consistency.NoSession}
	busyUntil := map[string]time.Duration{}
	for i := range requests {
		r := &requests[i]
		if _, known := numbers[r.session]; !known {
			numbers[r.session] = len(names)
			names = append(names, r.session)
		}
		r.Session = numbers[r.session]
		if until, busy := busyUntil[r.session]; busy && r.Invoked <= until {
			r.Unordered = true
			overlapping++
		} else if r.session != "" && r.Outcome == consistency.OK {
			busyUntil[r.session] = r.Returned
		}
	}
	return names, overlapping
}

// matchWrites gives each read the hash of the write that has its version. A retry with the same
// Hearsay-Request has that version too, and is the same write whatever its value and session.
func matchWrites(requests []request) {
	type write struct {
		key
		version store.Version
	}
	writeOf := func(r *request) write {
		return write{key: key{namespace: r.namespace, name: r.Key}, version: r.Version}
	}
	first := map[write]*request{}
	for i := range slices.Backward(requests) {
		if r := &requests[i]; r.Kind.IsWrite() && r.hasVersion() {
			first[writeOf(r)] = r
		}
	}
	for i := range requests {
		r := &requests[i]
		if w := first[writeOf(r)]; w != nil && w != r {
			r.Hash = w.Hash
			if r.Kind.IsWrite() {
				r.Session = w.Session
				r.Unordered = true
			}
		}
	}
}
