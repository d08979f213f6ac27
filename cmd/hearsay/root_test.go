package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"hearsay/node/client"
)

// A command that the user is meant to copy begins like the user's own.
func TestSuggestedCommandUsesThePathOfTheProgram(t *testing.T) {
	for called, want := range map[string]string{
		"bin/hearsay":       "bin/hearsay sim run my.yaml",
		"/my tools/hearsay": "'/my tools/hearsay' sim run my.yaml",
		"/tmp/hearsay.test": "hearsay sim run my.yaml",
	} {
		t.Run(called, func(t *testing.T) {
			t.Chdir(t.TempDir())
			callAs(t, called)
			if got := must(t, "sim", "init", "my.yaml"); !strings.Contains(got, "'"+want) {
				t.Errorf("the output is %q, want the command %s", got, want)
			}
		})
	}
}

func TestEveryCommandHasHelp(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		for _, c := range cmd.Commands() {
			visit(c)
		}
		line := strings.Fields(cmd.CommandPath())[1:]
		r := hearsay(t, append(line, "--help")...)
		if r.code != exitOK || !strings.Contains(r.stdout, "Usage:") {
			t.Errorf("%s --help: exit code %d, standard output %q; want its usage", cmd.CommandPath(), r.code, r.stdout)
		}
		if !strings.Contains(r.stdout, "Examples:") {
			t.Errorf("%s --help has no examples", cmd.CommandPath())
		}
	}
	visit(newRoot()) // cobra adds its own help and completion commands only when it runs
}

func TestEveryCommandHasJSON(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		for _, c := range cmd.Commands() {
			visit(c)
		}
		if f := cmd.Flags().Lookup("output"); !cmd.HasSubCommands() && (f == nil || !strings.Contains(f.Value.Type(), "json")) {
			t.Errorf("%s has no --output json", cmd.CommandPath())
		}
	}
	visit(newRoot())
}

func TestWriteThatOnlyOneNodeConfirmsWarns(t *testing.T) {
	// put returns the warnings of a write that the node acknowledges with the given consistency.
	put := func(consistency string) string {
		srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Hearsay-Consistency", consistency)
			w.Header().Set("Hearsay-Node", "us-east-1")
			w.Write([]byte(`{"success":true}`))
		}))
		defer srv.Close()
		r := hearsay(t, "kv", "key", "put", "k", "v", "--namespace-id", "n", "--api", srv.URL)
		r.checkCode(t, exitOK)
		if r.stdout != "" {
			t.Errorf("a write with the consistency %s prints %q, want nothing", consistency, r.stdout)
		}
		return r.stderr
	}
	checkContains(t, put("local"), "only us-east-1 has confirmed the write")
	if warnings := put("region"); warnings != "" {
		t.Errorf("a write that its region confirms warns: %s", warnings)
	}
}

func TestClientErrors(t *testing.T) {
	tests := []struct {
		name   string
		status int
		body   string
		code   int
		want   string
	}{
		{
			name:   "a missing key",
			status: 404,
			body:   `{"success":false,"errors":[{"code":10009,"message":"get: 'key not found'"}]}`,
			code:   exitNotFound,
			want:   "key not found",
		},
		{
			name:   "a missing namespace",
			status: 404,
			body:   `{"success":false,"errors":[{"code":10013,"message":"namespace not found"}]}`,
			code:   exitNotFound,
			want:   "namespace not found",
		},
		{
			name:   "another refusal",
			status: 400,
			body:   `{"success":false,"errors":[{"code":10034,"message":"invalid expiration_ttl"}]}`,
			code:   exitFailed,
			want:   "invalid expiration_ttl (code 10034)",
		},
		{
			name:   "an error without a reason",
			status: 500,
			body:   `{"success":false}`,
			code:   exitFailed,
			want:   "500 Internal Server Error",
		},
		{
			name:   "another server that serves every path",
			status: 200,
			body:   `<html>`,
			code:   exitFailed,
			want:   "is not the client port of a node",
		},
		{
			name:   "another server that lacks the path",
			status: 404,
			body:   `<html>`,
			code:   exitFailed,
			want:   "is not the client port of a node",
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(tt.status)
				w.Write([]byte(tt.body))
			}))
			defer srv.Close()
			r := hearsay(t, "kv", "key", "get", "k", "--namespace-id", "n", "--api", srv.URL)
			if r.code != tt.code || r.stdout != "" {
				t.Errorf("exit code %d, standard output %q; want %d and nothing", r.code, r.stdout, tt.code)
			}
			if !strings.Contains(r.stderr, tt.want) {
				t.Errorf("standard error %q does not say %q", r.stderr, tt.want)
			}
		})
	}
}

func TestOnlyTheDefaultAddressSuggestsDev(t *testing.T) {
	for _, tt := range []struct {
		err client.NoResponseError
		dev bool
	}{
		{err: client.NoResponseError{URL: "http://127.0.0.1:8700", Endpoint: client.AdminPort}, dev: true},
		{err: client.NoResponseError{URL: "http://127.0.0.1:8701", Endpoint: client.ClientPort}, dev: true},
		{err: client.NoResponseError{URL: "https://127.0.0.1:8701", Endpoint: client.ClientPort}},
		{err: client.NoResponseError{URL: "http://127.0.0.1:8703", Endpoint: client.AdminPort}},
		{err: client.NoResponseError{URL: "http://10.0.0.1:8701", Endpoint: client.ClientPort}},
		{err: client.NoResponseError{URL: "https://10.0.0.1:8704", Endpoint: client.MonitorPort}},
	} {
		got := explainError(newRoot(), &tt.err)
		checkContains(t, got, portFlags[tt.err.Endpoint])
		if strings.Contains(got, "hearsay dev") != tt.dev {
			t.Errorf("the advice for %s is %q, want it to suggest 'hearsay dev': %t", tt.err.URL, got, tt.dev)
		}
	}
}
