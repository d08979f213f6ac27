package client

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"mime/multipart"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"hearsay/node/io/bounded"
)

// An Account is the REST API of Workers KV, at a node or at Cloudflare. Its methods identify a
// namespace by its id.
type Account struct {
	// OnQuotaWait, if it is not nil, is called before a request waits for Cloudflare's rate limit.
	OnQuotaWait func(time.Duration)

	client   *Client
	endpoint Endpoint
	path     string // URL path of the account, relative to client.URL
	quota    *quota // nil at a node
}

// Account returns the node's REST API. Its requests use the settings of c.
func (c *Client) Account() *Account {
	return &Account{client: c, endpoint: ClientPort, path: "/client/v4/accounts/local"}
}

// CloudflareURL is the base URL of Cloudflare's API.
const CloudflareURL = "https://api.cloudflare.com/client/v4"

// Cloudflare returns an account at Cloudflare. The URL of c is the base URL of the API, which is
// usually CloudflareURL, and its Token is an API token. Cloudflare ignores the settings for
// consistency, and has no profiles. When Cloudflare's rate limit is nearly reached, the requests of
// the account wait until it is renewed.
func Cloudflare(c *Client, accountID string) *Account {
	return &Account{client: c, endpoint: CloudflareAPI, path: "/accounts/" + url.PathEscape(accountID), quota: newQuota()}
}

// A Namespace is a set of keys. Its id is permanent, and its title can be changed.
type Namespace struct {
	ID                  string `json:"id"`
	Title               string `json:"title"`
	SupportsURLEncoding bool   `json:"supports_url_encoding"`
}

// Namespaces returns all namespaces, ordered by title.
func (a *Account) Namespaces(ctx context.Context) ([]Namespace, error) {
	return a.namespaces(ctx, maxResponse)
}

// namespaces fails if all pages together have more than limit bytes.
func (a *Account) namespaces(ctx context.Context, limit int64) ([]Namespace, error) {
	const perPage = 100
	all := []Namespace{}
	total := bounded.Total{Limit: limit}
	for page := 1; ; page++ {
		r := a.request(http.MethodGet, "namespaces")
		r.query = url.Values{
			"per_page":  {strconv.Itoa(perPage)},
			"page":      {strconv.Itoa(page)},
			"order":     {"title"},
			"direction": {"asc"},
		}
		var some []Namespace
		if _, err := a.call(ctx, r, &some); err != nil {
			return nil, err
		}
		for _, n := range some {
			if err := total.Add(len(n.ID) + len(n.Title)); err != nil {
				return nil, fmt.Errorf("list the namespaces of %s: %w", r.base, err)
			}
		}
		all = append(all, some...)
		if len(some) < perPage {
			return all, nil
		}
	}
}

// Namespace returns the namespace with this id, or ErrNoNamespace.
func (a *Account) Namespace(ctx context.Context, id string) (ns Namespace, err error) {
	_, err = a.call(ctx, a.request(http.MethodGet, "namespaces", id), &ns)
	return ns, err
}

// CreateNamespace creates a namespace. It fails if the title is taken.
func (a *Account) CreateNamespace(ctx context.Context, title string) (ns Namespace, err error) {
	r := a.request(http.MethodPost, "namespaces")
	r.json = map[string]string{"title": title}
	_, err = a.call(ctx, r, &ns)
	return ns, err
}

// RenameNamespace changes the title of a namespace.
func (a *Account) RenameNamespace(ctx context.Context, id, title string) (ns Namespace, err error) {
	r := a.request(http.MethodPut, "namespaces", id)
	r.json = map[string]string{"title": title}
	_, err = a.call(ctx, r, &ns)
	return ns, err
}

// DeleteNamespace deletes a namespace with all its keys.
func (a *Account) DeleteNamespace(ctx context.Context, id string) error {
	_, err := a.call(ctx, a.request(http.MethodDelete, "namespaces", id), nil)
	return err
}

// Profile returns the name of the profile that applies to a namespace, or to the cluster if id is
// empty.
func (a *Account) Profile(ctx context.Context, id string) (string, error) {
	return a.profile(ctx, http.MethodGet, id, nil)
}

// SetProfile sets the profile of a namespace, or of the cluster if id is empty. An empty name
// removes the setting. SetProfile returns the name of the profile that applies afterwards.
func (a *Account) SetProfile(ctx context.Context, id, name string) (string, error) {
	if name == "" {
		return a.profile(ctx, http.MethodDelete, id, nil)
	}
	return a.profile(ctx, http.MethodPut, id, map[string]string{"profile": name})
}

