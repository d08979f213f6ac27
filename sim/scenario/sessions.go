package scenario

import (
	"slices"
	"strings"

	"hearsay/sim"
	"hearsay/sim/consistency"
)

// This file chooses how many clients a workload has if its file does not say.

const (
	defaultSessions = 20
	maxSessions     = 100_000
)

// enoughSessions returns the least default number of sessions of a generated workload. It rounds
// defaultSessions up, so that regions of equal weight get the same number, and each of their nodes
// has a client.
func enoughSessions(regions []region, weights []int) int64 {
	var used, mostNodes, totalWeight int
	for i, region := range regions {
		if weights[i] > 0 {
			used++
			totalWeight += weights[i]
			mostNodes = max(mostNodes, region.nodes)
		}
	}
	if used == 0 {
		return 0 // weights has reported the error
	}
	perRegion := max((defaultSessions+used-1)/used, mostNodes)
	sessions := int64(used * perRegion)
	for i, region := range regions {
		if weight := int64(weights[i]); weight > 0 { // the share of a light region must cover its nodes too
			sessions = max(sessions, (int64(region.nodes)*int64(totalWeight)+weight-1)/weight)
		}
	}
	return min(sessions, maxSessions)
}

// isCrowd reports whether the clients of a workload are a crowd: so many that each sends about one
// request a minute, and so hardly ever waits for its own previous one. That is the default, unless
// the workload is about what a single client sees, which needs clients that have a past.
func (r *reader) isCrowd(s *workloadSpec, w *sim.Workload) bool {
	followsClients := w.Bookmark || varies(s.Session.Bookmark) || w.Roam != nil
	return s.Sessions == nil && !w.ClosedLoop && !followsClients && r.err == nil
}

// crowdSize returns the number of clients for some requests a minute. It is a multiple of least,
// which keeps the clients evenly spread, and exceeds most only if least does.
func crowdSize(least int, requests int64, most int) int {
	multiple := min((requests+int64(least)-1)/int64(least), int64(most/least))
	return least * int(max(multiple, 1))
}

// isSessionGuarantee reports whether a is about what each client sees of its own past.
func isSessionGuarantee(a Assertion) bool {
	switch consistency.Property(strings.TrimSuffix(a.Subject, ".violated")) {
	case consistency.ReadYourWrites, consistency.MonotonicReads, consistency.MonotonicWrites, consistency.WritesFollowReads,
		consistency.Causal:
		return true
	}
	return false
}

const askForSessions = "each default client sends about one request a minute: set the sessions of the workload, such as sessions: 20"

// checkSessionMetrics refuses to count how often a crowd violates a session guarantee. The result
// would only say that its clients have no past.
func (r *reader) checkSessionMetrics(asserts list[assertionSpec], c *Case) {
	if r.crowds == nil || r.err != nil {
		return
	}
	for _, a := range c.Asserts {
		if isMetric := a.Verb == Measure || a.Verb == Expect; isMetric && isSessionGuarantee(a) && r.selectsOnlyCrowds(a, &c.Config) {
			r.fail(asserts, "%s depends on how many requests a client sends, and %s", a.Subject, askForSessions)
		}
	}
}

func (r *reader) selectsOnlyCrowds(a Assertion, cfg *sim.Config) bool {
	first := 0 // session of the workload
	for i, w := range cfg.Workloads {
		isSelected := a.Scope == nil || a.Scope.Sessions == nil || slices.Contains(a.Scope.Sessions, uint32(first))
		if isSelected && w.Sessions > 0 && !slices.Contains(r.crowds, i) {
			return false
		}
		first += w.Sessions
	}
	return true
}
