package server_test

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"hearsay/node/client"
	"hearsay/node/server/auth"
	"hearsay/node/server/binding"
	"hearsay/node/server/rest"
)

var readWrite = []auth.Scope{auth.Read, auth.Write}

// validBody returns a body with which a route gets as far as its namespace.
func validBody(route string) string {
	switch {
	case strings.HasSuffix(route, "/bulk/get"):
		return `{"keys": ["k"]}`
	case strings.HasPrefix(route, "PUT") && strings.HasSuffix(route, "/bulk"):
		return `[{"key": "k", "value": "stolen"}]`
	case strings.Contains(route, "/bulk"):
		return `["k"]`
	case strings.HasPrefix(route, "PUT"):
		return `{"title": "notes", "profile": "fast"}`
	}
	return ""
}

// A limited token gets the same refusal for another namespace as for one that does not exist.
func TestOtherNamespacesAreInvisible(t *testing.T) {
	n := newGuardedNode(t)
	ctx := t.Context()
	other := n.createNamespace(t, "admin", "other")
	_, err := n.client("admin").Put(ctx, other, "k", []byte("private"))
	if err == nil {
		_, err = n.client("admin").Account().SetProfile(ctx, other, "adversarial") // changes the headers of its responses
	}
	if err != nil {
		t.Fatal(err)
	}
	n.create(t, "by-title", readWrite, "notes")
	n.create(t, "by-id", readWrite, n.notes)
	missing := strings.Repeat("0", len(other))
	for _, token := range []string{"by-title", "by-id"} {
		alike := func(what string, ask func(namespace string) reply, namespaces ...string) {
			t.Helper()
			want := ask(missing)
			for _, ns := range namespaces {
				if got := ask(ns); got != want || got.status != http.StatusForbidden {
					t.Errorf("%s: %s for %s gets %v, and for a missing namespace %v; want the same 403", token, what, ns, got, want)
				}
			}
		}
		for _, route := range rest.Routes() {
			if strings.Contains(route, "{id}") {
				alike(route, func(ns string) reply {
					return n.ask(t, n.APIAddr(), requestFor(route, ns), validBody(route), n.bearer(token))
				}, other)
			}
		}
		for _, route := range binding.Routes() {
			alike(route, func(ns string) reply {
				return n.ask(t, n.APIAddr(), requestFor(route, ns), validBody(route), n.bearer(token), "X-KV-Namespace: "+ns)
			}, other, "other", "nothing")
		}
		alike("why", func(ns string) reply {
			return n.ask(t, n.AdminAddr(), requestFor("GET "+client.WhyPath, ns), "", n.bearer(token))
		}, other, "other", "nothing")
		alike("create", func(ns string) reply {
			return n.ask(t, n.APIAddr(), requestFor("POST "+kvRoot+"/namespaces", ""), `{"title": "`+ns+`"}`, n.bearer(token))
		}, "other", "nothing")

		list := n.ask(t, n.APIAddr(), requestFor("GET "+kvRoot+"/namespaces", ""), "", n.bearer(token))
		if !strings.Contains(list.body, n.notes) || strings.Contains(list.body, other) || !strings.Contains(list.body, `"total_count":1,`) {
			t.Errorf("%s: the list of namespaces is %s, want only notes", token, list.body)
		}
		c := n.client(token)
		for _, ns := range []string{"notes", n.notes} {
			_, put := c.Put(ctx, ns, "k", []byte(token))
			e, get := c.Account().Get(ctx, n.notes, "k")
			p, why := n.admin(token).Why(ctx, ns, "k")
			if err := errors.Join(put, get, why); err != nil || string(e.Value) != token || p.Entry == nil {
				t.Errorf("%s: its own namespace %s has %q and %+v, %v", token, ns, e.Value, p, err)
			}
		}
		_, rename := c.Account().RenameNamespace(ctx, n.notes, "mine")
		remove := c.Account().DeleteNamespace(ctx, n.notes)
		if !errors.Is(rename, client.ErrForbidden) || !errors.Is(remove, client.ErrForbidden) {
			t.Errorf("%s: rename = %v and delete = %v, want ErrForbidden", token, rename, remove)
		}
	}
	if p, err := n.admin("read").Why(ctx, "other", "k"); err != nil || p.Entry == nil || p.Entry.Begins != "private" {
		t.Errorf("afterwards the other namespace has %+v, %v; want it unchanged", p.Entry, err)
	}
}

// An ID follows its namespace, and a title follows whichever namespace has it.
func TestLimitsAfterARename(t *testing.T) {
	n := newGuardedNode(t)
	ctx := t.Context()
	owner := n.client("admin").Account()
	n.create(t, "by-id", readWrite, n.notes)
	want := func(token, namespace string, want error) {
		t.Helper()
		if _, err := n.client(token).Put(ctx, namespace, "k", nil); !errors.Is(err, want) {
			t.Errorf("%s: put in %s = %v, want %v", token, namespace, err, want)
		}
	}
	if _, err := owner.RenameNamespace(ctx, n.notes, "archive"); err != nil {
		t.Fatal(err)
	}
	want("by-id", "archive", nil)
	want("by-id", "notes", client.ErrForbidden)
	want("write-notes", "archive", client.ErrForbidden)
	want("write-notes", n.notes, client.ErrForbidden)
	want("write-notes", "notes", client.ErrNoNamespace)

	second := n.createNamespace(t, "write-notes", "notes")
	want("write-notes", second, nil)
	want("by-id", second, client.ErrForbidden)
	want("by-id", "notes", client.ErrForbidden)

	if err := owner.DeleteNamespace(ctx, n.notes); err != nil {
		t.Fatal(err)
	}
	if _, err := n.client("by-id").Account().CreateNamespace(ctx, n.notes); !errors.Is(err, client.ErrForbidden) {
		t.Errorf("create a namespace whose title is the token's ID = %v, want ErrForbidden", err)
	}
	want("by-id", n.createNamespace(t, "admin", n.notes), client.ErrForbidden)
	want("by-id", n.notes, client.ErrNoNamespace)
}

