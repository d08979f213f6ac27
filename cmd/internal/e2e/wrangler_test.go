package e2e

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// A wrangler runs 'wrangler kv' in a project.
type wrangler struct{ *project }

func (w *wrangler) try(t *testing.T, args ...string) (string, error) {
	return w.project.try(t, append([]string{"wrangler", "kv"}, args...)...)
}

func (w *wrangler) run(t *testing.T, args ...string) string {
	t.Helper()
	return w.project.run(t, append([]string{"wrangler", "kv"}, args...)...)
}

type wranglerNamespace struct{ ID, Title string }

func (w *wrangler) namespaces(t *testing.T) (all []wranglerNamespace) {
	t.Helper()
	out := w.run(t, "namespace", "list")
	if err := json.Unmarshal([]byte(out), &all); err != nil {
		t.Fatalf("wrangler kv namespace list printed %q: %v", out, err)
	}
	return all
}

func (w *wrangler) id(t *testing.T, title string) string {
	t.Helper()
	for _, ns := range w.namespaces(t) {
		if ns.Title == title {
			return ns.ID
		}
	}
	return ""
}

func testWrangler(t *testing.T, p *project) {
	w := &wrangler{p}
	w.run(t, "namespace", "create", "pantry")
	id := w.id(t, "pantry")
	if id == "" {
		t.Fatalf("after namespace create pantry, namespace list shows %v", w.namespaces(t))
	}
	if _, err := w.try(t, "namespace", "create", "pantry"); err == nil || !strings.Contains(err.Error(), "already exists") {
		t.Errorf("a second namespace create pantry: %v, want a refusal that says it already exists", err)
	}

	testWranglerAccount(t, w, id)

	remote := func(args ...string) []string { return append(args, "--remote", "--namespace-id", id) }
	testWranglerKey(t, w, remote)
	testWranglerBulk(t, w, remote)

	w.run(t, "namespace", "rename", "pantry", "--new-name", "larder")
	if got := w.id(t, "larder"); got != id {
		t.Errorf("after namespace rename, larder has the id %q, want %q", got, id)
	}
	w.run(t, "namespace", "delete", "--namespace-id", id, "-y")
	if got := w.id(t, "larder"); got != "" {
		t.Errorf("after namespace delete, namespace list still shows larder with the id %s", got)
	}
}

// testWranglerAccount makes wrangler find the account by itself.
func testWranglerAccount(t *testing.T, w *wrangler, pantry string) {
	env := slices.DeleteFunc(slices.Clone(w.env), func(v string) bool { return strings.HasPrefix(v, "CLOUDFLARE_ACCOUNT_ID=") })
	noAccount := &wrangler{&project{dir: t.TempDir(), env: env}}
	if got := noAccount.id(t, "pantry"); got != pantry {
		t.Errorf("without an account id, namespace list shows pantry with the id %q, want %q", got, pantry)
	}
	out, err := noAccount.project.try(t, "wrangler", "whoami", "--account", "local")
	if err != nil || !strings.Contains(out, "local@localhost") {
		t.Errorf("whoami = %q, %v, want local@localhost", out, err)
	}
}

func testWranglerKey(t *testing.T, w *wrangler, remote func(args ...string) []string) {
	everyByte := make([]byte, 256)
	for i := range everyByte {
		everyByte[i] = byte(i)
	}
	const odd, binary, meta = "key/äpfel & co", "key/bytes", "key/meta"
	w.run(t, remote("key", "put", odd, "grün")...)
	w.run(t, remote("key", "put", binary, "--path", w.file(t, "bytes.bin", string(everyByte)))...)
	before := time.Now().Unix()
	w.run(t, remote("key", "put", meta, "with metadata", "--metadata", `{"ripe":true,"from":"Évora"}`, "--ttl", "3600")...)
	after := time.Now().Unix()
	for key, want := range map[string]string{odd: "grün", binary: string(everyByte), meta: "with metadata"} {
		if got := w.run(t, remote("key", "get", key)...); got != want {
			t.Errorf("key get %q = %q, want %q", key, got, want)
		}
	}
	if _, err := w.try(t, remote("key", "put", "key/brief", "v", "--ttl", "59")...); err == nil || !strings.Contains(err.Error(), "59") {
		t.Errorf("key put --ttl 59: %v, want a refusal that names 59", err)
	}

	listed := w.keys(t, remote("key", "list", "--prefix", "key/")...)
	if got, want := namesOf(listed), []string{binary, meta, odd}; !slices.Equal(got, want) {
		t.Fatalf("key list --prefix key/ shows %q, want %q", got, want)
	}
	if got, want := listed[1].Metadata, (map[string]any{"ripe": true, "from": "Évora"}); !reflect.DeepEqual(got, want) {
		t.Errorf("key list shows metadata %v, want %v", got, want)
	}
	if written := listed[1].Expiration - 3600; written < before || written > after {
		t.Errorf("key list shows that %s expires an hour after %d, want %d to %d", meta, written, before, after)
	}

	w.run(t, remote("key", "delete", binary)...)
	if _, err := w.try(t, remote("key", "get", binary)...); err == nil || !strings.Contains(err.Error(), "404") {
		t.Errorf("key get of a deleted key: %v, want a failure that says 404", err)
	}
}

