package admin

import (
	"encoding/json"
	"fmt"
	"net/http"

	"hearsay/node/client"
)

func (h handlers) init(w http.ResponseWriter, r *http.Request) {
	result, err := h.node.Init(r.Context())
	writeResult(w, result, err, http.StatusServiceUnavailable)
}

func (h handlers) recover(w http.ResponseWriter, r *http.Request) {
	var in client.RecoverRequest
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxCommandBody)).Decode(&in); err != nil {
		writeError(w, http.StatusBadRequest, fmt.Sprintf(`body must be {"lost": ["…"]}: %v`, err))
		return
	}
	result, err := h.node.Recover(in)
	writeResult(w, result, err, http.StatusConflict)
}
