package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"hearsay/clock"
	"hearsay/cmd/internal/operate"
	"hearsay/node/client"
	"hearsay/node/client/diagnosis"
	"hearsay/node/io/bounded"
	"hearsay/node/kv"
)

func newKey(flags *kvFlags) *cobra.Command {
	return group(&cobra.Command{
		Use:     "key",
		Short:   "Put, get, list and delete single keys",
		Example: "  hearsay kv key put hello world --namespace notes\n  hearsay kv key get hello --namespace notes",
	}, newKeyPut(flags), newKeyGet(flags), newKeyList(flags), newKeyDelete(flags))
}

func newKeyPut(flags *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:        "put KEY [VALUE]",
		SuggestFor: []string{"set", "write"},
		Short:      "Write a key",
		Example: `  hearsay kv key put hello world --namespace notes
  hearsay kv key put hello world --namespace notes --ttl 60 --metadata '{"by":"me"}'
  hearsay kv key put logo --path logo.png --namespace notes
  date | hearsay kv key put now --path - --namespace notes`,
	}
	to := addTarget(cmd, flags)
	to.writes = true
	cmd.ValidArgsFunction = to.keyNames()
	ttl := cmd.Flags().Int64("ttl", 0, "seconds until the key expires, at least 60")
	expiration := cmd.Flags().Int64("expiration", 0, "when the key expires, in Unix seconds")
	metadata := cmd.Flags().String("metadata", "", "JSON to store with the value")
	path := cmd.Flags().String("path", "", "file with the value, or - for standard input")
	exclude(cmd, "ttl", "expiration")
	id := addRequestID(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		value, err := valueToPut(cmd, args[1:], *path)
		if err != nil {
			return err
		}
		opts := []client.WriteOption{client.RequestID(*id)}
		if *metadata != "" {
			if !json.Valid([]byte(*metadata)) {
				return usageError("--metadata is %q, which is not JSON; want something like '{\"by\":\"me\"}'", *metadata)
			}
			opts = append(opts, client.Metadata([]byte(*metadata)))
		}
		if cmd.Flags().Changed("ttl") {
			if limit := int64(math.MaxInt64 / time.Second); *ttl > limit || *ttl < -limit {
				return usageError("--ttl is %d, want %d to %d", *ttl, kv.MinTTL, limit)
			}
			opts = append(opts, client.TTL(time.Duration(*ttl)*time.Second))
		}
		if cmd.Flags().Changed("expiration") {
			opts = append(opts, client.ExpireAt(time.Unix(*expiration, 0)))
		}
		return to.write(cmd, args[0], func(account *client.Account) (client.Info, error) {
			return account.Put(cmd.Context(), to.id, args[0], value, opts...)
		})
	}
	return cmd
}

func newKeyDelete(flags *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:        "delete KEY",
		SuggestFor: []string{"rm", "remove"},
		Short:      "Delete a key; it is not an error if the key is absent",
		Example:    "  hearsay kv key delete hello --namespace notes",
	}
	from := addTarget(cmd, flags)
	cmd.ValidArgsFunction = from.keyNames()
	id := addRequestID(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return from.write(cmd, args[0], func(account *client.Account) (client.Info, error) {
			return account.Delete(cmd.Context(), from.id, args[0], client.RequestID(*id))
		})
	}
	return cmd
}

func addRequestID(cmd *cobra.Command) *string {
	return cmd.Flags().String("request-id", "",
		"id of this write; repeating the command with the same id is a retry of the write, not a new one")
}

// A writeReport is the result of a write, as --output json prints it.
type writeReport struct {
	Key string `json:"key"`
	responseReport
}

func (writeReport) String() string { return "" }

// write opens the namespace, calls send, and prints its result.
func (t *target) write(cmd *cobra.Command, key string, send func(*client.Account) (client.Info, error)) error {
	account, err := t.open(cmd.Context())
	if err != nil {
		return err
	}
	info, err := send(account)
	if err != nil {
		return fmt.Errorf("%s %q: %w", cmd.Name(), key, err)
	}
	return printData(cmd, writeReport{Key: key, responseReport: newResponseReport(info)})
}

// valueToPut returns the value for 'kv key put', from the arguments after the key or from the file
// at path.
func valueToPut(cmd *cobra.Command, args []string, path string) ([]byte, error) {
	switch {
	case len(args) > 0 && path != "":
		return nil, usageError("VALUE and --path exclude each other; give one")
	case len(args) > 0:
		return []byte(args[0]), nil
	case path == "":
		return nil, usageError("no value given; add VALUE or --path FILE")
	}
	return readInput(cmd, path, kv.MaxValue)
}

