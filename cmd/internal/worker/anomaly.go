package worker

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"hearsay/store"
)

// A Kind classifies an Anomaly.
type Kind string

// The kinds of anomalies.
const (
	// StaleRead is a get or a list that missed a write.
	StaleRead Kind = "stale-read"
	// LostUpdate is a write that replaced a version which its request had not seen, because the
	// request had read an older version of the key.
	LostUpdate Kind = "lost-update"
	// RevivedKey is a LostUpdate whose newer version was a deletion.
	RevivedKey Kind = "revived-key"
	// DuplicateKey is a new key that a request wrote after a stale list had shown no key with its
	// prefix.
	DuplicateKey Kind = "duplicate-key"

	// WriteRate is a write that succeeded although its key had been written less than a second
	// earlier. WriteRefused is such a write that was rejected.
	WriteRate    Kind = "write-rate"
	WriteRefused Kind = "write-refused"
	// OperationLimit is the first call that exceeded Limits.MaxOperations.
	OperationLimit Kind = "operation-limit"
	// QuotaExceeded is a call that exceeded Limits.Quota.
	QuotaExceeded Kind = "quota"

	// InjectedFault describes a fault that was injected into a call, and how the Worker reacted.
	InjectedFault Kind = "fault"
	// Gap is something that hearsay cannot check or emulate in this project.
	Gap Kind = "gap"
)

// MissesWrite reports whether an anomaly of this kind comes from a write that the request has not
// seen.
func (k Kind) MissesWrite() bool {
	return k == StaleRead || k == LostUpdate || k == RevivedKey || k == DuplicateKey
}

// Refusal reports whether an anomaly of this kind is a call that failed because it exceeded a limit
// of Workers KV.
func (k Kind) Refusal() bool { return k == WriteRefused || k == OperationLimit || k == QuotaExceeded }

// An Anomaly is something that happened to one KV call and can happen in production, but never with
// wrangler's local KV. A stale read is an example.
type Anomaly struct {
	Kind Kind `json:"kind"`
	// Test, Request and Region say where the call was made. Each may be empty.
	Test    string `json:"test,omitempty"`
	Request string `json:"request,omitempty"`
	Region  string `json:"region,omitempty"`
	// Key is the key whose read was stale, or whose data the call damaged. For a DuplicateKey, it
	// is the existing key that the stale list did not show.
	Key    string `json:"key,omitempty"`
	Text   string `json:"text"`
	Advice string `json:"advice,omitempty"`

	// Call is nil for a Gap that concerns no call.
	Call *Call `json:"-"`
	// Missed is the request whose write the call did not see. It is nil if there is none, or if it
	// is unknown.
	Missed *Request `json:"-"`
}

// String returns the request and what happened to it.
func (a Anomaly) String() string {
	switch {
	case a.Request == "":
		return a.Text
	case a.Region == "":
		return a.Request + ": " + a.Text
	}
	return a.Request + " in " + a.Region + ": " + a.Text
}

// NewLog returns a function for Options.Report that prints each anomaly by calling say. It prints
// each piece of advice only the first time that it applies.
func NewLog(say func(string)) func(Anomaly) {
	advised := make(map[string]bool)
	return func(a Anomaly) {
		say(strings.ReplaceAll(string(a.Kind), "-", " ") + ": " + a.String())
		if a.Advice != "" && !advised[a.Advice] {
			advised[a.Advice] = true
			say("→ " + a.Advice)
		}
	}
}

// The advice for a LostUpdate and for a RevivedKey.
const (
	AdviceLost = "KV has no compare-and-set, so retrying does not help. " +
		"Give each item its own key, or update it in a Durable Object or D1."
	AdviceRevived = "The deletion is undone permanently, in every region. Do not write back what you have read. Record the " +
		"revocation under a key of its own that nothing overwrites, or keep the record in a Durable Object or D1."
)

