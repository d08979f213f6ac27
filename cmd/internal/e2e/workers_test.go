package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
)

// A worker is the URL of worker.mjs in one region.
type worker string

// startWorkers runs config.capnp on workerd. The namespaces of its Workers are at two nodes, given
// by the URLs of their client ports.
func startWorkers(t *testing.T, modules, virginiaAPI, tokyoAPI string) (virginia, tokyo worker) {
	t.Helper()
	urls := startWorkerd(t, modules, "config.capnp",
		"virginia-kv="+strings.TrimPrefix(virginiaAPI, "http://"), "tokyo-kv="+strings.TrimPrefix(tokyoAPI, "http://"))
	return urls["virginia"], urls["tokyo"]
}

// startWorkerd runs a configuration that has one socket for each external service, and returns the
// URLs of the sockets by name. Each element of externals has the form SERVICE=ADDRESS.
func startWorkerd(t *testing.T, modules, config string, externals ...string) map[string]worker {
	t.Helper()
	bins, err := filepath.Glob(filepath.Join(modules, "@cloudflare", "workerd-*", "bin", "workerd"))
	if err != nil || len(bins) != 1 {
		t.Fatalf("npm installed %d workerd for this machine, want 1: %v", len(bins), err)
	}
	cmd := exec.Command(bins[0], "serve", config, "--control-fd=3")
	for _, e := range externals {
		cmd.Args = append(cmd.Args, "--external-addr", e)
	}
	lines, control := newPipe(t)
	cmd.ExtraFiles = []*os.File{control} // it becomes file descriptor 3
	start(t, cmd, control)

	urls := make(map[string]worker)
	for range externals {
		var event struct {
			Socket string
			Port   int
		}
		if line := nextLine(t, cmd, lines); json.Unmarshal(line, &event) != nil {
			t.Fatalf("workerd printed %q, want its port", line)
		}
		urls[event.Socket] = worker(fmt.Sprintf("http://127.0.0.1:%d", event.Port))
	}
	return urls
}

// call makes the Worker call a method of its namespace. It returns the result or the text of the
// thrown error.
func (w worker) call(t *testing.T, method string, args ...any) (result any, thrown string) {
	t.Helper()
	var answer struct {
		Result any
		Error  string
	}
	w.post(t, object{"method": method, "args": args}, &answer)
	return answer.Result, answer.Error
}