func TestStatusNamesKeysOnlyToReaders(t *testing.T) {
	n := newGuardedNode(t)
	if _, err := n.client("write").Put(t.Context(), "notes", "k", nil); err != nil {
		t.Fatal(err)
	}
	n.create(t, "limited", []auth.Scope{auth.Metrics, auth.Read}, "other")
	for token, want := range map[string]bool{"admin": true, "metrics": false, "limited": false} {
		if s, err := n.admin(token).Status(t.Context()); err != nil || (s.LatestWrite != nil) != want {
			t.Errorf("%s: the latest write is %v, %v; want one: %v", token, s.LatestWrite, err, want)
		}
	}
}

func TestTokenFileIsReloaded(t *testing.T) {
	n := newGuardedNode(t)
	if err := auth.UpdateFile(n.cfg.TokensFile, func(f *auth.File) error { return f.Revoke("read") }); err != nil {
		t.Fatal(err)
	}
	await(t, "the revocation, on a connection that is already open", func() bool { return !n.knows(t, "read") })
	if _, err := n.client("read").Get(t.Context(), "notes", "k"); !errors.Is(err, client.ErrUnauthenticated) {
		t.Errorf("Get with a revoked token = %v, want ErrUnauthenticated", err)
	}

	if err := os.WriteFile(n.cfg.TokensFile, []byte(`{"tokens": [`), 0o644); err != nil {
		t.Fatal(err)
	}
	await(t, "an error in the log", func() bool { return n.log.FilterMessageSnippet("cannot reload the token file").Len() > 0 })
	metrics := n.ask(t, n.MonitorAddr(), "GET /metrics", "", n.bearer("metrics"))
	if !n.knows(t, "write") || n.knows(t, "read") || !strings.Contains(metrics.body, `hearsay_file_reload_failing{file="tokens"} 1`) {
		t.Errorf("with a broken file, want the previous tokens and a metric; the metrics are %v", metrics)
	}
}

func TestAdminActionsAreLogged(t *testing.T) {
	n := newGuardedNode(t)
	ctx := t.Context()
	_, status := n.admin("admin").Status(ctx)
	_, put := n.client("admin").Put(ctx, "notes", "k", nil)
	backup := n.ask(t, n.AdminAddr(), "GET "+client.BackupPath, "", n.bearer("admin"))
	remove := n.client("write").Account().DeleteNamespace(ctx, n.notes)
	if err := errors.Join(status, put, remove); err != nil || backup.status != http.StatusOK {
		t.Fatal(err, backup.status)
	}
	if _, err := n.admin("write").Restore(ctx, strings.NewReader("x"), client.RestoreOptions{}); !errors.Is(err, client.ErrForbidden) {
		t.Errorf("Restore with the scope write = %v, want ErrForbidden", err)
	}
	var got []string
	for _, line := range n.log.All() {
		if f := line.ContextMap(); f["token"] != nil {
			got = append(got, line.Message+": "+f["token"].(string)+" "+f["method"].(string)+" "+f["path"].(string))
		}
	}
	want := "admin action: admin GET /admin/v1/backup\n" +
		"admin action: write DELETE /client/v4/accounts/local/storage/kv/namespaces/" + n.notes + "\n" +
		"request forbidden: write POST /admin/v1/restore"
	if got := strings.Join(got, "\n"); got != want {
		t.Errorf("the log has\n%s\nwant\n%s", got, want)
	}
}

func TestProbeNeedsNoToken(t *testing.T) {
	n := newGuardedNode(t)
	if err := (&client.Admin{URL: "https://" + n.MonitorAddr(), Transport: n.transport}).Probe(t.Context()); err != nil {
		t.Errorf("Probe of a ready node = %v", err)
	}
	cfg := config(t.TempDir())
	cfg.Node.Bootstrap = false
	cfg.TokensFile = n.cfg.TokensFile
	waiting := httptest.NewServer(open(t, cfg).MonitorHandler())
	defer waiting.Close()
	for token, wantReason := range map[string]bool{"": false, "read": false, "metrics": true} {
		err := (&client.Admin{URL: waiting.URL, Token: n.secrets[token]}).Probe(t.Context())
		if !errors.Is(err, client.ErrUnavailable) || strings.Contains(err.Error(), "scope metrics") == wantReason {
			t.Errorf("Probe with the token %q of a node without a cluster = %v, want ErrUnavailable; with the reason: %v",
				token, err, wantReason)
		}
	}
}