func testWranglerBulk(t *testing.T, w *wrangler, remote func(args ...string) []string) {
	const pairs = 1200 // more than wrangler sends in one request
	type pair struct {
		Key      string         `json:"key"`
		Value    string         `json:"value"`
		Base64   bool           `json:"base64,omitempty"`
		Metadata map[string]any `json:"metadata,omitempty"`
	}
	var put []pair
	var names []string
	for i := range pairs {
		name := fmt.Sprintf("bulk/%04d", i)
		names = append(names, name)
		put = append(put, pair{Key: name, Value: fmt.Sprint(i)})
	}
	put[0] = pair{Key: names[0], Value: "aMOpYXJzYXk=", Base64: true, Metadata: map[string]any{"n": 1}}
	w.run(t, remote("bulk", "put", w.file(t, "put.json", toJSON(t, put)))...)
	listed := w.keys(t, remote("key", "list", "--prefix", "bulk/")...)
	if got := namesOf(listed); !slices.Equal(got, names) {
		t.Fatalf("after bulk put of %d keys, key list shows %d: %.100q", len(names), len(got), got)
	}
	if got, want := listed[0].Metadata, (map[string]any{"n": 1.0}); !reflect.DeepEqual(got, want) {
		t.Errorf("after bulk put, key list shows metadata %v, want %v", got, want)
	}

	get := []string{names[0], names[1], "bulk/none"}
	out := w.run(t, remote("bulk", "get", w.file(t, "get.json", toJSON(t, get)))...)
	out, _, _ = strings.Cut(out, "\nSuccess!") // wrangler 4.86 prints it after the JSON
	var values map[string]any
	if err := json.Unmarshal([]byte(out), &values); err != nil {
		t.Fatalf("bulk get printed %q: %v", out, err)
	}
	if want := map[string]any{names[0]: "héarsay", names[1]: "1", "bulk/none": nil}; !reflect.DeepEqual(values, want) {
		t.Errorf("bulk get = %v, want %v", values, want)
	}

	w.run(t, remote("bulk", "delete", w.file(t, "delete.json", toJSON(t, names)), "--force")...)
	if got := w.keys(t, remote("key", "list", "--prefix", "bulk/")...); len(got) != 0 {
		t.Errorf("after bulk delete, key list shows %d keys, want none", len(got))
	}
}

type wranglerKey struct {
	Name       string
	Metadata   any
	Expiration int64
}

// keys runs a command that lists keys, and checks that hearsay prints the same for the same
// arguments.
func (w *wrangler) keys(t *testing.T, args ...string) (keys []wranglerKey) {
	t.Helper()
	out := w.run(t, args...)
	if ours := w.project.run(t, append([]string{"hearsay", "kv"}, args...)...); ours != out {
		t.Errorf("kv %s: hearsay printed %.500q, wrangler %.500q", strings.Join(args, " "), ours, out)
	}
	if err := json.Unmarshal([]byte(out), &keys); err != nil {
		t.Fatalf("wrangler kv %s printed %q: %v", strings.Join(args, " "), out, err)
	}
	return keys
}

func namesOf(keys []wranglerKey) []string {
	names := make([]string, 0, len(keys))
	for _, k := range keys {
		names = append(names, k.Name)
	}
	return names
}

func toJSON(t testing.TB, v any) string {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