const (
	adviceAbsent = `Elsewhere, a new key can be "not found" for about a minute. Pass the value along instead of reading it back, ` +
		"or fall back to its source. Data that the next request must see, " +
		"such as a lock or a name that is taken, belongs in a Durable Object or D1."
	adviceDeleted = "Elsewhere, a deleted key can stay readable for about a minute. If that must not happen, as with a revoked " +
		"session or a code for one use, check it in a Durable Object or D1."
	adviceOld = "Elsewhere, an old value can be served for about a minute. Make the old and the new value both acceptable, " +
		"or keep the value in a Durable Object or D1."
	adviceLongCache = `A long cacheTtl also keeps an old value or "not found" for that long, ` +
		"and neither a write nor one settle ends it early. " +
		"Use a long cacheTtl only for keys that exist before they are first read and never change."
	adviceList = "A list can be about a minute behind, even in the request that wrote. Read a known key with get, " +
		"let the client add its own changes, or keep the index in a Durable Object or D1."
	adviceDuplicate = "An empty list does not prove that there is no key, " +
		"and the duplicates are permanent. If there must be only one such key, " +
		"create it when you deploy or in a Durable Object, and do not wait for a list to show it."
	adviceWriteRate = "KV accepts one write a second for each key. Write the key less often, spread the writes over several keys, " +
		"or catch the error. A counter belongs in a Durable Object."
	adviceOperations = "Read up to 100 keys in one call with get([…]), " +
		"or split the work over several invocations, for example with a queue."
	adviceQuota = "The quota of the free plan starts again at 00:00 UTC. Catch this error, or make fewer operations."
)

const (
	// maxQuoted is how many bytes of a value the text of an anomaly quotes.
	maxQuoted = 48
	// maxQuotedKey is the same limit for a key.
	maxQuotedKey = 100
	// quoteContext is how much of two values is shown before their first difference, in bytes.
	quoteContext = 16
)

func quoteKey(key string) string { return excerpt([]byte(key), 0, maxQuotedKey) }

// quote describes the value that a get returns for the entry e. other is the entry that e is being
// compared with, or nil. If a value is too long to show in full, quote shows the part where the two
// first differ.
func quote(e, other *store.Entry) string {
	switch {
	case !Live(e):
		return "null"
	case e.Manifest != nil:
		return fmt.Sprintf("%d bytes", e.ValueSize())
	case !utf8.Valid(e.Value):
		return fmt.Sprintf("%d bytes (CRC %08x)", len(e.Value), crc32.ChecksumIEEE(e.Value))
	case !Live(other):
		return excerpt(e.Value, 0, maxQuoted)
	case slices.Equal(e.Value, other.Value) && !slices.Equal(e.Metadata, other.Metadata):
		return "the metadata " + excerptAtDifference(e.Metadata, other.Metadata)
	}
	return excerptAtDifference(e.Value, other.Value)
}

// excerptAtDifference quotes text. If it is too long, the excerpt begins shortly before its first
// difference from other.
func excerptAtDifference(text, other []byte) string {
	same := 0
	for same < min(len(text), len(other)) && text[same] == other[same] {
		same++
	}

	if max(len(text), len(other)) <= maxQuoted || same <= quoteContext {
		return excerpt(text, 0, maxQuoted)
	}
	return excerpt(text, same-quoteContext, maxQuoted)
}

// excerpt returns about size bytes of text in quotes, beginning at the offset start. An ellipsis
// marks each end at which text was cut.
func excerpt(text []byte, start, size int) string {
	end := min(start+size, len(text))
	for start > 0 && !utf8.RuneStart(text[start]) {
		start--
	}
	for end < len(text) && !utf8.RuneStart(text[end]) {
		end++
	}

	part := string(text[start:end])
	if start > 0 {
		part = "…" + part
	}
	if end < len(text) {
		part += "…"
	}
	if slices.Contains(text[start:end], '"') && strconv.CanBackquote(part) {
		return "`" + part + "`"
	}
	return strconv.Quote(part)
}
