package api

import (
	"context"
	"encoding/json"
	"net/http"

	"hearsay/node/internal/budget"
	"hearsay/node/kv"
	"hearsay/node/server/api/rawjson"
	"hearsay/store"
)

// MaxBulkGetBody is the maximum size of a bulk read's body. It fits 100 fully
// escaped keys.
const MaxBulkGetBody = 1 << 20

// BulkKeys are the keys in the body of a bulk read. Decoding stops at the first
// key beyond kv.MaxBulkKeys, which is enough to refuse the request.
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
	found, err := Find(f, w, r, ns, func(v *kv.View, id string) ([]kv.Found, error) { return loadBulk(r.Context(), v, id, q) })
	if err != nil {
		return err
	}
	format.JSON = q.Type == "json"
	format.Write(NewStream(w, r, http.StatusOK), found)
	return nil
}

// loadBulk is like v.BulkGet, but charges the results. If the large values do not fit
// at once, it starts again with room for them, because requests that waited while
// holding their small values could block each other.
func loadBulk(ctx context.Context, v *kv.View, ns string, q kv.BulkGet) (found []kv.Found, err error) {
	var small, large int64
	load := func(prepaid int64) error {
		return compute(ctx, int64(len(q.Keys))*kv.EntryBytes+prepaid, func() (kept int64, err error) {
			entries, err := v.FindBulk(ns, q)
			small, large = bulkBytes(entries)
			if err != nil || !budget.TryCharge(ctx, max(0, large-prepaid)) {
				return 0, err
			}
			found = entries
			return small + min(large, prepaid), v.LoadBulk(found, q)
		})
	}
	err = load(0)
	if err == nil && found == nil {
		err = load(large)
	}
	if err == nil && found == nil { // a profile has shown larger values the second time
		err = budget.ErrExhausted
	}
	return found, err
}

// bulkBytes returns the memory for the entries in found, and for their large values.
func bulkBytes(found []kv.Found) (small, large int64) {
	for _, f := range found {
		if f.Entry != nil {
			small += kv.EntryBytes - store.MaxInline + min(f.Entry.ValueSize(), store.MaxInline)
			large += f.Entry.ValueSize() - int64(len(f.Entry.Value))
		}
	}
	return small, large
}

// BulkFormat specifies the JSON format of the response to a bulk read.
type BulkFormat struct {
	JSON          bool   // embed values as JSON instead of as strings
	Metadata      bool   // include each value's metadata
	Expiration    bool   // include each value's expiration; requires Metadata
	Before, After string // enclose the results
}

// Write responds with the results in found as a JSON object. A Worker receives
// the object as a Map in the same order.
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
