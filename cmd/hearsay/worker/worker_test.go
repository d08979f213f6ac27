package worker

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/cmd/hearsay/worker/project"
)

// The tests with a real workerd and a cluster are in cmd/hearsay.

func TestLogHasRegionsAndBoundedLines(t *testing.T) {
	var got []string
	copyLog(strings.NewReader("\x1eeu\n"+strings.Repeat("x", maxLine+1)+"\n\x1e\nservice us: own\nstack: 1\nservice eu: own\n"), nil, func(region, line string) {
		got = append(got, fmt.Sprint(region, len(line)))
	})
	if want := []string{fmt.Sprint("eu", maxLine), "eu1", "3"}; !slices.Equal(got, want) {
		t.Errorf("regions and lengths are %q, want %q", got, want)
	}
}

func TestRefusedWriteIsTracedToItsTest(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(429) }))
	defer node.Close()
	var got Anomaly
	w := &Worker{opt: Options{Log: t.Output(), Anomaly: func(a Anomaly) { got = a }}, inFlight: make(map[*request]bool)}
	w.current.Store(&process{project: &project.Project{KV: []project.KV{{Binding: "COUNTS", ID: "abc"}}}})
	w.track(&request{"eu", "finished"})()
	w.track(&request{"us", "elsewhere"})
	w.track(&request{"eu", "counts"})

	put, answer := httptest.NewRequest("PUT", "/a%2Fb", nil), httptest.NewRecorder()
	put.Header.Set("X-KV-Namespace", "abc")
	w.nodeProxy(Region{"eu", node.Listener.Addr().String()}).ServeHTTP(answer, put)
	if answer.Code != 429 || !strings.Contains(got.Text, `COUNTS.put("a/b")`) || !slices.Equal(got.Tests, []string{"counts"}) {
		t.Errorf("status %d and anomaly %+v", answer.Code, got)
	}
}

func TestWorkerdOfPnpmIsFound(t *testing.T) {
	for version, usable := range map[string]bool{oldestVersion: true, "1.20240101.0": false, "2": false} {
		dir := t.TempDir()
		hidden := filepath.Join(dir, "node_modules/.pnpm/wrangler@4/node_modules")
		if err := errors.Join(
			os.MkdirAll(filepath.Join(hidden, "wrangler"), 0o755),
			os.Symlink(filepath.Join(hidden, "wrangler"), filepath.Join(dir, "node_modules/wrangler")),
			os.MkdirAll(filepath.Join(hidden, binaryPackage), 0o755),
			os.WriteFile(filepath.Join(hidden, binaryPackage, "package.json"), []byte(`{"version": "`+version+`"}`), 0o644),
		); err != nil {
			t.Fatal(err)
		}
		if b, ok := resolveWorkerd(dir); ok != usable || b.version != version {
			t.Errorf("version %s: found %v, usable %v", version, b, ok)
		}
	}
}
