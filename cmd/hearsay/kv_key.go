package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"hearsay/clock"
	"hearsay/node/kv"
)

func newKey(c *kvFlags) *cobra.Command {
	return group(&cobra.Command{
		Use:     "key",
		Short:   "Put, get, list and delete single keys",
		Example: "  hearsay kv key put hello world --namespace notes\n  hearsay kv key get hello --namespace notes",
	}, newKeyPut(c), newKeyGet(c), newKeyList(c), newKeyDelete(c))
}

func newKeyPut(c *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:        "put KEY [VALUE]",
		SuggestFor: []string{"set", "write"},
		Short:      "Write a key",
		Example: `  hearsay kv key put hello world --namespace notes
  hearsay kv key put hello world --namespace notes --ttl 60 --metadata '{"by":"me"}'
  hearsay kv key put logo --path logo.png --namespace notes
  date | hearsay kv key put now --path - --namespace notes`,
	}
	to := addTarget(cmd, c)
	to.writes = true
	cmd.ValidArgsFunction = to.keyNames()
	ttl := cmd.Flags().Int64("ttl", 0, "seconds until the key expires, at least 60")
	expiration := cmd.Flags().Int64("expiration", 0, "when the key expires, in seconds since 1970")
	metadata := cmd.Flags().String("metadata", "", "JSON to store with the value")
	path := cmd.Flags().String("path", "", "file with the value, or - for standard input")
	exclude(cmd, "ttl", "expiration")
	id := addRequestID(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		value, err := valueToPut(cmd, args[1:], *path)
		if err != nil {
			return err
		}
		r := request{method: http.MethodPut, query: url.Values{}, body: value, id: *id}
		if *metadata != "" {
			if !json.Valid([]byte(*metadata)) {
				return usageError("--metadata is %q, which is not JSON; want something like '{\"by\":\"me\"}'", *metadata)
			}
			r.body, r.contentType = withMetadata(value, *metadata)
		}
		if cmd.Flags().Changed("ttl") {
			r.query.Set("expiration_ttl", strconv.FormatInt(*ttl, 10))
		}
		if cmd.Flags().Changed("expiration") {
			r.query.Set("expiration", strconv.FormatInt(*expiration, 10))
		}
		return to.write(cmd, args[0], r)
	}
	return cmd
}

func newKeyDelete(c *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:        "delete KEY",
		SuggestFor: []string{"rm", "remove"},
		Short:      "Delete a key, which may be absent",
		Example:    "  hearsay kv key delete hello --namespace notes",
	}
	from := addTarget(cmd, c)
	cmd.ValidArgsFunction = from.keyNames()
	id := addRequestID(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return from.write(cmd, args[0], request{method: http.MethodDelete, id: *id})
	}
	return cmd
}

func addRequestID(cmd *cobra.Command) *string {
	return cmd.Flags().String("request-id", "", "id of this write; repeating the command with the same id is a retry of the write, not a new one")
}

// A writeReport is the answer to a write, as --output json prints it.
type writeReport struct {
	Key string `json:"key"`
	answerReport
}

func (writeReport) String() string { return "" }

// write sends r about key.
func (t *target) write(cmd *cobra.Command, key string, r request) error {
	if err := t.find(cmd.Context()); err != nil {
		return err
	}
	r.path = []string{t.id, "values", key}
	env, err := t.call(cmd.Context(), r, nil)
	if err != nil {
		return fmt.Errorf("%s %q: %w", cmd.Name(), key, err)
	}
	return printResult(cmd, writeReport{key, newAnswerReport(env.headers)})
}

func valueToPut(cmd *cobra.Command, args []string, path string) ([]byte, error) {
	switch {
	case len(args) > 0 && path != "":
		return nil, usageError("VALUE and --path exclude each other; give one")
	case len(args) > 0:
		return []byte(args[0]), nil
	case path == "":
		return nil, usageError("no value; add VALUE or --path FILE")
	}
	return readInput(cmd, path, kv.MaxValue)
}

// openInput opens the file at path, or standard input for "-".
func openInput(cmd *cobra.Command, path string) (io.ReadCloser, error) {
	if path == "-" {
		return io.NopCloser(cmd.InOrStdin()), nil
	}
	return os.Open(path)
}

// readInput reads the file at path, or standard input for "-", up to limit bytes.
func readInput(cmd *cobra.Command, path string, limit int64) ([]byte, error) {
	in, err := openInput(cmd, path)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	b, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	if int64(len(b)) > limit {
		return nil, fmt.Errorf("%s is longer than the limit of %d bytes", path, limit)
	}
	return b, nil
}

func withMetadata(value []byte, metadata string) (body []byte, contentType string) {
	var buf bytes.Buffer
	w := multipart.NewWriter(&buf)
	// Writes to a bytes.Buffer never fail.
	part, _ := w.CreateFormField("value")
	_, _ = part.Write(value)
	_ = w.WriteField("metadata", metadata)
	_ = w.Close()
	return buf.Bytes(), w.FormDataContentType()
}

