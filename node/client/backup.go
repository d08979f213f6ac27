package client

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"hearsay/store"
)

// Backup returns a stream of all data that the node has. The caller closes it. The backup is valid only
// if the stream ends without an error; hearsay/node/server/backup reads and verifies the format.
func (a *Admin) Backup(ctx context.Context) (io.ReadCloser, error) {
	resp, err := a.open(ctx, a.request(http.MethodGet, BackupPath, nil, nil))
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

// Restore writes the entries of a backup to the cluster as new writes. If the node reports a failure,
// Restore returns an *Error together with a report of what was done. It is safe to repeat.
func (a *Admin) Restore(ctx context.Context, backup io.Reader, opt RestoreOptions) (RestoreReport, error) {
	query := waitQuery(opt.Wait)
	for name, on := range map[string]bool{"overwrite": opt.Overwrite, "revive": opt.Revive, "dry-run": opt.DryRun, "other-cluster": opt.OtherCluster} {
		query.Set(name, strconv.FormatBool(on))
	}
	r := a.request(http.MethodPost, RestorePath, query, nil)
	r.body, r.write = backup, !opt.DryRun
	resp, err := r.send(ctx, a.Transport, a.Token)
	if err != nil {
		return RestoreReport{}, err
	}
	defer resp.Body.Close()
	body, err := r.readAll(resp)
	if err != nil {
		return RestoreReport{}, err
	}
	if env := (envelope{}); json.Unmarshal(body, &env) == nil && len(env.Errors) > 0 { // the token was refused
		return RestoreReport{}, env.failure(r, resp)
	}
	var result RestoreResponse
	if json.Unmarshal(body, &result) != nil || resp.StatusCode != http.StatusOK || result.Error != "" {
		return result.RestoreReport, r.failure(resp, 0, result.Error)
	}
	return result.RestoreReport, nil
}

// RestoreOptions change what a restore writes. By default it keeps the cluster's later writes.
type RestoreOptions struct {
	// Overwrite replaces later writes and deletions. Such a restore does not wait for other nodes.
	Overwrite bool
	// Revive writes the keys that would otherwise be listed in RestoreReport.MaybeDeleted.
	Revive bool
	// DryRun reports what a restore would do, and writes nothing.
	DryRun bool
	// OtherCluster accepts a backup of a cluster with another name.
	OtherCluster bool
	// Wait bounds each of the two waits for the writes of other nodes, before the first write and after
	// the last. When it runs out, the restore fails. The default is DefaultRestoreWait.
	Wait time.Duration
}

// DefaultRestoreWait is the default of RestoreOptions.Wait.
const DefaultRestoreWait = 30 * time.Second

// A RestoreResponse is the body of the response to a restore.
type RestoreResponse struct {
	RestoreReport
	Error string `json:"error,omitempty"` // empty after a complete restore
}

// A RestoreReport is the result of a restore.
type RestoreReport struct {
	Restored
	// Foreign is true if the backup was taken in an unrelated cluster, even one
	// with the same name. The restore then writes every key that is absent here,
	// instead of treating it as deleted.
	Foreign bool `json:"other_cluster"`
	// Replaced lists the written or deleted keys that had a value.
	Replaced KeyList `json:"replaced"`
	// Superseded lists those of the kept keys that differ from the backup, because the cluster has a later
	// write or deletion.
	Superseded KeyList `json:"superseded"`
	// Expired lists the keys that were restored as deletions, because their values have expired.
	Expired KeyList `json:"expired"`
	// MaybeDeleted lists the absent keys that were skipped because they may have been deleted.
	MaybeDeleted KeyList `json:"maybe_deleted"`
	// Lost lists the keys for which a write from another node was in flight and lost to the restore.
	Lost KeyList `json:"lost"`
}

// Restored counts the entries of a backup by outcome.
type Restored struct {
	Written     uint64 `json:"written"`
	Deleted     uint64 `json:"deleted"`
	Kept        uint64 `json:"kept"`         // the cluster has the same or a later write or deletion
	NoNamespace uint64 `json:"no_namespace"` // the key's namespace has been deleted
	Namespaces  uint64 `json:"namespaces"`   // namespaces that were missing and were created
	Merged      uint64 `json:"merged"`       // namespaces merged into another with the same title
}

// A KeyList counts keys and keeps the first MaxListed of them.
type KeyList struct {
	Count uint64   `json:"count"`
	First []KeyRef `json:"first,omitempty"`
}

// A KeyRef is a key together with the id of its namespace.
type KeyRef struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

// MaxListed bounds the length of KeyList.First.
const MaxListed = 100

// Add counts key, and lists it if there is room.
func (l *KeyList) Add(key store.Key) {
	if l.Count++; len(l.First) < MaxListed {
		l.First = append(l.First, KeyRef(key))
	}
}

// String returns the quoted names of the listed keys, and the number of the others.
func (l KeyList) String() string {
	var names []string
	for _, key := range l.First {
		names = append(names, strconv.Quote(key.Name))
	}
	if more := l.Count - uint64(len(names)); more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(names, ", ")
}
