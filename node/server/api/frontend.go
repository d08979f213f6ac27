package api

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"hearsay/node"
	"hearsay/node/kv"
	"hearsay/node/profile"
	"hearsay/store"
)

// Options configure the front ends. The zero value works.
type Options struct {
	// BodyBudget bounds the request bodies in memory. Nil creates one.
	BodyBudget *MemoryBudget
	// Uploads reads values. Nil creates one.
	Uploads *Uploads
	// Report is called for each request that failed through no fault of its own, from any
	// goroutine. It may be nil.
	Report func(r *http.Request, err error)
	// CreateNamespaces creates a namespace on the first use of its title by a binding, instead
	// of a 404.
	CreateNamespaces bool
	// StaleRead is called for each key in profile.Reader.Stale, before the answer, from any
	// goroutine. It may be nil.
	StaleRead func(profile.StaleRead)
}

// A Frontend has what the protocols of Workers KV share.
type Frontend struct {
	Backend Backend
	Options
	bulkGetBudget *MemoryBudget // for values of bulk gets
}

// NewFrontend returns a Frontend with the defaults of opt.
func NewFrontend(b Backend, opt Options) *Frontend {
	if opt.Uploads == nil {
		opt.Uploads = NewUploads(b.Staging(), DefaultUploadBytes, DefaultUploadWait)
	}
	if opt.BodyBudget == nil {
		opt.BodyBudget = NewMemoryBudget(DefaultBodyBytes, DefaultBodyWait)
	}
	return &Frontend{b, opt, NewMemoryBudget(DefaultBodyBytes, DefaultBodyWait)}
}

// A Namespace returns the id of the namespace that a request names, if it is live.
type Namespace func(*kv.View) (id string, err error)

// Find is Read with the id of the namespace, and under its profile.
func Find[T any](f *Frontend, w http.ResponseWriter, r *http.Request, ns Namespace, find func(v *kv.View, id string) (T, error)) (T, error) {
	return Read(w, r, f.Backend, func(v *kv.View) (found T, err error) {
		id, err := ns(v)
		if err != nil {
			return found, err
		}
		if reader := f.Backend.Profiles().reader(r, v, id); reader != nil {
			v.Through(reader)
			defer f.describeReads(w.Header(), v, reader)
		}
		return find(v, id)
	})
}

// List returns the page of keys that the query q asks for. Each protocol has its own name for
// the limit.
func (f *Frontend) List(w http.ResponseWriter, r *http.Request, ns Namespace, q url.Values, limitName string) (kv.Page, error) {
	limit, err := kv.ParseLimit(limitName, q.Get(limitName))
	if err != nil {
		return kv.Page{}, err
	}
	return Find(f, w, r, ns, func(v *kv.View, id string) (kv.Page, error) {
		return v.List(id, q.Get("prefix"), limit, q.Get("cursor"))
	})
}

// ReadBody reads a body of at most limit bytes. Call release once, when data is no longer
// needed.
func (f *Frontend) ReadBody(r *http.Request, limit int64) (data []byte, release func(), err error) {
	release, err = f.BodyBudget.Reserve(r, limit)
	if err != nil {
		return nil, nil, err
	}
	data, excess, err := ReadAll(r.Body, r.ContentLength, limit)
	if excess > 0 {
		err = &kv.Error{Status: 413, Code: kv.CodeInvalid, Reason: fmt.Sprintf("the body must be at most %d bytes", limit)}
	}
	if err != nil {
		release()
		return nil, nil, err
	}
	return data, release, nil
}

// BulkGet answers with the result of q between before and after.
func (f *Frontend) BulkGet(w http.ResponseWriter, r *http.Request, ns Namespace, q kv.BulkGet, format BulkFormat, before, after string) error {
	var release func()
	found, err := Find(f, w, r, ns, func(v *kv.View, id string) (found []kv.Found, err error) {
		found, release, err = f.bulkGetBudget.BulkGet(r.Context(), v, id, q)
		return found, err
	})
	if release != nil {
		defer release()
	}
	if err != nil {
		return err
	}
	format.JSON = q.Type == "json"
	format.Write(w, before, found, after)
	return nil
}