func (a *Account) profile(ctx context.Context, method, id string, body any) (string, error) {
	r := a.request(method, "namespaces", id, "profile")
	if id == "" {
		r = a.request(method, "profile")
	}
	r.json = body
	var result struct{ Profile string }
	_, err := a.call(ctx, r, &result)
	return result.Profile, err
}

// headerMetadata asks a node to add the metadata of a value to the response, as JSON in base64.
const headerMetadata = "Hearsay-Metadata"

// Get reads a key, or returns ErrNotFound. Cloudflare returns no metadata with a value, so the
// entry's Metadata and Version are empty there; call Metadata for it.
func (a *Account) Get(ctx context.Context, id, key string) (e Entry, err error) {
	r := a.request(http.MethodGet, "namespaces", id, "values", key)
	r.setHeader(headerMetadata, "true")
	e.Info, err = a.send(ctx, r, func(resp *http.Response) (err error) {
		wrongServer := a.endpoint == ClientPort && resp.Header.Get(headerVersion) == ""
		if resp.StatusCode != http.StatusOK || wrongServer {
			env, err := r.readEnvelope(resp)
			return cmp.Or(err, env.failure(r, resp))
		}
		e.Expiration, err = strconv.ParseInt(cmp.Or(resp.Header.Get("Expiration"), "0"), 10, 64)
		if err != nil {
			return fmt.Errorf("invalid expiration from %s: %w", r.base, err)
		}
		metadata, err := base64.StdEncoding.DecodeString(resp.Header.Get(headerMetadata))
		if err != nil {
			return fmt.Errorf("invalid metadata from %s: %w", r.base, err)
		}
		e.Metadata = nilIfNull(metadata)
		e.Value, err = r.readAll(resp)
		return err
	})
	return e, err
}

// Metadata returns the JSON that is stored with a value, or nil if the value has none.
func (a *Account) Metadata(ctx context.Context, id, key string) (json.RawMessage, error) {
	env, err := a.call(ctx, a.request(http.MethodGet, "namespaces", id, "metadata", key), nil)
	return nilIfNull(env.Result), err
}

func nilIfNull(text []byte) json.RawMessage {
	if len(text) == 0 || string(text) == "null" {
		return nil
	}
	return text
}

// Put writes a key.
func (a *Account) Put(ctx context.Context, id, key string, value []byte, opts ...WriteOption) (Info, error) {
	r := a.request(http.MethodPut, "namespaces", id, "values", key)
	o := applyOptions(opts)
	r.body = bytes.NewReader(value)
	r.query = o.query
	r.setHeader(headerRequestID, o.requestID)
	if o.metadata != nil {
		var body bytes.Buffer // writes to it never fail
		form := multipart.NewWriter(&body)
		part, _ := form.CreateFormField("value")
		_, _ = part.Write(value)
		_ = form.WriteField("metadata", string(o.metadata))
		_ = form.Close()
		r.body = &body
		r.setHeader("Content-Type", form.FormDataContentType())
	}
	env, err := a.call(ctx, r, nil)
	return env.info, err
}

// Delete deletes a key, which need not exist.
func (a *Account) Delete(ctx context.Context, id, key string, opts ...WriteOption) (Info, error) {
	r := a.request(http.MethodDelete, "namespaces", id, "values", key)
	r.setHeader(headerRequestID, applyOptions(opts).requestID)
	env, err := a.call(ctx, r, nil)
	return env.info, err
}

// List returns a page of keys, like Client.List.
func (a *Account) List(ctx context.Context, id, prefix, cursor string) (keys []Key, next string, err error) {
	r := a.request(http.MethodGet, "namespaces", id, "keys")
	r.query = listQuery(prefix, cursor)
	env, err := a.call(ctx, r, &keys)
	if err == nil && cursor != "" && env.ResultInfo.Cursor == cursor {
		return nil, "", fmt.Errorf("%s returned the same cursor again, so the listing would never end", r.base)
	}
	return keys, env.ResultInfo.Cursor, err
}