func (w worker) post(t *testing.T, request object, answer any) {
	t.Helper()
	resp, err := unpooled.Post(string(w), "application/json", strings.NewReader(toJSON(t, request)))
	if err != nil {
		t.Fatalf("%v: %v", request, err)
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(resp.Body).Decode(answer); err != nil {
		t.Fatalf("%v: the Worker answered %s: %v", request, resp.Status, err)
	}
}

// unpooled cannot race with a server that closes an idle connection.
var unpooled = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

func (w worker) want(t *testing.T, want any, method string, args ...any) {
	t.Helper()
	if got, thrown := w.call(t, method, args...); thrown != "" || !reflect.DeepEqual(got, want) {
		t.Errorf("%s(%v) = %v, %s; want %v", method, args, got, thrown, want)
	}
}

func (w worker) wantError(t *testing.T, want, method string, args ...any) {
	t.Helper()
	if got, thrown := w.call(t, method, args...); thrown != want {
		t.Errorf("%s(%.60s) = %v, thrown %q; want %q", method, fmt.Sprintf("%v", args), got, thrown, want)
	}
}

// await calls get(key) until it returns want, and returns how long that took.
func (w worker) await(t *testing.T, want any, key string) time.Duration {
	t.Helper()
	const timeout = 10 * time.Second
	began := time.Now()
	again := time.NewTicker(2 * time.Millisecond)
	defer again.Stop()
	for {
		got, thrown := w.call(t, "get", key)
		took := time.Since(began)
		switch {
		case thrown == "" && reflect.DeepEqual(got, want):
			return took
		case thrown != "" || took > timeout:
			t.Fatalf("get(%s) = %v, %s after %v; want %v", key, got, thrown, took, want)
		}
		<-again.C
	}
}

type object = map[string]any

func testWorkers(t *testing.T, virginia, tokyo worker) {
	var everyByte []any // as float64, because that is how JSON decodes numbers
	for i := range 256 {
		everyByte = append(everyByte, float64(i))
	}
	invalidUTF8 := []int{'a', 0xe2, 0x82, 'b', 0xf0, 0x9f, 'c', 0xed, 0xa0, 0x80, 0xf0, 0x9f, 0xa4}
	virginia.want(t, nil, "put", "text", "grüße")
	virginia.want(t, nil, "put", "bytes", object{"bytes": everyByte})
	virginia.want(t, nil, "put", "broken", object{"bytes": invalidUTF8})
	virginia.want(t, nil, "put", "stream", object{"stream": []string{"one ", "two ", "three"}})
	virginia.want(t, nil, "put", "json", `{"a":[1,2]}`)
	virginia.want(t, nil, "put", "empty", "")
	virginia.want(t, nil, "put", "a/b c?d&é", "odd key")
	virginia.want(t, nil, "put", "meta", "v", object{"metadata": object{"e": "é", "n": 1}, "expirationTtl": 3600})
	virginia.want(t, nil, "put", "last", "1")
	t.Logf("a write in Virginia was readable in Tokyo %v after its acknowledgement", tokyo.await(t, "1", "last"))

	// The Workers of one cluster read the same data everywhere.
	for region, w := range map[string]worker{"virginia": virginia, "tokyo": tokyo} {
		t.Run(region, func(t *testing.T) {
			w.want(t, "grüße", "get", "text")
			w.want(t, object{"bytes": everyByte}, "get", "bytes", "arrayBuffer")
			w.want(t, object{"bytes": everyByte}, "get", "bytes", object{"type": "stream", "cacheTtl": 60})
			w.want(t, "a\uFFFDb\uFFFDc\uFFFD\uFFFD\uFFFD\uFFFD", "get", "broken")
			w.want(t, object{"broken": "a\uFFFDb\uFFFDc\uFFFD\uFFFD\uFFFD\uFFFD"}, "get", []string{"broken"})
			w.want(t, "one two three", "get", "stream")
			w.want(t, object{"a": []any{1.0, 2.0}}, "get", "json", "json")
			w.want(t, "", "get", "empty")
			w.want(t, "odd key", "get", "a/b c?d&é")
			w.want(t, nil, "get", "absent")
			w.checkMetadata(t)
			w.checkBulkReads(t)
			w.checkPagedList(t)
			w.checkListedMetadata(t)
		})
	}

	virginia.want(t, nil, "delete", "last")
	virginia.want(t, nil, "delete", "absent")
	virginia.want(t, nil, "get", "last")
	t.Logf("a delete in Virginia showed in Tokyo %v after its acknowledgement", tokyo.await(t, nil, "last"))

	testWorkerErrors(t, virginia)
}

// checkMetadata checks a get with metadata, except for its cache status, which depends on the
// profile.
func (w worker) checkMetadata(t *testing.T) {
	t.Helper()
	for key, want := range map[string]object{
		"meta":   {"value": "v", "metadata": object{"e": "é", "n": 1.0}},
		"text":   {"value": "grüße", "metadata": nil},
		"absent": {"value": nil, "metadata": nil},
	} {
		got, thrown := w.call(t, "getWithMetadata", key)
		answer, ok := got.(object)
		delete(answer, "cacheStatus")
		if !ok || !reflect.DeepEqual(answer, want) {
			t.Errorf("getWithMetadata(%s) = %v, %s; want %v", key, got, thrown, want)
		}
	}
}

func (w worker) checkBulkReads(t *testing.T) {
	t.Helper()
	w.want(t, object{"text": "grüße", "absent": nil, "empty": ""}, "get", []string{"text", "absent", "empty"})
	w.want(t, object{"json": object{"a": []any{1.0, 2.0}}}, "get", []string{"json"}, "json")
	w.want(t, object{
		"meta":   object{"value": "v", "metadata": object{"e": "é", "n": 1.0}},
		"empty":  object{"value": "", "metadata": nil},
		"absent": nil,
	}, "getWithMetadata", []string{"meta", "empty", "absent"})
}

func (w worker) checkPagedList(t *testing.T) {
	t.Helper()
	const limit = 3
	want := []string{"a/b c?d&é", "broken", "bytes", "empty", "json", "last", "meta", "stream", "text"}
	var names []string
	options := object{"limit": limit}
	for {
		got, thrown := w.call(t, "list", options)
		page, ok := got.(object)
		if !ok {
			t.Fatalf("list(%v) = %v, %s", options, got, thrown)
		}
		keys, _ := page["keys"].([]any)
		if len(keys) > limit {
			t.Fatalf("list(%v) gave %d keys", options, len(keys))
		}
		if len(names) > len(want) {
			t.Fatalf("list(%v) does not end after %q", options, names)
		}
		for _, k := range keys {
			names = append(names, k.(object)["name"].(string))
		}
		if page["list_complete"] == true {
			break
		}
		options["cursor"] = page["cursor"]
	}
	if !reflect.DeepEqual(names, want) {
		t.Errorf("list in pages gave %q, want %q", names, want)
	}
}

func (w worker) checkListedMetadata(t *testing.T) {
	t.Helper()
	got, thrown := w.call(t, "list", object{"prefix": "met"})
	page, _ := got.(object)
	keys, _ := page["keys"].([]any)
	if len(keys) != 1 || page["list_complete"] != true {
		t.Fatalf("list(prefix met) = %v, %s; want the one key", got, thrown)
	}
	key := keys[0].(object)
	if key["name"] != "meta" || !reflect.DeepEqual(key["metadata"], object{"e": "é", "n": 1.0}) {
		t.Errorf("list(prefix met) shows %v, want meta with its metadata", key)
	}
	expires, _ := key["expiration"].(float64)
	if in := time.Until(time.Unix(int64(expires), 0)); in < 58*time.Minute || in > time.Hour {
		t.Errorf("list(prefix met) shows an expiration in %v, want about an hour", in)
	}
}

// testWorkerErrors checks the error texts that applications match. workerd takes them from the HTTP
// reason phrase.
func testWorkerErrors(t *testing.T, w worker) {
	t.Helper()
	w.wantError(t, "Error: KV PUT failed: 400 Invalid expiration_ttl of 59. Expiration TTL must be at least 60.",
		"put", "k", "v", object{"expirationTtl": 59})
	w.wantError(t, "Error: KV PUT failed: 413 Value length of 26214401 exceeds limit of 26214400.",
		"put", "k", object{"zeros": 25<<20 + 1})
	w.wantError(t, "Error: KV PUT failed: 413 Metadata length of 1025 exceeds limit of 1024.",
		"put", "k", "v", object{"metadata": strings.Repeat("m", 1023)})
	w.wantError(t, "Error: KV GET failed: 400 Invalid cache_ttl of 29. Cache TTL must be at least 30.",
		"get", "k", object{"cacheTtl": 29})
	w.wantError(t, "Error: KV GET_BULK failed: 400 You can request a maximum of 100 keys",
		"get", make101Keys())
	w.want(t, nil, "get", "k")
}

func make101Keys() []string {
	keys := make([]string, 101)
	for i := range keys {
		keys[i] = fmt.Sprint("k", i)
	}
	return keys
}

// testRemoteBinding reaches the node as Miniflare reaches a namespace at Cloudflare.
func testRemoteBinding(t *testing.T, p *project) {
	w := p.serve(t, "node", "miniflare.mjs", "worker.mjs", "{}", t.Name())
	testWorkers(t, w, w)
	if got := p.run(t, "hearsay", "kv", "key", "get", "text", "--namespace", t.Name()); got != "grüße" {
		t.Errorf("hearsay has %q, want the value that the Worker wrote", got)
	}
}
