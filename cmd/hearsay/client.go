package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"hearsay/node"
	"hearsay/node/kv"
)

// codeRetry is the code of temporary errors.
const codeRetry = 10001

// maxAnswer is in bytes. A bulk get of the largest values would exceed it.
const maxAnswer = 256 << 20

// defaultAPI is the first node of 'hearsay dev'.
const defaultAPI = "http://127.0.0.1:8701"

const accountPath = "/client/v4/accounts/local"

const writeLevelUsage = "level that a write waits for; prefer-region falls back to local, while region and all fail if they are not reached"

const findNodeAdvice = "start a cluster with 'hearsay dev', or set --api to a node's client port"

// A client speaks the REST API with one node: the first in api.
type kvFlags struct {
	api      address
	bookmark bookmarkFile
	timeout  time.Duration
	level    choice           // of writes; empty leaves it to the node
	hold     time.Duration    // how long the node may hold a request back; 0 leaves that to the node
	stderr   func() io.Writer // receives warnings

	notedHidden atomic.Bool
}

func addClient(cmd *cobra.Command) *kvFlags {
	c := &kvFlags{api: address{url: defaultAPI}, stderr: cmd.ErrOrStderr}
	cmd.PersistentFlags().Var(&c.api, "api", "client port of a node")
	cmd.PersistentFlags().StringVar((*string)(&c.bookmark), "bookmark", "", "file that remembers what these commands have seen, so that the next one sees at least that, at any node")
	cmd.PersistentFlags().DurationVar(&c.timeout, "timeout", time.Minute, "longest wait for a response; a write waits half as long for its level")
	c.level = choice{node.AckPreferRegion.String(), node.AckNames()}
	cmd.PersistentFlags().Var(&c.level, "write", writeLevelUsage)
	completeFlag(cmd, "write", cobra.FixedCompletions(node.AckNames(), cobra.ShellCompDirectiveNoFileComp))
	return c
}

// An envelope is an answer of the REST API, except for a value.
type envelope struct {
	Success bool            `json:"success"`
	Errors  []apiError      `json:"errors"`
	Result  json.RawMessage `json:"result"`
	Info    struct {
		Cursor string `json:"cursor"`
	} `json:"result_info"`
	headers http.Header
}

type apiError struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
}

func (e apiError) Error() string {
	reason := e.Message
	// The caller has a better prefix than the one in "put: 'reason'".
	if _, quoted, ok := strings.Cut(reason, ": '"); ok {
		reason = strings.TrimSuffix(quoted, "'")
	}
	return fmt.Sprintf("%s (code %d)", headersAsFlags.Replace(reason), e.Code)
}

// headersAsFlags rewrites a node's advice about HTTP headers for a user of the command line.
var headersAsFlags = strings.NewReplacer(
	"Please try again, ask another node, or allow a longer Hearsay-Wait.",
	"It may be partitioned from the node that has them. Please try again later, choose another node with --api, or leave out --bookmark.",
	headerBookmark, "--bookmark",
	"Hearsay-Request", "--request-id",
)

type request struct {
	method      string
	root        string   // below …/storage/kv, empty for namespaces
	path        []string // segments below root, unescaped
	query       url.Values
	body        []byte
	contentType string
	json        any    // a body, instead of the two above
	id          string // of a write, or empty
}

// call decodes the result into out, which may be nil. A *[]byte gets a value, which has no envelope.
func (c *kvFlags) call(ctx context.Context, r request, out any) (*envelope, error) {
	resp, err := c.send(ctx, r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer+1))
	if err != nil {
		return nil, c.noAnswer(err)
	}
	if len(body) > maxAnswer {
		return nil, fmt.Errorf("the answer from %s is longer than %d bytes; request fewer keys", c.api.url, maxAnswer)
	}
	env := &envelope{headers: resp.Header}
	if value, ok := out.(*[]byte); ok && resp.StatusCode == http.StatusOK {
		if resp.Header.Get("Hearsay-Version") == "" {
			return nil, c.notANode(resp.Status)
		}
		*value = body
		return env, nil
	}
	if err := c.decode(resp.Status, body, env); err != nil || out == nil {
		return env, err
	}
	if err := json.Unmarshal(env.Result, out); err != nil {
		return nil, fmt.Errorf("result from %s: %w", c.api.url, err)
	}
	return env, nil
}

