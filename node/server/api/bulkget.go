package api

import (
	"context"
	"encoding/json"
	"net/http"

	"hearsay/node/kv"
	"hearsay/node/server/api/rawjson"
	"hearsay/node/server/internal/budget"
	"hearsay/store"
)

// MaxBulkGetBody is the maximum size of a bulk read's body. It fits 100 fully escaped keys.
const MaxBulkGetBody = 1 << 20

// BulkKeys are the keys in the body of a bulk read. Decoding stops at the first key beyond
// kv.MaxBulkKeys, which is enough to refuse the request.
type BulkKeys []string

// UnmarshalJSON implements json.Unmarshaler.
func (keys *BulkKeys) UnmarshalJSON(text []byte) error {
	list := rawjson.Value(text)
	if list.Kind() != rawjson.Array {
		return json.Unmarshal(text, (*[]string)(keys))
	}
	*keys = nil
	for element := range list.Elements() {
		var key string
		if err := json.Unmarshal(element, &key); err != nil {
			return err
		}
		*keys = append(*keys, key)
		if len(*keys) > kv.MaxBulkKeys {
			break
		}
	}
	return nil
}

// BulkGet runs the bulk read q and writes the response.
func (f *Frontend) BulkGet(w http.ResponseWriter, r *http.Request, ns Namespace, q kv.BulkGet, format BulkFormat) error {
	found, err := f.Find(w, r, ns, func(v *kv.View, id string) ([]kv.Found, error) { return loadBulk(r.Context(), v, id, q) })
	if err != nil {
		return err
	}
	format.JSON = q.Type == "json"
	format.Write(NewStream(w, r, http.StatusOK), found)
	return nil
}

// entryBytes is the memory that a decoded entry takes beyond its size.
const entryBytes = 512

// loadBulk is like v.BulkGet, but reserves memory before it loads large values.
func loadBulk(ctx context.Context, v *kv.View, ns string, q kv.BulkGet) ([]kv.Found, error) {
	hasLarge := false
	found, err := load(ctx, func() (found []kv.Found, bytes int64, err error) {
		found, err = v.FindBulk(ns, q)
		for _, f := range found {
			bytes += int64(len(f.Key))
			if e := f.Entry; e != nil {
				bytes += int64(entryBytes+e.Size()-len(e.Value)) + e.ValueSize()
				hasLarge = hasLarge || e.Manifest != nil
			}
		}
		return found, bytes, err
	})
	if err != nil || !hasLarge {
		return found, err
	}
	return found, budget.Compute(ctx, func() error { return v.LoadBulk(found, q) })
}

// BulkFormat specifies the JSON format of the response to a bulk read.
type BulkFormat struct {
	JSON          bool   // embed values as JSON instead of as strings
	Metadata      bool   // include each value's metadata
	Expiration    bool   // include each value's expiration; requires Metadata
	Before, After string // enclose the results
}

// Write responds with the results in found as a JSON object. A Worker receives the object as a Map
// in the same order.
func (format BulkFormat) Write(s *Stream, found []kv.Found) {
	s.Literal(format.Before + "{")
	for i, f := range found {
		if i > 0 {
			s.Literal(",")
		}
		s.quote([]byte(f.Key))
		s.Literal(":")
		format.writeEntry(s, f.Entry)
	}
	s.Literal("}" + format.After)
	s.Flush()
}

func (format BulkFormat) writeEntry(s *Stream, e *store.Entry) {
	if e == nil {
		s.Literal("null")
		return
	}
	if format.Metadata {
		s.Literal(`{"value":`)
	}
	if format.JSON {
		s.raw(e.Value)
	} else {
		s.quote(e.Value)
	}
	if !format.Metadata {
		return
	}
	s.Literal(`,"metadata":`)
	s.Value(json.RawMessage(e.Metadata))
	if format.Expiration && e.Expires != 0 {
		s.Literal(`,"expiration":`)
		s.Value(e.Expires)
	}
	s.Literal("}")
}