// openInput opens the file at path, or standard input for "-".
func openInput(cmd *cobra.Command, path string) (io.ReadCloser, error) {
	if path == "-" {
		return io.NopCloser(cmd.InOrStdin()), nil
	}
	return bounded.Open(path)
}

// readInput reads the file at path, or standard input for "-", up to limit bytes.
func readInput(cmd *cobra.Command, path string, limit int64) ([]byte, error) {
	if path == "-" {
		return bounded.ReadAll(cmd.InOrStdin(), limit)
	}
	return bounded.ReadFile(path, limit)
}

type listedKeys []client.Key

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

func newKeyList(flags *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:        "list",
		SuggestFor: []string{"ls"},
		Short:      "List the keys of a namespace in byte order",
		Example:    "  hearsay kv key list --namespace notes --prefix 2026-\n  hearsay kv key list --namespace notes --output json",
	}
	from := addTarget(cmd, flags)
	prefix := cmd.Flags().String("prefix", "", "list only the keys that begin with this prefix")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		account, err := from.open(cmd.Context())
		if err != nil {
			return err
		}
		all, err := operate.ListAll(cmd.Context(), account, from.id, *prefix)
		if err != nil {
			return fmt.Errorf("list keys: %w", err)
		}
		return printListing(cmd, listedKeys(all))
	}
	return cmd
}

type getFlags struct {
	text, allNodes bool
	wait           time.Duration
	until          string // value to wait for; valid only if hasUntil, because it may be empty
	hasUntil       bool
	version        string // oldest acceptable version; empty to accept any
}

func newKeyGet(flags *kvFlags) *cobra.Command {
	var f getFlags
	cmd := &cobra.Command{
		Use:        "get KEY",
		SuggestFor: []string{"read"},
		Short:      "Print a value, byte for byte",
		Long: `Print a value, byte for byte. If the key is absent, the exit code is 3.

With --wait, the command retries until the node has the key, or until the key has the value of
--until. It then prints the age of the write to standard error and, if --admin is reachable, how
long the write took to arrive.`,
		Example: `  hearsay kv key get hello --namespace notes --text
  hearsay kv key get hello --namespace notes --api 127.0.0.1:8705 --wait 10s --until world
  hearsay kv key get hello --namespace notes --all-nodes`,
	}
	from := addTarget(cmd, flags)
	cmd.ValidArgsFunction = from.keyNames()
	cmd.Flags().BoolVar(&f.text, "text", false, "print the value as UTF-8 text, followed by a newline")
	cmd.Flags().DurationVar(&f.wait, "wait", 0, "how long to wait for the key")
	cmd.Flags().StringVar(&f.until, "until", "", "with --wait, wait until the key has this value")
	cmd.Flags().StringVar(&f.version, "until-version", "",
		"with --wait, wait for this version or a later one, as printed by 'hearsay kv key put --output json'")
	cmd.Flags().BoolVar(&f.allNodes, "all-nodes", false, "show what each node in --admin has, like 'hearsay kv why'")
	exclude(cmd, "all-nodes", "wait")
	ports := addAdmin(cmd, flags.api.credentials)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f.hasUntil = cmd.Flags().Changed("until")
		if err := f.check(); err != nil {
			return err
		}
		if f.allNodes {
			return from.why(cmd, ports, args[0])
		}
		e, err := from.read(cmd.Context(), args[0], f)
		if err != nil {
			return fmt.Errorf("get %q: %w", args[0], err)
		}

		r := newReadReport(args[0], e)
		if f.wait > 0 {
			r.trace(cmd, ports, from.id)
			fmt.Fprintln(cmd.ErrOrStderr(), r.describeArrival())
		}
		if outputFormat(cmd) == "json" {
			return printData(cmd, r)
		}
		if f.text {
			e.Value = append(kv.DecodeText(e.Value), '\n')
		}
		_, err = binaryOutput(cmd.OutOrStdout()).Write(e.Value)
		return err
	}
	return cmd
}

func (f getFlags) check() error {
	_, err := versionTime(f.version)
	switch {
	case f.wait <= 0 && (f.hasUntil || f.version != ""):
		return usageError("--until and --until-version need --wait, such as --wait 10s")
	case f.version != "" && err != nil:
		return usageError("--until-version is %q, want a version, as 'hearsay kv key put --output json' prints it", f.version)
	}
	return nil
}

