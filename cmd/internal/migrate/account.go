package migrate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"hearsay/node/kv"
)

const (
	maxAnswer = 256 << 20 // bytes
	// The pauses double from one second. Together they outlast the five minutes of Cloudflare's rate limit.
	maxAttempts = 10
	maxPause    = 5 * time.Minute
	// minLife is the least TTL of Workers KV, and some time for the request.
	minLife = (kv.MinTTL + 10) * time.Second
)

// An Account is the REST API of Workers KV, at Cloudflare or at a node.
type Account struct {
	URL   string // ends with /client/v4/accounts/{id}
	Token string // may be empty
	// Do sends a request, and bounds its time.
	Do func(*http.Request) (*http.Response, error)
	// Log gets a line for each retry.
	Log io.Writer
}

// headerMetadata asks a node to respond to the read of a value with its metadata, in base64.
const headerMetadata = "Hearsay-Metadata"

type namespace struct{ ID, Title string }

func (a *Account) namespaces(ctx context.Context) (all []namespace, err error) {
	const perPage = 100
	for page := 1; ; page++ {
		var answer struct{ Result []namespace }
		path := fmt.Sprintf("?order=title&direction=asc&per_page=%d&page=%d", perPage, page)
		if err := a.call(ctx, http.MethodGet, path, nil, &answer); err != nil {
			return nil, fmt.Errorf("list namespaces: %w", err)
		}
		if all = append(all, answer.Result...); len(answer.Result) < perPage {
			return all, nil
		}
	}
}

// Sources returns the namespaces of the account, ordered by title.
func (a *Account) Sources(ctx context.Context) (sources []Source, err error) {
	all, err := a.namespaces(ctx)
	for _, ns := range all {
		sources = append(sources, Source{Title: ns.Title, read: func(ctx context.Context, after string, yield func(pair) error) error {
			return a.read(ctx, ns.ID, after, yield)
		}})
	}
	return sources, err
}

func (a *Account) read(ctx context.Context, id, after string, yield func(pair) error) error {
	for query := ""; ; {
		var page struct {
			Result []listed
			Info   struct{ Cursor string } `json:"result_info"`
		}
		if err := a.call(ctx, http.MethodGet, "/"+id+"/keys"+query, nil, &page); err != nil {
			return err
		}
		missing := slices.DeleteFunc(page.Result, func(k listed) bool { return k.Name <= after })
		for keys := range slices.Chunk(missing, kv.MaxBulkKeys) {
			if err := a.readValues(ctx, id, keys, yield); err != nil {
				return err
			}
		}
		if page.Info.Cursor == "" {
			return nil
		}
		query = "?cursor=" + url.QueryEscape(page.Info.Cursor)
	}
}

// readValues reads in bulk, because Cloudflare allows only four requests a second. A bulk read
// has a size limit and replaces invalid UTF-8, so some values need a request of their own.
func (a *Account) readValues(ctx context.Context, id string, keys []listed, yield func(pair) error) error {
	var names []string
	for _, k := range keys {
		names = append(names, k.Name)
	}
	var bulk struct {
		Result struct{ Values map[string]json.RawMessage }
	}
	err := a.call(ctx, http.MethodPost, "/"+id+"/bulk/get", map[string]any{"keys": names, "withMetadata": true}, &bulk)
	if status := refusalOf(err).status; err != nil && status != http.StatusRequestEntityTooLarge && status != http.StatusBadRequest {
		return err
	}
	for _, k := range keys {
		// Only the name comes from the listing, because the key may have been overwritten since.
		p := pair{Key: k.Name}
		found := json.Unmarshal(bulk.Result.Values[k.Name], &p) == nil && p.Value != nil
		// The expiration is optional in a bulk read, so a single read confirms that it is gone.
		if found && !strings.ContainsRune(*p.Value, utf8.RuneError) && (p.Expiration != 0 || k.Expiration == 0) {
			p.setValue([]byte(*p.Value))
		} else if p, err = a.readPair(ctx, id, k); refusalOf(err).Code == kv.CodeKeyNotFound {
			continue // deleted since the listing
		} else if err != nil {
			return fmt.Errorf("key %q: %w", k.Name, err)
		}
		if err := yield(p); err != nil {
			return err
		}
	}
	return nil
}

// A rawValue is the response to the read of one value.
type rawValue struct {
	body   []byte
	header http.Header
}

