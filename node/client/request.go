package client

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"

	"hearsay/node/io/bounded"
	"hearsay/node/io/jsonsyntax"
)

// maxResponse is the largest response body that is read into memory, in bytes.
const maxResponse = 256 << 20

// A request is one HTTP exchange with any of the APIs.
type request struct {
	base     string // URL of the server
	endpoint Endpoint
	method   string
	path     string // escaped
	query    url.Values
	header   http.Header
	write    bool // whether it writes to the store

	// At most one of body and json is set.
	body io.Reader
	json any
}

// send returns the response, whatever its status. Errors in reading the body are NoResponseErrors
// too. The caller closes the body.
func (r *request) send(ctx context.Context, transport http.RoundTripper, token string) (*http.Response, error) {
	body := r.body
	if r.json != nil {
		// Escapes would count against the size limit of metadata. A json.Encoder cannot leave out
		// those of U+2028 and U+2029.
		text, err := jsonv2.Marshal(r.json, json.DefaultOptionsV1(), jsontext.EscapeForHTML(false), jsontext.EscapeForJS(false))
		if err != nil {
			return nil, err
		}
		body = bytes.NewReader(text)
		r.setHeader("Content-Type", "application/json")
	}
	target := r.base + r.path
	if query := r.query.Encode(); query != "" {
		target += "?" + query
	}
	if token != "" {
		r.setHeader("Authorization", "Bearer "+token)
	}

	// An http.Transport sends nothing before it reports a connection. Any other transport may not
	// report one, and counts as having sent the request unless it is known to be still connecting.
	_, isStandard := transport.(*http.Transport)
	reportsConnections := isStandard || transport == nil
	var maybeSent atomic.Bool
	maybeSent.Store(!reportsConnections)
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { maybeSent.Store(false) },
		GotConn: func(httptrace.GotConnInfo) { maybeSent.Store(true) },
	})
	req, err := http.NewRequestWithContext(ctx, r.method, target, body)
	if err != nil {
		return nil, err
	}
	if r.header != nil {
		req.Header = r.header
	}

	// Following a redirect would turn a write into a GET, which would seem to succeed, and could
	// disclose the token.
	c := http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	resp, err := c.Do(req)
	if err != nil {
		return nil, r.noResponse(err, maybeSent.Load())
	}
	resp.Body = responseBody{ReadCloser: resp.Body, request: r}
	return resp, nil
}

// setHeader sets a header unless value is empty.
func (r *request) setHeader(name, value string) {
	if value == "" {
		return
	}
	if r.header == nil {
		r.header = make(http.Header)
	}
	r.header.Set(name, value)
}

// readAll reads a response body of at most maxResponse bytes.
func (r *request) readAll(resp *http.Response) ([]byte, error) { return r.readUpTo(resp, maxResponse) }

func (r *request) readUpTo(resp *http.Response, limit int64) ([]byte, error) {
	body, err := bounded.ReadAll(resp.Body, limit)
	if errors.Is(err, bounded.ErrTooLarge) {
		return nil, fmt.Errorf("read the response from %s: %w", r.base, err)
	}
	return body, err
}

// readJSON is like readAll, for a body that will be decoded as JSON.
func (r *request) readJSON(resp *http.Response) ([]byte, error) {
	body, err := r.readAll(resp)
	if err != nil {
		return nil, err
	}
	if err := bounded.CheckJSON(body); err != nil {
		return nil, fmt.Errorf("read the response from %s: %w", r.base, err)
	}
	return body, nil
}

// unmarshal is like json.Unmarshal, but an invalid text takes no more memory than a valid one.
func unmarshal(text []byte, v any) error {
	if err := jsonsyntax.Check(text); err != nil {
		return err
	}
	return json.Unmarshal(text, v)
}

// A responseBody reports a broken connection as a NoResponseError.
type responseBody struct {
	io.ReadCloser
	request *request
}

func (b responseBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		err = b.request.noResponse(err, true)
	}
	return n, err
}
