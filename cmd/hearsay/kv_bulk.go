package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"hearsay/node/kv"
)

const (
	// maxBulkFile is in bytes.
	maxBulkFile = 1 << 30
	// bulkPart is in keys, as in wrangler.
	bulkPart = 1000
)

func newBulk(c *kvFlags) *cobra.Command {
	return group(&cobra.Command{
		Use:     "bulk",
		Short:   "Put, get and delete many keys from a JSON file",
		Example: "  hearsay kv bulk put pairs.json --namespace notes\n  hearsay kv bulk get keys.json --namespace notes",
	}, newBulkPut(c), newBulkGet(c), newBulkDelete(c))
}

func newBulkPut(c *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "put FILE",
		Short: "Write many keys from a JSON file",
		Long: `Write many keys from a JSON file, or from standard input with -. The file has an array of
{"key", "value", "expiration"?, "expiration_ttl"?, "metadata"?, "base64"?}.`,
		Example: `  echo '[{"key":"a","value":"1"},{"key":"b","value":"2"}]' | hearsay kv bulk put - --namespace notes`,
	}
	to := addTarget(cmd, c)
	to.writes = true
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		pairs, err := readArray[json.RawMessage](cmd, args[0])
		if err != nil {
			return err
		}
		for i, pair := range pairs {
			if err := checkPair(pair); err != nil {
				return fmt.Errorf("%s: item %d: %w; '%s --help' describes the array", args[0], i, err, cmd.CommandPath())
			}
		}
		return writeBulk(cmd, to, http.MethodPut, pairs)
	}
	return cmd
}

// checkPair rejects unknown fields, which a node ignores. With "expirationTtl", for example, the key
// would never expire.
func checkPair(pair json.RawMessage) error {
	var fields map[string]json.RawMessage
	if json.Unmarshal(pair, &fields) != nil {
		return errors.New("not a JSON object")
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !slices.Contains([]string{"key", "value", "expiration", "expiration_ttl", "metadata", "base64"}, name) {
			return fmt.Errorf("unknown field %q", name)
		}
	}
	return nil
}

func newBulkDelete(c *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "delete FILE",
		Short:   "Delete the keys in a JSON file",
		Long:    `Delete the keys in a JSON file, or in standard input with -. The file has an array of keys, or of {"name"}.`,
		Example: `  echo '["a","b"]' | hearsay kv bulk delete - --force --namespace notes`,
	}
	from := addTarget(cmd, c)
	force := cmd.Flags().BoolP("force", "f", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		keys, err := readArray[keyName](cmd, args[0])
		if err != nil {
			return err
		}
		if !*force {
			if err := confirm(cmd, fmt.Sprintf("Delete %d keys?", len(keys)), "--force"); err != nil {
				return err
			}
		}
		return writeBulk(cmd, from, http.MethodDelete, keys)
	}
	return cmd
}

func newBulkGet(c *kvFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "get FILE",
		Short: "Print the values of the keys in a JSON file",
		Long: `Print the values of the keys in a JSON file, or in standard input with -. The file has an
array of keys, or of {"name"}. The result is a JSON object. Absent keys are null.`,
		Example: `  echo '["a","b"]' | hearsay kv bulk get - --namespace notes`,
	}
	from := addTarget(cmd, c)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		keys, err := readArray[keyName](cmd, args[0])
		if err != nil {
			return err
		}
		all := make(values, len(keys))
		err = sendBulk(cmd, from, keys, kv.MaxBulkKeys, func(part []keyName) error {
			var result struct{ Values values }
			r := request{method: http.MethodPost, path: []string{from.id, "bulk", "get"}, json: map[string]any{"keys": part}}
			_, err := from.call(cmd.Context(), r, &result)
			maps.Copy(all, result.Values)
			return err
		})
		if err != nil {
			return err
		}
		return printResult(cmd, all)
	}
	return cmd
}

type values map[string]json.RawMessage

func (v values) String() string {
	text, _ := json.MarshalIndent(v, "", "  ") // it was decoded from JSON
	return string(text)
}

type bulkReport struct {
	Keys int `json:"keys"`
}

func (bulkReport) String() string { return "" }

func writeBulk[T any](cmd *cobra.Command, to *target, method string, items []T) error {
	err := sendBulk(cmd, to, items, bulkPart, func(part []T) error {
		_, err := to.call(cmd.Context(), request{method: method, path: []string{to.id, "bulk"}, json: part}, nil)
		return err
	})
	if err != nil {
		return err
	}
	return printResult(cmd, bulkReport{len(items)})
}

// sendBulk sends items in parts. After an error, the earlier parts are done.
func sendBulk[T any](cmd *cobra.Command, to *target, items []T, size int, send func(part []T) error) error {
	if err := to.find(cmd.Context()); err != nil {
		return err
	}
	done, tick := 0, newTicker(cmd)
	for part := range slices.Chunk(items, size) {
		if err := send(part); err != nil {
			return fmt.Errorf("bulk %s: failed after %d of %d keys: %w", cmd.Name(), done, len(items), err)
		}
		done += len(part)
		tick("%s: %d of %d keys", cmd.Name(), done, len(items))
	}
	return nil
}

func readArray[T any](cmd *cobra.Command, path string) ([]T, error) {
	b, err := readInput(cmd, path, maxBulkFile)
	if err != nil {
		return nil, err
	}
	var items []T
	err = json.Unmarshal(b, &items)
	if bad, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return nil, fmt.Errorf("%s: unexpected JSON %[3]s; '%[2]s --help' describes the array", path, cmd.CommandPath(), bad.Value)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: want a JSON array: %w", path, err)
	}
	if items == nil {
		return nil, fmt.Errorf("%s: want a JSON array, not null", path)
	}
	return items, nil
}

// A keyName is a string in JSON, or an object with a name.
type keyName string

func (k *keyName) UnmarshalJSON(b []byte) error {
	if b[0] != '{' {
		return json.Unmarshal(b, (*kv.JSONKey)(k))
	}
	var o struct{ Name kv.JSONKey }
	err := json.Unmarshal(b, &o)
	*k = keyName(o.Name)
	return err
}
