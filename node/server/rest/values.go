package rest

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"

	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/store"
)

// headerMetadata, when present in a request for a value, makes the response include the value's
// metadata as base64-encoded JSON. Fetching the metadata with a separate request could return that
// of a different write.
const headerMetadata = "Hearsay-Metadata"

// A listedKey is a key in a listing.
type listedKey struct {
	Name       string          `json:"name"`
	Expiration int64           `json:"expiration,omitempty"`
	Metadata   json.RawMessage `json:"metadata,omitempty"`
}

// cursorInfo is the result_info of a key listing. Most clients read Cursor, but cloudflare-go v6.6
// reads Cursors.After.
type cursorInfo struct {
	Count   int    `json:"count"`
	Cursor  string `json:"cursor"`
	Cursors struct {
		After string `json:"after"`
	} `json:"cursors"`
}

func (req request) listKeys() (any, error) {
	q, err := api.Query(req.r)
	if err != nil {
		return nil, err
	}
	page, err := req.List(req.w, req.r, req.checkNamespace, q, "limit")
	if err != nil {
		return nil, err
	}
	item := func(i int) any {
		k := page.Keys[i]
		return listedKey{Name: k.Name, Expiration: k.Expires, Metadata: k.Metadata}
	}
	info := cursorInfo{Count: len(page.Keys), Cursor: page.Cursor}
	info.Cursors.After = page.Cursor
	return paged{count: len(page.Keys), item: item, info: info}, nil
}

func (req request) entry() (*store.Entry, error) {
	e, err := req.Find(req.w, req.r, req.checkNamespace, func(v *kv.View, id string) (*store.Entry, error) {
		e, err := v.Get(id, req.key)
		return e, api.DescribeMissing(req.w.Header(), v, id, req.key, err)
	})
	if errors.Is(err, store.ErrNotFound) {
		return nil, &kv.Error{Status: http.StatusNotFound, Code: kv.CodeKeyNotFound, Reason: "key not found"}
	}
	return e, err
}

func (req request) getValue() (any, error) {
	e, err := req.entry()
	if err != nil {
		return nil, err
	}
	if e.Expires != 0 {
		req.w.Header().Set("Expiration", strconv.FormatInt(e.Expires, 10))
	}
	if req.r.Header.Get(headerMetadata) != "" {
		text := e.Metadata
		if len(text) == 0 {
			text = []byte("null")
		}
		req.w.Header().Set(headerMetadata, base64.StdEncoding.EncodeToString(text))
	}
	return responded{}, req.WriteValue(req.w, req.r, e)
}

func (req request) getMetadata() (any, error) {
	e, err := req.entry()
	if err != nil {
		return nil, err
	}
	api.SetVersion(req.w.Header(), e.Version)
	return json.RawMessage(e.Metadata), nil
}

func (req request) putValue() (any, error) {
	q, err := api.Query(req.r)
	if err != nil {
		return nil, err
	}
	p := kv.Put{Key: req.key, TTL: q.Get("expiration_ttl"), Expiration: q.Get("expiration")}
	if err := req.CheckPutEarly(req.r, req.checkNamespace, p); err != nil {
		return nil, err
	}
	value, metadata, err := req.parsePut()
	if err != nil {
		req.Uploads.Discard(value.Manifest)
		return nil, err
	}
	p.Metadata = metadata
	return nil, req.Put(req.w, req.r, req.checkNamespace, value, p)
}

func (req request) deleteValue() (any, error) {
	return nil, req.Delete(req.w, req.r, req.checkNamespace, req.key)
}
