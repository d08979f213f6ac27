package client

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"hearsay/node/io/bounded"
	"hearsay/store"
)

// The paths of an admin port. Each is documented at the method of Admin that uses it.
const (
	StatusPath    = "/admin/v1/status"
	ConflictsPath = "/admin/v1/conflicts"
	WhyPath       = "/admin/v1/why"
	InitPath      = "/admin/v1/init"
	RecoverPath   = "/admin/v1/recover"
	ForgetPath    = "/admin/v1/forget"
	DrainPath     = "/admin/v1/drain"
	BackupPath    = "/admin/v1/backup"
	RestorePath   = "/admin/v1/restore"
)

// An Admin inspects and operates one node. Only URL is required. It is safe for concurrent use.
type Admin struct {
	// URL is the node's admin port, such as "http://127.0.0.1:8703", without a trailing slash.
	URL string
	// Token is the secret of a token, for a node that requires one. It is sent only to URL, because
	// redirects are never followed.
	Token string
	// Transport sends the requests. The default is http.DefaultTransport.
	Transport http.RoundTripper
	// Timeout bounds each request, not counting the time that the node is expected to wait. When it
	// runs out, the request fails with a NoResponseError. It does not apply to Backup and Restore,
	// which take as long as their data needs. The default is 10s.
	Timeout time.Duration
}

// defaultAdminTimeout is the default of Admin.Timeout.
const defaultAdminTimeout = 10 * time.Second

// NewAdmin returns an Admin with default settings for the admin port at url.
func NewAdmin(url string) *Admin { return &Admin{URL: strings.TrimSuffix(url, "/")} }

// Ready returns the id of the node's cluster if the node serves reads and accepts writes. Otherwise
// it returns ErrUnavailable with the reason.
func (a *Admin) Ready(ctx context.Context) (clusterID string, err error) {
	s, err := a.Status(ctx)
	if err == nil && s.NotReady != "" {
		return "", &Error{URL: a.URL, Endpoint: AdminPort, Status: http.StatusServiceUnavailable, Message: s.NotReady}
	}
	return s.ClusterID, err
}

// Status returns the node's state and its view of the cluster.
func (a *Admin) Status(ctx context.Context) (s Status, err error) {
	err = a.call(ctx, a.request(http.MethodGet, StatusPath, nil, nil), 0, &s, func() bool { return s.ID != "" })
	return s, err
}

// Flush is like Status, but also makes the node fetch the writes that wait for a batch in other
// regions.
func (a *Admin) Flush(ctx context.Context) (s Status, err error) {
	r := a.request(http.MethodGet, StatusPath, url.Values{"flush": {""}}, nil)
	err = a.call(ctx, r, 0, &s, func() bool { return s.ID != "" })
	return s, err
}

// Conflicts returns the most recent conflicts that the node has detected since it started.
func (a *Admin) Conflicts(ctx context.Context) (c Conflicts, err error) {
	err = a.call(ctx, a.request(http.MethodGet, ConflictsPath, nil, nil), 0, &c, func() bool { return c.Node != "" })
	return c, err
}

// Why returns the node's entry for a key and how it arrived there. The namespace is an id or a
// title.
func (a *Admin) Why(ctx context.Context, namespace, key string) (p Provenance, err error) {
	r := a.request(http.MethodGet, WhyPath, url.Values{"namespace": {namespace}, "key": {key}}, nil)
	err = a.call(ctx, r, 0, &p, func() bool { return p.Node != "" })
	return p, err
}

// An InitResponse confirms that a cluster exists.
type InitResponse struct {
	// Created is true if this request created the cluster, and false if it existed before.
	Created   bool   `json:"created"`
	Cluster   string `json:"cluster"`    // the cluster's name
	ClusterID string `json:"cluster_id"` // as in Status
	// Refused describes another cluster with the same name, which contacted the node before it
	// created this one. It is empty if there was none.
	Refused string `json:"refused,omitempty"`
}

// initWait is the extra time that Init allows the node for its two waits, which take up to 5s each:
// for its --join addresses to respond, and for the other nodes to agree that it may create the
// cluster, or for a member to connect.
const initWait = 20 * time.Second

// Init creates a cluster with the node as its first member, unless this node, or a node at its
// --join addresses, already knows a cluster. It then fails unless the node reaches a member of that
// cluster. It is safe to repeat.
func (a *Admin) Init(ctx context.Context) (result InitResponse, err error) {
	r := a.request(http.MethodPost, InitPath, nil, nil)
	err = a.call(ctx, r, initWait, &result, func() bool { return result.ClusterID != "" })
	return result, err
}

// A RecoverRequest asks for a new cluster in place of one that has permanently lost its majority.
type RecoverRequest struct {
	// Lost has the names or ids of the members that are permanently lost.
	Lost []string `json:"lost"`
	// Replace is the ClusterID of the cluster to replace, so that a repeated request cannot start a
	// second recovery. If it is empty, the request is only checked.
	Replace string `json:"replace,omitempty"`
}

