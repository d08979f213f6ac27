package worker

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"hearsay/node/profile"
)

// nodeWait is the longest wait that a node accepts.
const nodeWait = time.Minute

// settle makes all regions show all earlier writes. It turns the cluster's profile to fast and
// back, because a node then forgets all cached and hidden versions.
func (w *Worker) settle(ctx context.Context) error {
	w.settling.Lock()
	defer w.settling.Unlock()
	first := w.opt.Regions[0]
	before, err := w.askProfile(ctx, first, http.MethodGet, 0)
	if err != nil {
		return err
	}
	writable := time.After(before.WriteInterval())
	for _, r := range w.opt.Regions { // each of these writes arrives after the earlier ones of its node
		if err == nil {
			_, err = w.askProfile(ctx, r, http.MethodPut, profile.Fast)
		}
	}
	after, restoreErr := w.askProfile(ctx, first, http.MethodDelete, 0)
	if after != before {
		_, restoreErr = w.askProfile(ctx, first, http.MethodPut, before)
	}
	<-writable
	return cmp.Or(err, restoreErr)
}

// askProfile reads, sets or unsets the cluster's profile, and returns it. A read waits until the
// node has heard from all regions, and a write until it has reached them.
func (w *Worker) askProfile(ctx context.Context, at Region, method string, set profile.Profile) (profile.Profile, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*nodeWait)
	defer cancel()
	body := ""
	if method == http.MethodPut {
		body = fmt.Sprintf(`{"profile":%q}`, set)
	}
	r, err := http.NewRequestWithContext(ctx, method, "http://"+at.Node+"/client/v4/accounts/local/storage/kv/profile", strings.NewReader(body))
	if err != nil {
		return 0, err
	}
	r.Header = http.Header{"Hearsay-Write": {"all"}, "Hearsay-Max-Staleness": {"10"}, "Hearsay-Wait": {fmt.Sprint(nodeWait.Seconds())}}
	resp, err := w.toNodes.RoundTrip(r)
	if err != nil {
		return 0, fmt.Errorf("the node of %s: %w", at.Name, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK || method != http.MethodGet && resp.Header.Get("Hearsay-Consistency") != "all" {
		return 0, fmt.Errorf("the node of %s does not reach all regions; see 'hearsay cluster status'", at.Name)
	}
	var answer struct{ Result struct{ Profile string } }
	if err := json.NewDecoder(resp.Body).Decode(&answer); err != nil {
		return 0, fmt.Errorf("the node of %s: %w", at.Name, err)
	}
	return profile.Parse(answer.Result.Profile)
}
