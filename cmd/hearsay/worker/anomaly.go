package worker

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"hearsay/node/kv"
	"hearsay/node/profile"
	"hearsay/node/server/api"
	"hearsay/store"
)

// An Anomaly is the result of a KV operation that a strongly consistent store would not give.
type Anomaly struct {
	Region string `json:"region"`
	Text   string `json:"text"`
	Advice string `json:"advice"`
	// Tests had a request in flight in the region, so one of them is the cause. It may be empty.
	Tests []string `json:"tests,omitempty"`
}

const (
	adviceAbsent  = `A new key can be "not found" elsewhere for a minute. Pass the value along, or fall back to its source. A lock needs a Durable Object.`
	adviceDeleted = "A deleted key can live on elsewhere for a minute. Accept that, or keep revocations in a Durable Object."
	adviceOld     = "An old value can last elsewhere for a minute. Give each version a key of its own. Read-modify-write needs a Durable Object."
	adviceList    = "A list can be a minute behind. Let the client add its own changes, or keep the index in a Durable Object."
	adviceRefused = "A key takes one write a second. Retry after a second, or spread the writes over keys. A counter needs a Durable Object."
)

// maxQuoted is the length of a value in an anomaly, in characters.
const maxQuoted = 40

// ReportStale logs r as an anomaly. Call it before the node of the region answers the read. The
// view v is of that node, and stays the caller's.
func (w *Worker) ReportStale(region string, v *kv.View, r profile.StaleRead) {
	ns, err := v.Namespace(r.Key.Namespace)
	if err != nil || r.Held == nil {
		return // the namespace or the key is gone
	}
	writer, _ := v.ReadView.Epoch.Member(r.Held.Version.Origin.Node)
	now := time.Now()
	found := r.Shown != nil && r.Shown.Live(now.UnixNano())
	result, listed, change, advice := "null", "missed", "wrote "+quote(r.Held), adviceAbsent
	if found {
		result, listed, advice = quote(r.Shown), "showed an old", adviceOld
	}
	if r.Held.Tombstone {
		if !found {
			return
		}
		change, advice = "deleted it", adviceDeleted
	}
	call := fmt.Sprintf("get(%q) returned %s", r.Held.Key.Name, result)
	if r.List {
		call, advice = fmt.Sprintf("list() %s %q", listed, r.Held.Key.Name), adviceList
	}
	age := now.Sub(time.Unix(0, r.Held.Version.Timestamp.Wall))
	w.report(region, advice, fmt.Sprintf("stale read: %s.%s, but %s %s %.2f s before", w.binding(ns.Title), call, writer.Region, change, age.Seconds()))
}

func quote(e *store.Entry) string {
	if e.Manifest != nil {
		return fmt.Sprintf("%d bytes", e.ValueSize())
	}
	text, more := []rune(string(e.Value)), ""
	if len(text) > maxQuoted {
		text, more = text[:maxQuoted], "…"
	}
	if slices.Contains(text, '"') {
		return fmt.Sprintf("%#q", string(text)+more)
	}
	return fmt.Sprintf("%q", string(text)+more)
}

func (w *Worker) reportRefusal(region string, r *http.Request) {
	w.report(region, adviceRefused, fmt.Sprintf("refused write: %s.%s(%q) threw a 429, because the key was written less than a second before",
		w.binding(r.Header.Get(api.HeaderNamespace)), strings.ToLower(r.Method), strings.TrimPrefix(r.URL.Path, "/")))
}

// binding returns the Worker's name for a namespace, or else its title.
func (w *Worker) binding(title string) string {
	for _, b := range w.Project().KV {
		if b.Namespace() == title {
			return b.Binding
		}
	}
	return title
}

func (w *Worker) report(region, advice, text string) {
	w.log(region, text)
	if _, shown := w.advised.LoadOrStore(advice, true); !shown {
		w.log(region, "→ "+advice)
	}
	a := Anomaly{Region: region, Text: text, Advice: advice}
	w.mu.Lock()
	defer w.mu.Unlock()
	for r := range w.inFlight {
		if r.region == region && r.test != "" && !slices.Contains(a.Tests, r.test) {
			a.Tests = append(a.Tests, r.test)
		}
	}
	if w.opt.Anomaly != nil {
		w.opt.Anomaly(a)
	}
}