// GetBulk reads up to kv.MaxBulkKeys keys at once. Each value is a JSON string, or null if the key
// is absent. With withMetadata, it is an object with "value", "metadata" and "expiration" instead
// of a string. Bytes that are not valid UTF-8 are replaced, so read binary values with Get.
func (a *Account) GetBulk(ctx context.Context, id string, keys []string, withMetadata bool) (map[string]json.RawMessage, error) {
	if err := checkBulkKeys(keys); err != nil {
		return nil, err
	}
	r := a.request(http.MethodPost, "namespaces", id, "bulk", "get")
	r.json = map[string]any{"keys": keys, "withMetadata": withMetadata}
	r.write = false
	var result struct{ Values map[string]json.RawMessage }
	_, err := a.call(ctx, r, &result)
	return result.Values, err
}

// PutBulk writes many keys at once, but not atomically. Each pair is a JSON object in the format of
// 'wrangler kv bulk put'. Cloudflare may skip some keys, which PutBulk returns so that the caller
// can retry; a node never does.
func (a *Account) PutBulk(ctx context.Context, id string, pairs []json.RawMessage) (skipped []string, err error) {
	return a.writeBulk(ctx, http.MethodPut, id, nonNil(pairs))
}

// DeleteBulk deletes many keys at once, but not atomically. It returns the skipped keys, like
// PutBulk.
func (a *Account) DeleteBulk(ctx context.Context, id string, keys []string) (skipped []string, err error) {
	if err := checkBulkKeys(keys); err != nil {
		return nil, err
	}
	return a.writeBulk(ctx, http.MethodDelete, id, nonNil(keys))
}

// nonNil replaces a nil list, which JSON would encode as null, by an empty one.
func nonNil[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// checkBulkKeys rejects a key that JSON would turn into a different one.
func checkBulkKeys(keys []string) error {
	for _, key := range keys {
		if !utf8.ValidString(key) {
			return fmt.Errorf("key %q is not valid UTF-8", key)
		}
	}
	return nil
}

func (a *Account) writeBulk(ctx context.Context, method, id string, items any) (skipped []string, err error) {
	r := a.request(method, "namespaces", id, "bulk")
	r.json = items
	var result struct {
		Skipped []string `json:"unsuccessful_keys"`
	}
	_, err = a.call(ctx, r, &result)
	return result.Skipped, err
}

// request returns a request for a path below …/storage/kv, given as unescaped segments.
func (a *Account) request(method string, segments ...string) *request {
	r := &request{
		base:     a.client.URL,
		endpoint: a.endpoint,
		method:   method,
		path:     a.path + "/storage/kv",
		write:    method != http.MethodGet,
	}
	for _, s := range segments {
		// url.PathEscape would leave characters such as "+", which some servers decode.
		r.path += "/" + strings.ReplaceAll(url.QueryEscape(s), "+", "%20")
	}
	return r
}

// call sends r and decodes the result of its envelope into result, which may be nil.
func (a *Account) call(ctx context.Context, r *request, result any) (env envelope, err error) {
	info, err := a.send(ctx, r, func(resp *http.Response) (err error) {
		env, err = r.readEnvelope(resp)
		switch {
		case err != nil:
			return err
		case !env.Success:
			return env.failure(r, resp)
		case result == nil || env.Result == nil:
			return nil
		}
		if err := json.Unmarshal(env.Result, result); err != nil {
			return fmt.Errorf("invalid result from %s: %w", r.base, err)
		}
		return nil
	})
	env.info = info
	return env, err
}

// An envelope wraps every response of the REST API except a value, and every error of a client
// port.
type envelope struct {
	Success bool
	Errors  []struct {
		Code    int
		Message string
	}
	Result     json.RawMessage
	ResultInfo struct{ Cursor string } `json:"result_info"`

	info Info
}

// readEnvelope returns the zero envelope if the body is something else.
func (r *request) readEnvelope(resp *http.Response) (env envelope, err error) {
	body, err := r.readJSON(resp)
	if err != nil || unmarshal(body, &env) != nil {
		return envelope{}, err
	}
	return env, nil
}

// failure returns the first error in env, or one that matches ErrWrongEndpoint if there is none.
func (env envelope) failure(r *request, resp *http.Response) error {
	if len(env.Errors) == 0 {
		return r.failure(resp, 0, "")
	}
	message := cmp.Or(env.Errors[0].Message, resp.Status)
	// The REST API words some errors as "put: 'reason'". The caller knows the operation.
	op, quoted, ok := strings.Cut(message, ": '")
	if ok && !strings.ContainsAny(op, `."`) && strings.HasSuffix(quoted, "'") {
		message = strings.TrimSuffix(quoted, "'")
	}
	return r.failure(resp, env.Errors[0].Code, message)
}
