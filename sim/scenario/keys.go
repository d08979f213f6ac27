package scenario

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"hearsay/sim"
	"hearsay/store"
)

// This file reads which keys the clients of a workload use.

const (
	defaultKeys = 100
	maxKeys     = 1_000_000
	maxPrefix   = store.MaxName - len("-999999") // bytes
)

// keys reads the field keys of the workload that was named last. w must have its sessions.
func (r *reader) keys(s *workloadSpec, w *sim.Workload) {
	w.KeyPrefix = r.keyPrefix(s.Keys.Prefix)
	w.OwnKeys = r.flag(s.Keys.Own, false)
	if !w.OwnKeys {
		w.Keys = int(r.number(s.Keys.Count, whole, defaultKeys, 1, maxKeys))
		w.Popularity = r.popularity(s.Keys.Popularity, w.Keys)
		if w.Keys == 1 {
			r.noEffect(s.Keys.Popularity, "with one key")
		}
		return
	}

	if s.Sessions == nil && s.Replay == nil {
		r.reject(s.Keys.Own, "needs sessions, which is then also the number of keys, such as sessions: 1000")
	}
	r.noEffect(s.Keys.Count, "with own, which gives each session one key")
	r.noEffect(s.Keys.Popularity, "with own, which gives each session one key")
	w.Keys = max(w.Sessions, 1)
	if w.KeyPrefix == "" { // no other workload may touch these keys by accident
		w.KeyPrefix = fmt.Sprintf("own%d-", len(r.workloadNames))
	}
}

// keyPrefix returns what stands before the number of a key, or "" if n is missing. It adds a hyphen
// to a prefix that ends with a letter or a digit, so that user1 and user11 share no key.
func (r *reader) keyPrefix(n text) string {
	if n == nil {
		return ""
	}
	prefix := r.text(n)
	if prefix == "" || len(prefix) > maxPrefix || strings.ContainsFunc(prefix, unicode.IsControl) {
		r.reject(n, "is %.40q, want 1 to %d bytes without control characters, such as flag", prefix, maxPrefix)
	}
	if last, _ := utf8.DecodeLastRuneInString(prefix); unicode.IsLetter(last) || unicode.IsDigit(last) {
		prefix += "-"
	}
	return prefix
}