// Put writes value with the rest of p. It discards a staged value that is rejected.
func (f *Frontend) Put(w http.ResponseWriter, r *http.Request, ns Namespace, value Value, p kv.Put) error {
	p.Value, p.Manifest, p.Excess = value.Value, value.Manifest, value.Excess
	accepted := false
	defer func() {
		if !accepted {
			f.Uploads.Discard(value.Manifest)
		}
	}()
	return f.Write(w, r, func(v *kv.View) (ws []node.Write, err error) {
		if p.Namespace, err = ns(v); err != nil {
			return nil, err
		}
		put, err := v.Put(p)
		accepted = err == nil
		return []node.Write{put}, err
	})
}

// Delete deletes key.
func (f *Frontend) Delete(w http.ResponseWriter, r *http.Request, ns Namespace, key string) error {
	return f.Write(w, r, func(v *kv.View) ([]node.Write, error) {
		id, err := ns(v)
		if err != nil {
			return nil, err
		}
		del, err := v.Delete(id, key)
		return []node.Write{del}, err
	})
}

// Write executes the writes that plan returns for r, and adds the version of the last one, the
// acknowledgement level and the client's bookmark to the answer.
func (f *Frontend) Write(w http.ResponseWriter, r *http.Request, plan func(*kv.View) ([]node.Write, error)) error {
	ws, bookmark, err := f.Plan(r, func(v *kv.View) ([]node.Write, error) {
		ws, err := plan(v)
		for i := range ws { // before the quota counts them
			ws[i].MinInterval = f.Backend.Profiles().Of(ws[i].Key.Namespace).WriteInterval()
		}
		return ws, err
	})
	if err != nil {
		return err
	}
	replies, err := f.Backend.Write(r.Context(), ws)
	if err != nil {
		return err
	}
	SetVersion(w.Header(), replies[len(replies)-1].Version)
	SetAckLevel(w.Header(), replies...)
	SetWriteBookmark(w.Header(), f.Backend, bookmark, replies...)
	return nil
}

// Plan returns the writes of plan with the options of r, and the client's bookmark. The view has
// all writes of that bookmark.
func (f *Frontend) Plan(r *http.Request, plan func(*kv.View) ([]node.Write, error)) (ws []node.Write, bookmark store.Bookmark, err error) {
	id, err := RequestID(r.Header)
	if err != nil {
		return nil, bookmark, err
	}
	ack, wait, err := ParseAck(r.Header) // before plan gives away an upload
	if err != nil {
		return nil, bookmark, err
	}
	v, bookmark, err := AwaitWriteView(r, f.Backend)
	if err != nil {
		return nil, bookmark, err
	}
	defer v.Close()
	v.Request = id
	if ws, err = plan(v); err != nil {
		return nil, bookmark, err
	}
	for i := range ws {
		ws[i].Bookmark, ws[i].Request, ws[i].Ack, ws[i].AckTimeout = bookmark, id, ack, wait
	}
	if err := f.Backend.Profiles().admit(v, ws); err != nil {
		for _, w := range ws {
			f.Uploads.Discard(w.Manifest)
		}
		return nil, bookmark, err
	}
	return ws, bookmark, nil
}

// WriteValue answers r with the version and the value of e, and streams large values. If their
// bytes are unreadable or corrupt, it reports that and aborts the connection.
func (f *Frontend) WriteValue(w http.ResponseWriter, r *http.Request, e *store.Entry) {
	SetVersion(w.Header(), e.Version)
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Length", strconv.FormatInt(e.ValueSize(), 10))
	if e.Manifest == nil {
		_, _ = w.Write(e.Value) // only the connection can fail
		return
	}
	var gone error // of a client
	err := store.ReadLarge(f.Backend.Staging(), e.Manifest, func(piece []byte) error {
		_, gone = w.Write(piece)
		return gone
	})
	if err != nil && gone == nil {
		if f.Report != nil {
			f.Report(r, err)
		}
		panic(http.ErrAbortHandler)
	}
}

// escapes matches a percent sign with its digits, if any.
var escapes = regexp.MustCompile(`%([0-9A-Fa-f]{2})?`)

// Query returns the parameters of r. It keeps those with a bare semicolon or percent sign,
// which net/http drops: a listing would lose its prefix.
func Query(r *http.Request) (url.Values, error) {
	form := strings.ReplaceAll(r.URL.RawQuery, ";", "%3B")
	form = escapes.ReplaceAllStringFunc(form, func(escape string) string {
		if escape == "%" {
			return "%25"
		}
		return escape
	})
	values, err := url.ParseQuery(form)
	if err != nil {
		return nil, Invalid("The query could not be read: %v.", err)
	}
	return values, nil
}