// versionTime returns when a version was written, unless the cluster time had a lead then.
func versionTime(version string) (time.Time, error) {
	stamp, _, _ := strings.Cut(version, "@")
	t, err := clock.ParseTimestamp(stamp)
	return time.Unix(0, int64(t.Wall)).UTC(), err
}

func (f getFlags) matches(e client.Entry) bool {
	hasValue := !f.hasUntil || f.until == string(e.Value)
	return hasValue && e.Version >= f.version // the text of versions sorts in their order
}

// read returns the entry of key. With --wait, it waits for an entry that matches f.
func (t *target) read(ctx context.Context, key string, f getFlags) (client.Entry, error) {
	c, err := t.client()
	if err != nil {
		return client.Entry{}, err
	}
	c.ReadWait = min(f.wait, t.timeout/2, client.MaxWait)
	get := func(ctx context.Context) (client.Entry, error) {
		if err := t.resolve(ctx, c.Account()); err != nil {
			return client.Entry{}, err
		}
		return c.Account().Get(ctx, t.id, key)
	}
	if f.wait <= 0 {
		e, err := get(ctx)
		if refusal, ok := errors.AsType[*client.Error](err); ok && refusal.Is(client.ErrUnavailable) && refusal.RetryAfter > 0 {
			err = fmt.Errorf("%w; retry with --wait 10s", err)
		}
		return e, err
	}

	e, timedOut, err := operate.AwaitEntry(ctx, f.wait, get, f.matches)
	switch {
	case !timedOut:
		return e, err
	case err == nil:
		return e, notFound("after %v, %s still has the value written %s; its region may be partitioned",
			f.wait, e.Node, newReadReport(key, e).age())
	case operate.IsMissing(err):
		return e, notFound("still absent after %v; check the key, and whether the region is partitioned or waits for a batch", f.wait)
	default:
		return e, fmt.Errorf("still failing after %v: %w", f.wait, err)
	}
}

// A readReport is the result of a read, as --output json prints it.
type readReport struct {
	Key string `json:"key"`
	// Value is text, or base64 if the bytes are not UTF-8.
	Value  string `json:"value"`
	Base64 bool   `json:"base64,omitempty"`
	responseReport
	Staleness *float64 `json:"staleness_seconds"` // null if unknown
	// Written is the time of the write. WrittenBy and PropagationTime are set only if an admin port
	// responded, and so is Written if a lead has put the version in the future.
	Written         time.Time `json:"written,omitzero"`
	WrittenBy       string    `json:"written_by,omitempty"`
	PropagationTime *float64  `json:"travelled_seconds,omitempty"`
}

func (r *readReport) String() string { return r.Value }

// A responseReport is the part of a result that the headers of the node's response provide.
type responseReport struct {
	Version     string `json:"version"`
	Node        string `json:"node"`
	Region      string `json:"region"`
	Consistency string `json:"consistency"`
}

func newResponseReport(info client.Info) responseReport {
	return responseReport{Version: info.Version, Node: info.Node, Region: info.Region, Consistency: info.Consistency}
}

func newReadReport(key string, e client.Entry) *readReport {
	r := &readReport{Key: key, Value: string(e.Value), responseReport: newResponseReport(e.Info)}
	if !utf8.Valid(e.Value) {
		r.Value = base64.StdEncoding.EncodeToString(e.Value)
		r.Base64 = true
	}
	if e.Staleness != client.UnknownStaleness {
		r.Staleness = new(float64(e.Staleness.Milliseconds()) / 1e3)
	}
	if written, err := versionTime(r.Version); err == nil && time.Until(written) <= diagnosis.ShortestLead {
		r.Written = written
	}
	return r
}

// trace adds who wrote the entry and how long it took to arrive, if an admin port responds.
func (r *readReport) trace(cmd *cobra.Command, ports *address, ns string) {
	all, _, _ := askWhy(cmd, ports, ns, r.Key)
	for _, node := range all {
		held := node.Entry
		if node.Name != r.Node || held == nil || held.Write.Version != r.Version {
			continue
		}
		r.Written, r.WrittenBy = held.Write.At, held.Write.Writer()
		if !held.Arrived.IsZero() {
			r.PropagationTime = new(max(0, held.Arrived.Sub(held.Write.At).Seconds()))
		}
	}
}

func (r *readReport) age() string {
	if r.Written.IsZero() {
		return "at an unknown time"
	}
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
