package rest

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"strconv"

	"hearsay/node/kv"
	"hearsay/node/server/api"
	"hearsay/store"
)

// headerMetadata in the request for a value adds the metadata of the same write to the response, as
// JSON in base64. A separate request for the metadata could see another write.
const headerMetadata = "Hearsay-Metadata"

type listed struct {
	Name       string          `json:"name"`
	Expiration int64           `json:"expiration,omitempty"`
	Metadata   json.RawMessage `json:"metadata,omitempty"`
}

// cursors is the result_info of a key listing. Most clients follow Cursor, cloudflare-go v6.6
// follows Cursors.After.
type cursors struct {
	Count   int    `json:"count"`
	Cursor  string `json:"cursor"`
	Cursors struct {
		After string `json:"after"`
	} `json:"cursors"`
}

func (c request) listKeys() (any, error) {
	q, err := api.Query(c.r)
	if err != nil {
		return nil, err
	}
	page, err := c.List(c.w, c.r, c.live, q, "limit")
	if err != nil {
		return nil, err
	}
	keys := make([]listed, len(page.Keys))
	for i, k := range page.Keys {
		keys[i] = listed{Name: k.Name, Expiration: k.Expires, Metadata: k.Metadata}
	}
	info := cursors{Count: len(keys), Cursor: page.Cursor}
	info.Cursors.After = page.Cursor
	return paged{keys, info}, nil
}

func (c request) entry() (*store.Entry, error) {
	e, err := api.Find(c.Frontend, c.w, c.r, c.live, func(v *kv.View, id string) (*store.Entry, error) { return v.Get(id, c.key) })
	if errors.Is(err, store.ErrNotFound) {
		return nil, &kv.Error{Status: 404, Code: kv.CodeKeyNotFound, Reason: "key not found"}
	}
	return e, err
}

func (c request) getValue() (any, error) {
	e, err := c.entry()
	if err != nil {
		return nil, err
	}
	if e.Expires != 0 {
		c.w.Header().Set("Expiration", strconv.FormatInt(e.Expires, 10))
	}
	if c.r.Header.Get(headerMetadata) != "" {
		text := e.Metadata
		if len(text) == 0 {
			text = []byte("null")
		}
		c.w.Header().Set(headerMetadata, base64.StdEncoding.EncodeToString(text))
	}
	c.WriteValue(c.w, c.r, e)
	return answered{}, nil
}

func (c request) getMetadata() (any, error) {
	e, err := c.entry()
	if err != nil {
		return nil, err
	}
	api.SetVersion(c.w.Header(), e.Version)
	return json.RawMessage(e.Metadata), nil
}

func (c request) putValue() (any, error) {
	q, err := api.Query(c.r)
	if err != nil {
		return nil, err
	}
	value, metadata, err := c.parsePut()
	if err != nil {
		c.Uploads.Discard(value.Manifest)
		return nil, err
	}
	p := kv.Put{Key: c.key, Metadata: metadata, TTL: q.Get("expiration_ttl"), Expiration: q.Get("expiration")}
	return nil, c.Put(c.w, c.r, c.live, value, p)
}

func (c request) deleteValue() (any, error) { return nil, c.Delete(c.w, c.r, c.live, c.key) }