type listedKey struct {
	Name       string          `json:"name"`
	Expiration int64           `json:"expiration,omitempty"` // seconds since 1970
	Metadata   json.RawMessage `json:"metadata,omitempty"`
}

type listedKeys []listedKey

func (all listedKeys) String() string {
	var rows []string
	for _, k := range all {
		expires := ""
		if k.Expiration != 0 {
			expires = "expires " + time.Unix(k.Expiration, 0).UTC().Format(time.RFC3339)
		}
		rows = append(rows, row(k.Name, string(k.Metadata), expires))
	}
	return table(rows)
}

func newKeyList(c *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:        "list",
		SuggestFor: []string{"ls"},
		Short:      "List the keys of a namespace, ordered by their bytes",
		Example:    "  hearsay kv key list --namespace notes --prefix 2026-\n  hearsay kv key list --namespace notes --output json",
	}
	of := addTarget(cmd, c)
	prefix := cmd.Flags().String("prefix", "", "only list keys that begin with this")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := of.find(cmd.Context()); err != nil {
			return err
		}
		all, err := of.keys(cmd.Context(), *prefix)
		if err != nil {
			return fmt.Errorf("list keys: %w", err)
		}
		return printListing(cmd, all)
	}
	return cmd
}

func (t *target) keys(ctx context.Context, prefix string) (listedKeys, error) {
	all := listedKeys{}
	for query := (url.Values{"prefix": {prefix}}); ; {
		var page listedKeys
		env, err := t.call(ctx, request{method: http.MethodGet, path: []string{t.id, "keys"}, query: query}, &page)
		if err != nil {
			return nil, err
		}
		all = append(all, page...)
		if env.Info.Cursor == "" {
			return all, nil
		}
		query.Set("cursor", env.Info.Cursor)
	}
}

// waitPoll is short beside the delay between regions.
const waitPoll = 2 * time.Millisecond

// maxHold is the longest Hearsay-Wait that a node accepts.
const maxHold = time.Minute

type getFlags struct {
	text, allNodes bool
	wait           time.Duration
	until          string // if hasUntil; a value may be empty
	hasUntil       bool
	version        string // empty for any
}

func newKeyGet(c *kvFlags) *cobra.Command {
	var f getFlags
	cmd := &cobra.Command{
		Use:        "get KEY",
		SuggestFor: []string{"read"},
		Short:      "Print a value, byte for byte",
		Long: `Print a value, byte for byte. If the key is absent, the exit code is 3.

With --wait, the command retries until the node has the key, or the value of --until.
Standard error then shows the age of the write and, if --admin answers, its travel time.`,
		Example: `  hearsay kv key get hello --namespace notes --text
  hearsay kv key get hello --namespace notes --api 127.0.0.1:8705 --wait 10s --until world
  hearsay kv key get hello --namespace notes --all-nodes`,
	}
	from := addTarget(cmd, c)
	cmd.ValidArgsFunction = from.keyNames()
	cmd.Flags().BoolVar(&f.text, "text", false, "print the value as UTF-8 text with a line end")
	cmd.Flags().DurationVar(&f.wait, "wait", 0, "longest wait for the key")
	cmd.Flags().StringVar(&f.until, "until", "", "value to wait for, with --wait")
	cmd.Flags().StringVar(&f.version, "until-version", "", "version to wait for, or a later one, with --wait; 'hearsay kv key put --output json' prints it")
	cmd.Flags().BoolVar(&f.allNodes, "all-nodes", false, "show what each node in --admin has, like 'hearsay kv why'")
	exclude(cmd, "all-nodes", "wait")
	port := addAdmin(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f.hasUntil = cmd.Flags().Changed("until")
		if err := f.check(); err != nil {
			return err
		}
		if f.allNodes {
			return from.why(cmd, *port, args[0])
		}
		r, err := from.read(cmd.Context(), args[0], f)
		if err != nil {
			return fmt.Errorf("get %q: %w", args[0], err)
		}
		if f.wait > 0 {
			r.trace(cmd, *port, from.id)
			fmt.Fprintln(cmd.ErrOrStderr(), r.describeArrival())
		}
		if outputFormat(cmd) == "json" {
			return printResult(cmd, r)
		}
		if f.text {
			r.bytes = append(kv.DecodeText(r.bytes), '\n')
		}
		_, err = cmd.OutOrStdout().Write(r.bytes)
		return err
	}
	return cmd
}

func (f getFlags) check() error {
	_, err := parseVersion(f.version)
	switch {
	case f.wait <= 0 && (f.hasUntil || f.version != ""):
		return usageError("--until and --until-version need --wait, such as --wait 10s")
	case f.version != "" && err != nil:
		return usageError("--until-version is %q, want a version, as 'hearsay kv key put --output json' prints it", f.version)
	}
	return nil
}

