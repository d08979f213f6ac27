package kv

import (
	"encoding/base64"
	"unicode/utf8"

	"hearsay/node"
	"hearsay/store"
)

const (
	// maxVisits bounds the entries that one List visits, because a namespace may hold millions
	// of tombstones.
	maxVisits = 4096
	// scanStep bounds the entries in memory at a time, with their values.
	scanStep = 64
)

// A Page is part of a listing. It may be empty before the last one.
type Page struct {
	Keys []Listed
	// Cursor leads to the next page and is empty on the last one. It works with any prefix and
	// limit.
	Cursor string
}

// A Listed is a key in a listing.
type Listed struct {
	Name     string
	Expires  int64  // seconds since the Unix epoch, 0 for never
	Metadata []byte // JSON text, nil for none
}

// List returns up to limit live keys with the prefix, after the key that cursor names, ordered
// by bytes. Limit must be from 1 to MaxList: see ParseLimit.
func (v *View) List(ns, prefix string, limit int, cursor string) (Page, error) {
	prefix = string(DecodeText([]byte(prefix)))
	if err := checkKeyLength(prefix); err != nil {
		return Page{}, err
	}
	start := store.Key{Namespace: ns, Name: prefix}
	if cursor != "" {
		after, err := parseCursor(cursor)
		if err != nil {
			return Page{}, err
		}
		start.Name = max(prefix, after+"\x00")
	}
	// UTF-8 text never has the byte 0xff.
	end := store.Key{Namespace: ns, Name: prefix + "\xff"}

	var page Page
	for visits := 0; start.Compare(end) < 0; {
		// One more key shows whether there is another page.
		step := min(scanStep, limit+1-len(page.Keys), maxVisits-visits)
		live, next, err := node.Scan(v.Now, v.ReadView, start, end, step)
		if err != nil {
			return Page{}, err
		}
		for _, e := range live {
			page.Keys = append(page.Keys, Listed{Name: e.Key.Name, Expires: e.Expires, Metadata: e.Metadata})
		}
		if len(page.Keys) > limit {
			page.Keys = page.Keys[:limit]
			page.Cursor = formatCursor(page.Keys[limit-1].Name)
			return page, nil
		}
		if next == (store.Key{}) {
			return page, nil
		}
		start = next
		if visits += step; visits == maxVisits {
			page.Cursor = formatCursor(next.Name[:len(next.Name)-1])
			return page, nil
		}
	}
	return page, nil
}

// ParseLimit parses the client's limit in param. The default is MaxList.
func ParseLimit(param, text string) (int, error) {
	if text == "" {
		return MaxList, nil
	}
	n, ok := leadingInt(text)
	switch {
	case !ok || n < 1:
		return 0, refuse(400, CodeInvalid, "Invalid %s of %s. Please specify an integer greater than 0.", param, text)
	case n > MaxList:
		return 0, refuse(400, CodeInvalid, "Invalid %s of %s. Please specify an integer less than %d.", param, text, MaxList)
	}
	return int(n), nil
}

func formatCursor(key string) string { return base64.RawURLEncoding.EncodeToString([]byte(key)) }

func parseCursor(cursor string) (key string, err error) {
	b, err := base64.RawURLEncoding.DecodeString(cursor)
	if err != nil || len(b) > MaxKey || !utf8.Valid(b) {
		return "", refuse(400, CodeInvalid, "Invalid cursor. Please use the cursor of the page before, or none to start again.")
	}
	return string(b), nil
}

// DecodeText decodes b like a browser or a Worker. An incomplete character becomes one U+FFFD,
// as does every other invalid byte.
func DecodeText(b []byte) []byte {
	if utf8.Valid(b) {
		return b
	}
	text := make([]byte, 0, len(b)+len(b)/2)
	for len(b) > 0 {
		r, n := utf8.DecodeRune(b)
		if r == utf8.RuneError && n == 1 {
			for n < len(b) && !utf8.FullRune(b[:n+1]) {
				n++
			}
		}
		text = utf8.AppendRune(text, r)
		b = b[n:]
	}
	return text
}
