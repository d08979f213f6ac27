package main

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/kv"
)

func TestKVCommands(t *testing.T) {
	c := startDev(t, 1, 1)
	t.Setenv("HEARSAY_API", c.Endpoints().Regions[0].Nodes[0].API)

	id := strings.TrimSpace(must(t, "kv", "namespace", "create", "notes"))
	if len(id) != 32 {
		t.Fatalf("namespace create prints %q, want an id of 32 digits", id)
	}
	if r := hearsay(t, "kv", "namespace", "create", "notes"); !r.exited(exitFailed, "already exists") {
		t.Errorf("creating a namespace twice: exit code %d, %q; want %d and the reason", r.code, r.stderr, exitFailed)
	}
	t.Run("key", func(t *testing.T) { testKey(t, id) })
	t.Run("bulk", testBulk)
	t.Run("namespace", func(t *testing.T) { testNamespace(t, id) })
}

func testKey(t *testing.T, id string) {
	file := filepath.Join(t.TempDir(), "value")
	binary := "\x00\xe2\x82\xff\r\n% /"
	writeFile(t, file, binary)
	must(t, "kv", "key", "put", "a/b c%", "--path", file, "-n", "notes", "--metadata", `{"by":"me"}`, "--ttl", "3600")
	must(t, "kv", "key", "put", "plain", "value", "--namespace-id", id)
	if r := hearsayIn(t, "from stdin", "kv", "key", "put", "piped", "--path", "-", "-n", "notes"); r.code != exitOK {
		t.Errorf("put --path -: exit code %d: %s", r.code, r.stderr)
	}

	for key, want := range map[string]string{"a/b c%": binary, "plain": "value", "piped": "from stdin"} {
		if got := must(t, "kv", "key", "get", key, "-n", "notes"); got != want {
			t.Errorf("get %q = %q, want exactly %q", key, got, want)
		}
	}
	if got, want := must(t, "kv", "key", "get", "a/b c%", "--text", "-n", "notes"), "\x00\uFFFD\uFFFD\r\n% /\n"; got != want {
		t.Errorf("get --text = %q, want %q", got, want)
	}

	var keys []client.Key
	decode(t, must(t, "kv", "key", "list", "-n", "notes", "--prefix", "a", "-o", "json"), &keys)
	if len(keys) != 1 || keys[0].Name != "a/b c%" {
		t.Fatalf("list --prefix a = %+v, want only a/b c%%", keys)
	}
	if got, want := string(keys[0].Metadata), `{"by":"me"}`; got != want {
		t.Errorf("the listed metadata is %s, want %s", got, want)
	}
	if left := time.Until(time.Unix(keys[0].Expiration, 0)); left < time.Hour-time.Minute || left > time.Hour+time.Minute {
		t.Errorf("--ttl 3600 expires in %v, want about an hour", left)
	}
	checkContains(t, must(t, "kv", "key", "list", "-n", "notes", "-o", "text"), "plain", "expires 2")

	must(t, "kv", "key", "delete", "plain", "-n", "notes")
	for _, args := range [][]string{
		{"kv", "key", "get", "plain", "-n", "notes"},
		{"kv", "key", "get", "plain", "-n", "notes", "--wait", "20ms"},
		{"kv", "key", "get", "plain", "-n", "nowhere"},
		{"kv", "key", "get", "plain", "--namespace-id", strings.Repeat("0", 32)},
	} {
		if r := hearsay(t, args...); r.code != exitNotFound || r.stdout != "" {
			t.Errorf("%v: exit code %d, standard output %q; want %d and nothing", args, r.code, r.stdout, exitNotFound)
		}
	}
	if r := hearsay(t, "kv", "key", "put", "k", "v", "--ttl", "5", "-n", "notes"); !r.exited(exitFailed, "at least 60") {
		t.Errorf("put --ttl 5: exit code %d, %q; want %d and the minimum", r.code, r.stderr, exitFailed)
	}
}