// send accepts any status. The caller closes the answer's body.
func (c *kvFlags) send(ctx context.Context, r request) (*http.Response, error) {
	first, _, _ := strings.Cut(c.api.url, ",")
	u := first + accountPath + "/storage/kv/" + cmp.Or(r.root, "namespaces")
	for _, s := range r.path {
		u += "/" + url.PathEscape(s)
	}
	if r.json != nil {
		var body bytes.Buffer
		enc := json.NewEncoder(&body)
		enc.SetEscapeHTML(false) // escapes would count against the limit of metadata
		if err := enc.Encode(r.json); err != nil {
			return nil, err
		}
		r.body, r.contentType = body.Bytes(), "application/json"
	}
	req, err := http.NewRequestWithContext(ctx, r.method, u+"?"+r.query.Encode(), bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	if r.contentType != "" {
		req.Header.Set("Content-Type", r.contentType)
	}
	if r.id != "" {
		req.Header.Set("Hearsay-Request", r.id)
	}
	if c.hold > 0 {
		req.Header.Set("Hearsay-Wait", fmt.Sprintf("%.3f", c.hold.Seconds()))
	}
	return c.do(req)
}

func (c *kvFlags) do(req *http.Request) (*http.Response, error) {
	if c.timeout <= 0 {
		return nil, usageError("--timeout is %v, want more than 0", c.timeout)
	}
	if err := c.bookmark.send(req); err != nil {
		return nil, err
	}
	writes := req.Method != http.MethodGet && (req.Method != http.MethodPost || !strings.HasSuffix(req.URL.Path, "/bulk/get"))
	if writes {
		c.requestLevel(req.Header)
	}
	// Following a redirect would turn a write into a GET, which succeeds.
	web := http.Client{Timeout: c.timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	resp, err := web.Do(req)
	if op, _ := errors.AsType[*net.OpError](err); err != nil && writes && (op == nil || op.Op != "dial") {
		return nil, noAnswer("no response from %s: %w; the write may still take effect", c.api.url, cause(err))
	}
	if err != nil {
		return nil, c.noAnswer(err)
	}
	if err := c.bookmark.keep(resp); err != nil {
		return nil, errors.Join(err, resp.Body.Close())
	}
	if local := node.AckLocal.String(); writes && resp.Header.Get("Hearsay-Consistency") == local && c.level.value != local {
		fmt.Fprintf(c.stderr(), "warning: only %s has confirmed the write, not its region; --write region makes that an error; see %s\n",
			resp.Header.Get("Hearsay-Node"), hints("'hearsay cluster status'"))
	}
	if resp.Header.Get("Hearsay-Hidden") != "" && !c.notedHidden.Swap(true) {
		fmt.Fprintf(c.stderr(), "note: the profile %s hides a newer write; see %s\n",
			resp.Header.Get("Hearsay-Profile"), hints("'hearsay kv namespace profile --help'"))
	}
	return resp, nil
}

// requestLevel adds --write to the headers of a write.
func (c *kvFlags) requestLevel(h http.Header) {
	h.Set("Hearsay-Write", c.level.value)
	if c.level.value == node.AckAll.String() { // the node must give up before this client does
		h.Set("Hearsay-Wait", fmt.Sprintf("%.3f", min(c.timeout/2, maxHold).Seconds()))
	}
}

func (c *kvFlags) notANode(status string) error {
	return fmt.Errorf("%s is no client port of a node (it answered %s); set --api to one", c.api.url, status)
}

func (c *kvFlags) noAnswer(err error) error {
	return noAnswer("no answer from %s: %w; %s", c.api.url, cause(err), findNodeAdvice)
}

// cause removes the URL, which the caller names itself.
func cause(err error) error {
	if u, ok := errors.AsType[*url.Error](err); ok {
		return u.Err
	}
	return err
}

// decode returns the error that an answer reports.
func (c *kvFlags) decode(status string, body []byte, env *envelope) error {
	switch {
	case json.Unmarshal(body, env) != nil:
		return c.notANode(status)
	case env.Success:
		return nil
	case len(env.Errors) == 0:
		return fmt.Errorf("%s answered %s without a reason", c.api.url, status)
	}
	e := env.Errors[0]
	switch {
	case e.Code == kv.CodeKeyNotFound || e.Code == kv.CodeNamespaceNotFound:
		return &exitError{exitNotFound, e}
	case strings.Contains(e.Message, headerBookmark): // it came from the file
		return fmt.Errorf("--bookmark %s: the bookmark is not valid here, remove the file: %w", c.bookmark, e)
	}
	return e
}

const headerBookmark = "Hearsay-Bookmark"

// A bookmarkFile is the path of a file with a bookmark, or empty.
type bookmarkFile string

func (f bookmarkFile) send(r *http.Request) error {
	if f == "" {
		return nil
	}
	text, err := os.ReadFile(string(f))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("--bookmark: %w", err)
	}
	if token := strings.TrimSpace(string(text)); token != "" {
		r.Header.Set(headerBookmark, token)
	}
	return nil
}

// keep replaces the file atomically.
func (f bookmarkFile) keep(resp *http.Response) error {
	token := resp.Header.Get(headerBookmark)
	if f == "" || token == "" {
		return nil
	}
	next := string(f) + ".new"
	err := os.WriteFile(next, []byte(token+"\n"), 0o600)
	if err == nil {
		err = os.Rename(next, string(f))
	}
	if err != nil {
		return fmt.Errorf("--bookmark: %w", err)
	}
	return nil
}