// parseVersion returns when a version was written.
func parseVersion(version string) (time.Time, error) {
	stamp, _, _ := strings.Cut(version, "@")
	t, err := clock.ParseTimestamp(stamp)
	return time.Unix(0, t.Wall).UTC(), err
}

func (f getFlags) matches(r *readReport) bool {
	return (!f.hasUntil || f.until == string(r.bytes)) && r.Version >= f.version
}

// read returns the entry of key, at once or when it matches f.
func (t *target) read(ctx context.Context, key string, f getFlags) (*readReport, error) {
	t.hold = min(f.wait, t.timeout/2, maxHold)
	deadline := time.Now().Add(f.wait)
	r, err := t.get(ctx, key) // it may pass the deadline, so that even a short wait has an answer
	if f.wait <= 0 {
		if isTemporary(err) {
			err = fmt.Errorf("%w; retry with --wait 10s", err)
		}
		return r, err
	}
	ctx, stop := context.WithDeadline(ctx, deadline)
	defer stop()
	for {
		switch {
		case err == nil && f.matches(r):
			return r, nil
		case err != nil && exitCode(err) != exitNotFound && !isTemporary(err):
			return nil, err
		}
		select {
		case <-time.After(waitPoll):
		case <-ctx.Done():
		}
		next, failed := t.get(ctx, key)
		if failed != nil && ctx.Err() != nil {
			return nil, waitError(f.wait, r, err)
		}
		r, err = next, failed
	}
}

func waitError(wait time.Duration, old *readReport, reason error) error {
	switch {
	case reason == nil:
		return notFound("after %v, %s still has the value written %s; the region may be cut off", wait, old.Node, old.age())
	case exitCode(reason) == exitNotFound:
		return notFound("still absent after %v; check the key, or whether the region is cut off", wait)
	}
	return fmt.Errorf("still failing after %v: %w", wait, reason)
}

func isTemporary(err error) bool {
	refused, _ := errors.AsType[apiError](err)
	return refused.Code == codeRetry
}

func (t *target) get(ctx context.Context, key string) (*readReport, error) {
	if err := t.find(ctx); err != nil {
		return nil, err
	}
	var value []byte
	env, err := t.call(ctx, request{method: http.MethodGet, path: []string{t.id, "values", key}}, &value)
	if err != nil {
		return nil, err
	}
	return newReadReport(key, value, env.headers), nil
}

// A readReport is the answer to a read, as --output json prints it.
type readReport struct {
	Key string `json:"key"`
	// Value is text, or base64 if the bytes are not UTF-8.
	Value  string `json:"value"`
	Base64 bool   `json:"base64,omitempty"`
	answerReport
	Staleness *float64 `json:"staleness_seconds"` // null if unknown
	// Written is by the clock of the writing node. The fields below need an admin port.
	Written         time.Time `json:"written"`
	WrittenBy       string    `json:"written_by,omitempty"`
	PropagationTime *float64  `json:"travelled_seconds,omitempty"`

	bytes []byte
}

func (r *readReport) String() string { return r.Value }

type answerReport struct {
	Version     string `json:"version"`
	Node        string `json:"node"`
	Region      string `json:"region"`
	Consistency string `json:"consistency"`
}

func newAnswerReport(h http.Header) answerReport {
	return answerReport{h.Get("Hearsay-Version"), h.Get("Hearsay-Node"), h.Get("Hearsay-Region"), h.Get("Hearsay-Consistency")}
}

func newReadReport(key string, value []byte, h http.Header) *readReport {
	r := &readReport{Key: key, Value: string(value), answerReport: newAnswerReport(h), bytes: value}
	if !utf8.Valid(value) {
		r.Value, r.Base64 = base64.StdEncoding.EncodeToString(value), true
	}
	if s, err := strconv.ParseFloat(h.Get("Hearsay-Staleness"), 64); err == nil {
		r.Staleness = &s
	}
	r.Written, _ = parseVersion(r.Version)
	return r
}

// trace adds how the entry came to its node, if an admin port knows that.
func (r *readReport) trace(cmd *cobra.Command, port, ns string) {
	all, _, _ := askWhy(cmd, port, ns, r.Key)
	for _, s := range all {
		h := s.Entry
		if s.Name != r.Node || h == nil || h.Write.Version != r.Version {
			continue
		}
		r.WrittenBy = writer(h.Write)
		if !h.Arrived.IsZero() {
			r.PropagationTime = new(h.Arrived.Sub(h.Write.At).Seconds())
		}
	}
}

func (r *readReport) age() string {
	return fmt.Sprintf("%.1f s ago", max(0, time.Since(r.Written).Seconds()))
}

func (r *readReport) describeArrival() string {
	text := "written " + r.age()
	switch {
	case r.WrittenBy == r.Node:
		text += " at " + r.Node
	case r.PropagationTime != nil:
		text += fmt.Sprintf(" by %s; it took %.0f ms to %s", r.WrittenBy, *r.PropagationTime*1e3, r.Node)
	case r.WrittenBy != "":
		text += " by " + r.WrittenBy
	}
	return text
}
