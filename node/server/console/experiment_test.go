package console

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/testsupport/bubble"
)

func putExperiment(t *testing.T, l *latestExperiment, body string, want int) {
	t.Helper()
	w := httptest.NewRecorder()
	l.ServeHTTP(w, httptest.NewRequest(http.MethodPut, client.ExperimentPath, strings.NewReader(body)))
	if w.Code != want {
		t.Errorf("%.50s gets %d %s, want %d", body, w.Code, w.Body, want)
	}
}

func TestInvalidExperimentChangesNothing(t *testing.T) {
	withSize := func(id string, bytes int) string {
		start := `{"id": "` + id + `", "name": "n", "verdict": "Passed."`
		return start + strings.Repeat(" ", bytes-len(start)-1) + "}"
	}
	var l latestExperiment
	putExperiment(t, &l, withSize("a", client.MaxExperimentBytes), http.StatusOK)
	putExperiment(t, &l, withSize("b", client.MaxExperimentBytes+1), http.StatusRequestEntityTooLarge)
	putExperiment(t, &l, `{"id": "b", "name": "n", "now": "soon"}`, http.StatusBadRequest)
	putExperiment(t, &l, `null`, http.StatusBadRequest)
	if got := l.get().ID; got != "a" {
		t.Errorf("the experiment is %q, want a", got)
	}
}

func TestSilentExperimentHasNoResultAndMakesWay(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		var l latestExperiment
		verdictAfter := func(wait time.Duration, want string) {
			t.Helper()
			<-time.After(wait)
			if got := l.get().Verdict; got != want {
				t.Errorf("the verdict is %q, want %q", got, want)
			}
		}
		const (
			running = `{"id": "a", "name": "n", "now": 7.5}`
			other   = `{"id": "b", "name": "n", "verdict": "Passed."}`
			silent  = "No result: the command fell silent at 7 s. It may have been killed."
		)
		putExperiment(t, &l, running, http.StatusOK)
		verdictAfter(maxSilence, "")
		putExperiment(t, &l, other, http.StatusConflict)
		verdictAfter(time.Nanosecond, silent)

		putExperiment(t, &l, running, http.StatusOK) // it was only paused
		verdictAfter(0, "")
		verdictAfter(time.Minute, silent)
		putExperiment(t, &l, other, http.StatusOK)
		verdictAfter(time.Hour, "Passed.")
	})
}
