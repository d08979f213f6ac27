package api

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"hearsay/node/kv"
)

// An error with its own reason phrase bypasses WriteHeader.
func TestMeasureSeesErrors(t *testing.T) {
	for _, reason := range []string{"Service Unavailable", "The disk is full."} {
		seen := make(chan RequestLabels, 1)
		fail := func(w http.ResponseWriter, _ *http.Request) { WriteError(w, &kv.Error{Status: 503, Reason: reason}) }
		port := httptest.NewServer(Measure(http.HandlerFunc(fail), func(_ *http.Request, a RequestLabels, _ time.Duration) { seen <- a }))
		defer port.Close()
		resp, err := port.Client().Head(port.URL + "/client/v4/")
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if got, want := <-seen, (RequestLabels{API: "rest", Method: "other", Status: 503}); got != want || resp.Status != "503 "+reason {
			t.Errorf("%q is measured as %v, want %q as %v", resp.Status, got, reason, want)
		}
	}
}