// A RecoverResponse describes the plan or the progress of a recovery.
type RecoverResponse struct {
	Cluster string `json:"cluster"` // the cluster's name
	// Replaces is the ClusterID of the old cluster. ClusterID is that of the new cluster, and is
	// empty until the survivors have decided on it.
	Replaces  string `json:"replaces"`
	ClusterID string `json:"cluster_id"`
	// Complete is true once this node has every write that a survivor had.
	Complete bool `json:"complete"`
	// DataAge, in a plan, is the age in seconds up to which this node has every write of the lost
	// members. Their later writes may be gone. It is nil if unknown.
	DataAge   *float64         `json:"data_age_seconds,omitempty"`
	Survivors []RecoveryMember `json:"survivors"`
	Lost      []RecoveryMember `json:"lost"`
}

// A RecoveryMember is a member of the old cluster.
type RecoveryMember struct {
	ID     store.NodeID `json:"id"`
	Name   string       `json:"name"`
	Region string       `json:"region"`
}

// Recover checks or starts a recovery. Repeat it until the response is Complete.
func (a *Admin) Recover(ctx context.Context, in RecoverRequest) (result RecoverResponse, err error) {
	r := a.request(http.MethodPost, RecoverPath, nil, in)
	err = a.call(ctx, r, 0, &result, func() bool { return result.Replaces != "" })
	return result, err
}

// A ForgetRequest names members to remove from the cluster.
type ForgetRequest struct {
	// Nodes has their names or ids.
	Nodes []string `json:"nodes"`
	// Force also removes members that are running.
	Force bool `json:"force"`
	// SwitchedOff confirms that the members are permanently off, and not merely partitioned. It is
	// required if the request removes a majority of a region's nodes while leaving some.
	SwitchedOff bool `json:"switched_off"`
}

// A ForgetResponse identifies the members that are being removed.
type ForgetResponse struct {
	IDs []store.NodeID `json:"ids"`
	// Epoch is an epoch in which they are still members.
	Epoch uint64 `json:"epoch"`
}

// Forget starts to remove members. The removal is complete when Status shows a later epoch without
// them. Member.Forgetting says whether it is still pending, and Member.ForgetRefusedBy whether it
// was refused.
func (a *Admin) Forget(ctx context.Context, in ForgetRequest) (result ForgetResponse, err error) {
	r := a.request(http.MethodPost, ForgetPath, nil, in)
	err = a.call(ctx, r, 0, &result, func() bool { return len(result.IDs) > 0 })
	return result, err
}

// A DrainResponse is the result of starting or cancelling a drain.
type DrainResponse struct {
	// Left confirms that other nodes have all of the node's writes, and that it is no longer a
	// member as of Epoch.
	Left  bool   `json:"left,omitempty"`
	Epoch uint64 `json:"epoch,omitempty"`
	// Cancelled confirms that the node remains a member.
	Cancelled bool `json:"cancelled,omitempty"`
}

// Drain makes the node hand over its writes and leave the cluster. It fails unless the node
// confirms within wait that it has left, but the node keeps trying. If wait is 0, Drain only starts
// the drain. A node that does not reach all members refuses to begin, and stays in service.
func (a *Admin) Drain(ctx context.Context, wait time.Duration) (result DrainResponse, err error) {
	r := a.request(http.MethodPost, DrainPath, waitQuery(wait), nil)
	err = a.call(ctx, r, wait, &result, func() bool { return result.Left || wait == 0 })
	return result, err
}

// CancelDrain makes a draining node stay. It fails unless that is certain within wait.
func (a *Admin) CancelDrain(ctx context.Context, wait time.Duration) error {
	var result DrainResponse
	r := a.request(http.MethodDelete, DrainPath, waitQuery(wait), nil)
	return a.call(ctx, r, wait, &result, func() bool { return result.Cancelled })
}

func waitQuery(wait time.Duration) url.Values {
	if wait == 0 {
		return url.Values{}
	}
	return url.Values{"wait": {wait.String()}}
}

func (a *Admin) request(method, path string, query url.Values, body any) *request {
	return &request{base: a.URL, endpoint: AdminPort, method: method, path: path, query: query, json: body}
}

// call sends r and decodes the response into out. wait is how long the node may take to respond, in
// addition to the timeout. Any JSON object decodes without an error, even one from the wrong
// server, so the function confirmed must check that out has the fields of a real result.
func (a *Admin) call(ctx context.Context, r *request, wait time.Duration, out any, confirmed func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(a.Timeout, defaultAdminTimeout)+wait)
	defer cancel()
	resp, err := a.open(ctx, r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err := r.readJSON(resp)
	if err != nil {
		return err
	}
	if unmarshal(body, out) != nil || !confirmed() {
		return r.failure(resp, 0, "")
	}
	return nil
}

// open returns the response to r if its status is 200. The caller closes the body.
func (a *Admin) open(ctx context.Context, r *request) (*http.Response, error) {
	resp, err := r.send(ctx, a.Transport, a.Token)
	if err != nil || resp.StatusCode == http.StatusOK {
		return resp, err
	}
	defer resp.Body.Close()
	var reason struct {
		Error    string
		envelope // for errors about tokens and host names
	}
	body, err := r.readJSON(resp)
	if errors.Is(err, bounded.ErrTooLarge) {
		return nil, err
	}
	_ = unmarshal(body, &reason) // without a reason, the error matches ErrWrongEndpoint
	if len(reason.Errors) > 0 {
		return nil, reason.failure(r, resp)
	}
	return nil, r.failure(resp, 0, reason.Error)
}
