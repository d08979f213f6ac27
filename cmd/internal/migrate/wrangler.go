package migrate

import (
	"encoding/json/jsontext"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"hearsay/node/kv"
)

// limitations lists the valid pairs that 'wrangler kv bulk put' cannot load unchanged, as of
// wrangler 4.86. The tests in cmd/internal/e2e compare this list with it.
var limitations = [...]struct {
	applies     func(pair) bool
	effect, why string
}{
	{hasScalarMetadata, "refuse a whole file because of", "the metadata is neither an object nor an array"},
	{func(p pair) bool { return p.Expiration > math.MaxInt32 }, "stop at", "with --local, an expiration must be before 19 January 2038"},
	{func(p pair) bool { return !utf8.Valid(p.Value) }, "damage", "with --local, wrangler before 4.125 changes binary values"},
	{hasInexactNumber, "damage", "JavaScript rounds an integer in the metadata"},
}

func hasScalarMetadata(p pair) bool {
	return p.Metadata != "" && p.Metadata[0] != '{' && p.Metadata[0] != '['
}

func hasInexactNumber(p pair) bool {
	const exactDigits = 15 // of a float64
	if len(p.Metadata) <= exactDigits {
		return false
	}
	d := jsontext.NewDecoder(strings.NewReader(string(p.Metadata)), jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))
	for {
		t, err := d.ReadToken()
		if err != nil {
			return false
		}
		if t.Kind() != '0' || strings.ContainsAny(t.String(), ".eE") {
			continue
		}
		if n, _ := strconv.ParseFloat(t.String(), 64); strconv.FormatFloat(n, 'f', -1, 64) != t.String() {
			return true
		}
	}
}

// A WranglerCheck finds the pairs of an export that wrangler will refuse or damage.
type WranglerCheck struct {
	found [len(limitations)]struct {
		keys  int
		first string
	}
	earliest int64 // expiration, or 0
}

func (w *WranglerCheck) inspect(title string, p pair) {
	for i, l := range limitations {
		if found := &w.found[i]; l.applies(p) {
			if found.keys++; found.keys == 1 {
				found.first = fmt.Sprintf("%q in %s", p.Key, fileName(title))
			}
		}
	}
	if p.Expiration != 0 && (w.earliest == 0 || p.Expiration < w.earliest) {
		w.earliest = p.Expiration
	}
}

// Warning returns a text about those pairs, or "" if wrangler can load all of them for another day.
func (w *WranglerCheck) Warning(now time.Time) string {
	var lines []string
	for i, l := range limitations {
		switch found := w.found[i]; {
		case found.keys == 1:
			lines = append(lines, fmt.Sprintf("%s the key %s: %s", l.effect, found.first, l.why))
		case found.keys > 1:
			lines = append(lines, fmt.Sprintf("%s %d keys, such as %s: %s", l.effect, found.keys, found.first, l.why))
		}
	}
	deadline := time.Unix(w.earliest-kv.MinTTL, 0).UTC()
	if w.earliest != 0 && (lines != nil || deadline.Before(now.AddDate(0, 0, 1))) {
		lines = append(lines, fmt.Sprintf("stop partway if you run it after %s: a key then has less than a minute to live", deadline.Format(time.RFC3339)))
	}
	if lines == nil {
		return ""
	}
	return "'hearsay kv import' can load this export, but 'wrangler kv bulk put' will\n  " + strings.Join(lines, "\n  ")
}