func testBulk(t *testing.T) {
	const n = 1001 // the smallest number that takes two parts
	var pairs, keys []string
	for i := range n {
		pairs = append(pairs, fmt.Sprintf(`{"key":"bulk-%04d","value":"%d"}`, i, i))
		keys = append(keys, fmt.Sprintf(`"bulk-%04d"`, i))
	}
	// This metadata is at the limit, which it would exceed if the command escaped "<" for HTML.
	pairs[0] = `{"key":"bulk-0000","value":"0","metadata":"` + strings.Repeat("<", kv.MaxMetadata-len(`""`)) + `"}`
	array := func(list []string) string { return "[" + strings.Join(list, ",") + "]" }
	if r := hearsayIn(t, array(pairs), "kv", "bulk", "put", "-", "-n", "notes"); r.code != exitOK {
		t.Fatalf("bulk put: exit code %d: %s", r.code, r.stderr)
	}
	r := hearsayIn(t, array(append(keys, `{"name":"absent"}`)), "kv", "bulk", "get", "-", "-n", "notes")
	var got map[string]*string
	if err := json.Unmarshal([]byte(r.stdout), &got); err != nil {
		t.Fatalf("bulk get: %v: %s", err, r.stderr)
	}
	if len(got) != n+1 {
		t.Errorf("bulk get returns %d keys, want %d", len(got), n+1)
	}
	if v, ok := got["absent"]; !ok || v != nil {
		t.Error("bulk get does not return null for an absent key")
	}
	if last := *got["bulk-1000"]; last != "1000" {
		t.Errorf("bulk get returns %q for the last key, want 1000", last)
	}

	if r := hearsayIn(t, "n\n", "kv", "bulk", "delete", "-", "-n", "notes"); r.code != exitFailed {
		t.Errorf("bulk delete of input that is not JSON: exit code %d, want %d", r.code, exitFailed)
	}
	if r := hearsayIn(t, array(keys), "kv", "bulk", "delete", "-", "--force", "-n", "notes"); r.code != exitOK {
		t.Fatalf("bulk delete: exit code %d: %s", r.code, r.stderr)
	}
	if out := must(t, "kv", "key", "list", "-n", "notes", "--prefix", "bulk-"); out != "[]\n" {
		t.Errorf("after bulk delete there are still %.100q", out)
	}
}

func testNamespace(t *testing.T, id string) {
	must(t, "kv", "namespace", "rename", "notes", "--new-name", "letters")
	var all namespaces
	decode(t, must(t, "kv", "namespace", "list", "-o", "json"), &all)
	if len(all) != 1 {
		t.Fatalf("after the rename there are %d namespaces, want 1", len(all))
	}
	if all[0].ID != id || all[0].Title != "letters" {
		t.Errorf("after the rename: %+v, want %s with the title letters", all[0], id)
	}
	r := hearsay(t, "kv", "namespace", "delete", "letter", "-y")
	r.checkCode(t, exitNotFound)
	checkContains(t, r.stderr, `no such namespace "letter"`, "did you mean letters?")
	checkLacks(t, r.stderr, "create") // only a write gets that advice

	r = hearsay(t, "kv", "key", "put", "k", "v", "-n", "drafts")
	if !r.exited(exitNotFound, `'hearsay kv namespace create "drafts" --api http://127.0.0.1:`) {
		t.Errorf("put in a missing namespace: exit code %d, %q; want %d and how to create it", r.code, r.stderr, exitNotFound)
	}
	if r := hearsay(t, "kv", "key", "put", "k", "v", "-n", id); !r.exited(exitUsage, "use --namespace-id") {
		t.Errorf("put with an id as the title: exit code %d, %q; want %d and the flag for ids", r.code, r.stderr, exitUsage)
	}
	if r := hearsayIn(t, "n\n", "kv", "namespace", "delete", "letters"); !r.exited(exitFailed, "nothing was done") {
		t.Errorf("delete, answered no: exit code %d, %q; want %d", r.code, r.stderr, exitFailed)
	}
	if r := hearsayIn(t, "y\n", "kv", "namespace", "delete", "letters"); r.code != exitOK {
		t.Errorf("delete, answered yes: exit code %d: %s", r.code, r.stderr)
	}
	if out := must(t, "kv", "namespace", "list"); out != "[]\n" {
		t.Errorf("after the delete: %q, want none", out)
	}
}
