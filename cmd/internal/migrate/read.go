package migrate

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"hearsay/node/client"
	"hearsay/node/kv"
)

// Sources returns the namespaces of the account, ordered by title.
func (a *Account) Sources(ctx context.Context) (sources []Source, err error) {
	all, err := a.namespaces(ctx)
	for _, ns := range all {
		read := func(ctx context.Context, after string, yield func(pair) error) error {
			return a.read(ctx, ns, after, yield)
		}
		sources = append(sources, Source{Title: ns.Title, read: read})
	}
	return sources, err
}

// read implements Source.read.
func (a *Account) read(ctx context.Context, ns client.Namespace, after string, yield func(pair) error) error {
	for cursor := ""; ; {
		var page []client.Key
		var next string
		err := a.Retry(ctx, func() (err error) {
			page, next, err = a.API.List(ctx, ns.ID, "", cursor)
			return err
		})
		if err != nil {
			return err
		}
		remaining := slices.DeleteFunc(page, func(k client.Key) bool { return k.Name <= after })
		if err := a.readValues(ctx, ns, remaining, yield); err != nil {
			return err
		}
		cursor = next
		if cursor == "" {
			return nil
		}
	}
}

func isTooLarge(err error) bool { return apiError(err).Status == http.StatusRequestEntityTooLarge }

// getSome reads the first n of some keys in one bulk read. It halves n while the values are too
// large, and remembers that for the next call, until a response has room for twice as many.
func (a *Account) getSome(ctx context.Context, id string, keys []string, withMetadata bool) (values map[string]json.RawMessage, n int, err error) {
	for {
		n = min(len(keys), kv.MaxBulkKeys>>a.halvings)
		err = a.Retry(ctx, func() (err error) {
			values, err = a.API.GetBulk(ctx, id, keys[:n], withMetadata)
			return err
		})
		// A copy reads large values from a node one by one, which spares both sides their JSON.
		readsSingly := withMetadata && apiError(err).Endpoint == client.ClientPort
		if !isTooLarge(err) || n == 1 || readsSingly {
			break
		}
		for kv.MaxBulkKeys>>a.halvings >= n {
			a.halvings++
		}
	}
	size := 0
	for _, value := range values {
		size += len(value)
	}
	if err == nil && a.halvings > 0 && size < kv.MaxBulkBytes/4 {
		a.halvings--
	}
	return values, n, err
}

// readValues reads in bulk, because Cloudflare allows only four requests a second.
func (a *Account) readValues(ctx context.Context, ns client.Namespace, keys []client.Key, yield func(pair) error) error {
	var names []string
	for _, k := range keys {
		names = append(names, k.Name)
	}
	for done := 0; done < len(keys); {
		values, n, err := a.getSome(ctx, ns.ID, names[done:], true)
		refused := isTooLarge(err) || apiError(err).Status == http.StatusBadRequest // each key is then read by itself
		if err != nil && !refused {
			return err
		}
		for _, k := range keys[done : done+n] {
			p, err := a.complete(ctx, ns, k, values[k.Name])
			if err != nil {
				return fmt.Errorf("key %q: %w", k.Name, err)
			}
			if err := yield(p); err != nil {
				return err
			}
		}
		done += n
	}
	return nil
}

// These are the reasons for which a listed key can be missing.
var (
	errDeleted     = errors.New("it has no value")
	errUnreachable = errors.New("its namespace does not support URL encoding, and its value cannot be read in bulk")
)

// complete returns the pair of a listed key. It uses the result of a bulk read if that is
// trustworthy, and otherwise reads the key by itself.
func (a *Account) complete(ctx context.Context, ns client.Namespace, k client.Key, result json.RawMessage) (pair, error) {
	// Take only the name from the listing. The listed metadata and expiration may be outdated,
	// because the key may have been overwritten since.
	var read struct {
		Value      *string
		Expiration int64
		Metadata   metadata
	}
	// A bulk read replaces invalid UTF-8, and its field for the expiration is optional.
	isExact := json.Unmarshal(result, &read) == nil && read.Value != nil && !strings.ContainsRune(*read.Value, utf8.RuneError)
	lacksExpiration := read.Expiration == 0 && k.Expiration != 0
	// Without URL decoding, a read of a/b asks for the key a%2Fb.
	escaped := strings.ReplaceAll(url.QueryEscape(k.Name), "+", "%20")
	mayBeMisread := !ns.SupportsURLEncoding && escaped != k.Name
	if isExact && (!lacksExpiration || mayBeMisread) {
		p := pair{Key: k.Name, Value: []byte(*read.Value), Expiration: read.Expiration, Metadata: read.Metadata}
		if lacksExpiration {
			p.Expiration = k.Expiration
		}
		return p, nil
	}

	missing := errDeleted
	if mayBeMisread {
		missing = errUnreachable
		if hasTwin, err := a.exists(ctx, ns.ID, escaped); err != nil || hasTwin {
			return pair{Key: k.Name, missing: missing}, err
		}
	}
	p, err := a.readPair(ctx, ns.ID, k)
	if errors.Is(err, client.ErrNotFound) {
		return pair{Key: k.Name, missing: missing}, nil
	}
	return p, err
}

// exists reports whether a namespace has a key, without putting it into a URL.
func (a *Account) exists(ctx context.Context, id, key string) (bool, error) {
	if len(key) > kv.MaxKey {
		return false, nil
	}
	values, _, err := a.getSome(ctx, id, []string{key}, false)
	if isTooLarge(err) {
		return true, nil
	}
	return bytes.HasPrefix(values[key], []byte(`"`)), err
}

// readPair reads one key. A node responds with the value, expiration and metadata at once.
// Cloudflare needs a separate request for the metadata, and the key may be overwritten between the
// two requests. readPair therefore retries until the metadata is the same before and after it reads
// the value.
func (a *Account) readPair(ctx context.Context, id string, k client.Key) (p pair, err error) {
	before, err := parseMetadata(k.Metadata)
	if err != nil {
		return p, err
	}
	for range maxAttempts {
		var e client.Entry
		err := a.Retry(ctx, func() (err error) {
			e, err = a.API.Get(ctx, id, k.Name)
			if err == nil && e.Version == "" { // only a node sends a version
				e.Metadata, err = a.API.Metadata(ctx, id, k.Name)
			}
			return err
		})
		if err != nil {
			return p, err
		}
		p = pair{Key: k.Name, Value: e.Value, Expiration: e.Expiration}
		p.Metadata, err = parseMetadata(e.Metadata)
		if err != nil || e.Version != "" || p.Metadata == before {
			return p, err
		}
		before = p.Metadata
	}
	return p, fmt.Errorf("its metadata changed during each of %d reads; pause its writers", maxAttempts)
}

func parseMetadata(text json.RawMessage) (m metadata, err error) {
	if text != nil {
		err = m.UnmarshalJSON(text)
	}
	return m, err
}