// readPair reads one key. A node responds with the value, expiration and metadata at once. Cloudflare
// needs another request for the metadata, so it has to be the same before and after the value is read.
func (a *Account) readPair(ctx context.Context, id string, k listed) (p pair, err error) {
	for range maxAttempts {
		var value rawValue
		if err := a.call(ctx, http.MethodGet, "/"+id+"/values/"+escape(k.Name), nil, &value); err != nil {
			return p, err
		}
		p = pair{Key: k.Name}
		p.setValue(value.body)
		if p.Expiration, err = strconv.ParseInt(cmp.Or(value.header.Get("Expiration"), "0"), 10, 64); err != nil {
			return p, fmt.Errorf("expiration: %w", err)
		}
		if encoded := value.header.Get(headerMetadata); encoded != "" {
			text, err := base64.StdEncoding.DecodeString(encoded)
			if err == nil {
				err = json.Unmarshal(text, &p.Metadata)
			}
			return p, err
		}
		var after struct{ Result metadata }
		if err := a.call(ctx, http.MethodGet, "/"+id+"/metadata/"+escape(k.Name), nil, &after); err != nil {
			return p, err
		}
		if p.Metadata = after.Result; p.Metadata == k.Metadata {
			return p, nil
		}
		k.Metadata = p.Metadata
	}
	return p, fmt.Errorf("its metadata changed during each of %d reads; pause its writers", maxAttempts)
}

// escape leaves no character that a URL treats specially, except dots.
func escape(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

func (*Account) begin([]Source, *Position) error { return nil }
func (*Account) end() error                      { return nil }

func (a *Account) open(ctx context.Context, title string, resume bool) (writer, error) {
	all, err := a.namespaces(ctx)
	if err != nil {
		return nil, err
	}
	var ns struct{ Result namespace }
	switch i := slices.IndexFunc(all, func(ns namespace) bool { return ns.Title == title }); {
	case i >= 0:
		ns.Result = all[i]
	case resume:
		err = fmt.Errorf("%w: the destination has no such namespace", ErrNoResume)
	default:
		err = a.call(ctx, http.MethodPost, "", map[string]string{"title": title}, &ns)
	}
	return func(batch []pair) (int, error) { return a.write(ctx, ns.Result.ID, slices.Clone(batch)) }, err
}

func (a *Account) write(ctx context.Context, id string, batch []pair) (int, error) {
	err := a.retry(ctx, func() error {
		soon := time.Now().Add(minLife).Unix()
		batch = slices.DeleteFunc(batch, func(p pair) bool { return p.TTL == 0 && p.Expiration != 0 && p.Expiration < soon })
		if len(batch) == 0 {
			return nil
		}
		var answer struct {
			Result struct {
				Failed []string `json:"unsuccessful_keys"`
			}
		}
		err := a.send(ctx, http.MethodPut, "/"+id+"/bulk", batch, &answer)
		if failed := answer.Result.Failed; len(failed) > 0 {
			return refusal{temporary: true, Message: fmt.Sprintf("%d keys were not written, the first is %q", len(failed), failed[0])}
		}
		return err
	})
	return len(batch), err
}

// A refusal is an error that the API has answered.
type refusal struct {
	Code       int
	Message    string
	status     int
	temporary  bool
	retryAfter time.Duration
}

func (r refusal) Error() string { return r.Message }

func refusalOf(err error) refusal {
	r, _ := errors.AsType[refusal](err)
	return r
}

func (a *Account) call(ctx context.Context, method, path string, body, answer any) error {
	return a.retry(ctx, func() error { return a.send(ctx, method, path, body, answer) })
}

func (a *Account) retry(ctx context.Context, try func() error) error {
	for attempt := 1; ; attempt++ {
		err := try()
		r := refusalOf(err)
		if !r.temporary || attempt == maxAttempts {
			return err
		}
		pause := min(max(time.Second<<(attempt-1), r.retryAfter), maxPause)
		fmt.Fprintf(a.Log, "%v; trying again in %v\n", err, pause)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// send takes a path below the namespaces. It decodes JSON into answer, unless that is a *rawValue.
func (a *Account) send(ctx context.Context, method, path string, body, answer any) (err error) {
	var text []byte
	if body != nil {
		if text, err = marshal(body); err != nil {
			return err
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, a.URL+"/storage/kv/namespaces"+path, bytes.NewReader(text))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	value, raw := answer.(*rawValue)
	if raw {
		req.Header.Set(headerMetadata, "true")
	}
	if a.Token != "" {
		req.Header.Set("Authorization", "Bearer "+a.Token)
	}
	resp, err := a.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if text, err = io.ReadAll(http.MaxBytesReader(nil, resp.Body, maxAnswer)); err != nil {
		return fmt.Errorf("answer of %s: %w", req.Host, err)
	}
	if raw && resp.StatusCode == http.StatusOK {
		*value = rawValue{text, resp.Header}
		return nil
	}
	var envelope struct {
		Success bool
		Errors  []refusal
	}
	if json.Unmarshal(text, &envelope) == nil && envelope.Success {
		return json.Unmarshal(text, answer)
	}
	r := append(envelope.Errors, refusal{Message: "this is no answer of the Workers KV API"})[0]
	r.Message = fmt.Sprintf("%s answered %s: %s", req.Host, resp.Status, r.Message)
	r.status = resp.StatusCode
	r.temporary = r.status >= 500 || r.status == http.StatusTooManyRequests && r.Code != kv.CodeQuota // a quota lasts until midnight
	if seconds, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil {
		r.retryAfter = time.Duration(seconds) * time.Second
	}
	return r
}
