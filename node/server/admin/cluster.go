package admin

import (
	"encoding/json"
	"fmt"
	"net/http"

	"hearsay/store"
)

// The paths of the requests that create a cluster. Both take POST.
const (
	InitPath    = "/admin/v1/init"
	RecoverPath = "/admin/v1/recover"
)

// An InitResponse confirms that a cluster exists.
type InitResponse struct {
	// Created is true if this request created the cluster, and false if it existed before.
	Created   bool   `json:"created"`
	Cluster   string `json:"cluster"`    // the name
	ClusterID string `json:"cluster_id"` // as in Status
}

// A RecoverRequest is the body of a POST to RecoverPath.
type RecoverRequest struct {
	Lost []string `json:"lost"` // names or ids of the members that are permanently lost
	// Replace is the ClusterID of the cluster to replace, so that a repeated request cannot start a
	// second recovery. If it is empty, the request is only checked.
	Replace string `json:"replace,omitempty"`
}

// A RecoverResponse describes the recovery that a RecoverRequest asks for.
type RecoverResponse struct {
	Cluster string `json:"cluster"` // the name
	// Replaces is the ClusterID of the old cluster. ClusterID is that of the new cluster, and is
	// empty until the survivors have decided on it.
	Replaces  string `json:"replaces"`
	ClusterID string `json:"cluster_id"`
	// Complete is true once this node has every write that a survivor had.
	Complete  bool             `json:"complete"`
	Survivors []RecoveryMember `json:"survivors"`
	Lost      []RecoveryMember `json:"lost"`
}

// A RecoveryMember is a member of the old cluster.
type RecoveryMember struct {
	ID     store.NodeID `json:"id"`
	Name   string       `json:"name"`
	Region string       `json:"region"`
}

func (h handlers) init(w http.ResponseWriter, r *http.Request) {
	result, err := h.node.Init(r.Context())
	writeResult(w, result, err, http.StatusServiceUnavailable)
}

func (h handlers) recover(w http.ResponseWriter, r *http.Request) {
	var in RecoverRequest
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxForget)).Decode(&in); err != nil {
		writeError(w, http.StatusBadRequest, fmt.Sprintf(`body must be {"lost": ["…"]}: %v`, err))
		return
	}
	result, err := h.node.Recover(in)
	writeResult(w, result, err, http.StatusConflict)
}
