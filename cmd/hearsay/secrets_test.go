package main

import (
	"bytes"
	"context"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"go.uber.org/zap"

	"hearsay/node/server"
	"hearsay/node/testsupport/testenv"
)

// A sample is a secret as a user might paste it.
type sample struct {
	kind, text string
	private    string // the part of text that must not be shown
}

// newSamples creates a node's files in a new working directory, and returns their secrets in many
// forms.
func newSamples(t *testing.T) []sample {
	t.Helper()
	t.Chdir(t.TempDir())
	must(t, "certs", "ca")
	must(t, "certs", "key")
	must(t, "certs", "node", "n")
	key := strings.TrimSpace(readFile(t, "certs/n.key"))
	clusterKey := strings.TrimSpace(readFile(t, "certs/cluster.key"))
	token := strings.TrimSpace(must(t, "token", "create", "ops", "--scope", "admin"))
	body := strings.TrimSpace(strings.Split(key, "-----")[2]) // between the BEGIN line and the END line
	const password = "c0rrect-h0rse"
	return []sample{
		{kind: "private key", text: key, private: body},
		{kind: "cluster key", text: clusterKey, private: clusterKey},
		{kind: "token", text: token, private: token},
		{kind: "private key with escaped newlines", text: strings.ReplaceAll(key, "\n", `\n`), private: body},
		{kind: "private key on one line", text: strings.ReplaceAll(key, "\n", " "), private: body},
		{kind: "URL", text: "https://u:" + password + "@127.0.0.1:1", private: password},
	}
}

// leakLength is the number of consecutive characters of a secret that count as showing it.
const leakLength = 10

// checkHidden fails if output shows a part of the secret.
func (s sample) checkHidden(t *testing.T, where, output string) {
	t.Helper()
	for rest := s.private; len(rest) >= leakLength; rest = rest[1:] {
		if strings.Contains(output, rest[:leakLength]) {
			t.Errorf("%s shows the %s:\n%s", where, s.kind, output)
			return
		}
	}
}

// outputOf runs a command that is interrupted from the start. It returns both of its streams, which
// are also what Kubernetes copies into the termination message of a pod.
func outputOf(t *testing.T, root *cobra.Command, args ...string) (code int, output string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var out bytes.Buffer
	code = execute(ctx, root, args, strings.NewReader(""), &out, &out)
	return code, out.String()
}

// A secret is not printed, whichever argument, flag or variable it is given in.
func TestMisplacedSecretsAreHidden(t *testing.T) {
	testenv.LongOnly(t, "runs every command once for each of its flags and each secret")
	samples := slices.DeleteFunc(newSamples(t), func(s sample) bool { return s.kind != "private key" && s.kind != "cluster key" })
	t.Setenv("HEARSAY_API", "127.0.0.1:1")
	t.Setenv("HEARSAY_ADMIN", "127.0.0.1:1")
	var visit func(cmd *cobra.Command, path []string)
	visit = func(cmd *cobra.Command, path []string) {
		check := func(s sample, where string, args ...string) {
			_, output := outputOf(t, newRoot(), slices.Concat(path, args)...)
			s.checkHidden(t, fmt.Sprint(path, " ", where), output)
		}
		others := slices.Repeat([]string{"x"}, len(strings.Fields(cmd.Use))-1)
		for _, s := range samples {
			for i := range len(others) + 1 { // one more than the command takes
				check(s, fmt.Sprint("argument ", i), slices.Concat([]string{"--"}, others[:i], []string{s.text})...)
			}
			for _, flags := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
				flags.VisitAll(func(f *pflag.Flag) {
					check(s, "--"+f.Name, append(others, "--"+f.Name+"="+s.text)...)
					before := os.Getenv(envName(f))
					t.Setenv(envName(f), s.text)
					check(s, envName(f), others...)
					t.Setenv(envName(f), before)
				})
			}
		}
		for _, c := range cmd.Commands() {
			visit(c, append(slices.Clone(path), c.Name()))
		}
	}
	visit(newRoot(), nil)
}

func TestNamesThatResembleSecretsWork(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("HEARSAY_API", startDev(t, 1, 1).Endpoints().Regions[0].Nodes[0].API)
	const hash = "LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ="
	for _, title := range []string{"team:ops@prod", hash} {
		if got := must(t, "kv", "namespace", "create", title, "--output", "json"); !strings.Contains(got, title) {
			t.Errorf("the new namespace is %s, want the title %s", got, title)
		}
		must(t, "kv", "key", "put", "k", "v", "--namespace", title)
	}
	if r := hearsay(t, "kv", "key", "get", hash, "--namespace", hash); !r.exited(exitNotFound, hash) {
		t.Errorf("got %+v, want an error that names the missing key", r)
	}
	must(t, "sim", "init", "run:2@eu.yaml")
	must(t, "chaos", "run", "run:2@eu.yaml", "--dry-run")
}

func TestStoredDataIsPrintedExactly(t *testing.T) {
	t.Setenv("HEARSAY_API", startDev(t, 1, 1).Endpoints().Regions[0].Nodes[0].API)
	t.Setenv("HEARSAY_NAMESPACE", "notes")
	const data = "postgres://ann:hunter2@db"
	must(t, "kv", "namespace", "create", "notes")
	must(t, "kv", "key", "put", data, data)
	for _, line := range []string{
		"kv key list",
		"kv key list -o text",
		"kv key get " + data,
		"kv key get -o json " + data,
		"kv key delete -o json " + data,
	} {
		if got := must(t, strings.Fields(line)...); !strings.Contains(got, data) {
			t.Errorf("%s prints %s, want %s", line, got, data)
		}
	}
}

// A secret from another tool may have any form.
func TestFlagsForSecretFilesShowNoValue(t *testing.T) {
	check := func(t *testing.T, args ...string) {
		r := hearsay(t, args...)
		if !r.exited(exitUsage, "no such file") || strings.Contains(r.stderr, "hunter2") {
			t.Errorf("got %+v, want a usage error without the value", r)
		}
	}
	for flag, command := range map[string]string{
		"tls-key-file": "node", "api-tls-key-file": "node", "cluster-key-file": "node", "token-file": "bench",
	} {
		t.Run(flag, func(t *testing.T) {
			check(t, command, "--"+flag, "hunter2")
			t.Setenv(envName(&pflag.Flag{Name: flag}), "hunter2")
			check(t, command)
		})
	}
}

func TestClusterKeyIsNotSentAsAToken(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, "certs", "key")
	r := hearsay(t, "cluster", "status", "--token-file", "certs/cluster.key")
	if !r.exited(exitUsage, "has the cluster key") {
		t.Errorf("got %+v, want a usage error about the cluster key", r)
	}
}

// These commands get far enough to use the secret, or to read it from a file.
func TestErrorsHideSecrets(t *testing.T) {
	const node = "node --cluster c --region r --data d --tls-cert-file certs/n.crt --tls-key-file certs/n.key " +
		"--tls-ca-file certs/ca.crt --cluster-key-file certs/cluster.key --tokens-file missing "
	lines := []string{
		"SECRET",
		"version SECRET",
		"version --unknown SECRET",
		"help SECRET",
		"completion bash SECRET",
		"cluster status --token SECRET",
		"cluster status --admin SECRET",
		"kv namespace list --api SECRET",
		"sim init -- SECRET",
		"kv why -n n -- SECRET",
		"kv key get --namespace-id 0123456789abcdef0123456789abcdef -- SECRET",
		"kv key get k -n n --until SECRET",
		"kv key put -n n -- k SECRET",
		"kv key put k v -n n --metadata SECRET",
		"kv key put k v -n n --request-id SECRET",
		"kv key list --namespace-id 0123456789abcdef0123456789abcdef --prefix SECRET",
		"sim run --seed 1 --trace SECRET",
		"sim run --seed 1 --until SECRET",
		"worker test --lag SECRET",
		"kv import cloudflare:a",
		node + "--tls-cert-file file",
		node + "--tls-key-file file",
		node + "--tls-ca-file file",
		node + "--cluster-key-file file",
		node + "--api-tls-cert-file file --api-tls-key-file file",
		node + "--tokens-file file",
		"token list --tokens-file file",
		"token list --tokens-file name.json",
		"token list --tokens-file field.json",
		"cluster status --token-file file",
		"cluster status --tls-ca-file file",
		"cluster init --marker-file file",
		"cluster backup --check file",
		"kv key get k -n n --bookmark-file file",
		"kv bulk put file -n n",
		"kv import file",
		"sim run file",
		"sim merge file",
		"sim lesson ./file",
		"dev --wan file",
		"chaos run my.yaml --target file",
		"chaos run my.yaml --target nodes.yaml",
	}
	samples := newSamples(t)
	must(t, "sim", "init", "my.yaml")
	t.Setenv("HEARSAY_OUTPUT", "json") // errors are the same in every format
	t.Setenv("HEARSAY_API", "127.0.0.1:1")
	t.Setenv("HEARSAY_ADMIN", "127.0.0.1:1")
	for _, s := range samples {
		t.Setenv("CLOUDFLARE_API_TOKEN", s.text)
		t.Setenv("CLOUDFLARE_API_BASE_URL", s.text)
		for name, format := range map[string]string{
			"file":       "%s\n",
			"name.json":  `{"tokens": [{"name": %q, "scopes": ["read"], "sha256": "` + strings.Repeat("0", 64) + `"}]}`,
			"field.json": `{%q: 1}`,
			"nodes.yaml": `nodes: [{api: %[1]q, admin: %[1]q}]`,
		} {
			if err := os.WriteFile(name, fmt.Appendf(nil, format, s.text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for _, line := range lines {
			args := strings.Fields(line)
			if i := slices.Index(args, "SECRET"); i >= 0 {
				args[i] = s.text
			}
			_, output := outputOf(t, newRoot(), args...)
			s.checkHidden(t, line, output)
		}
	}
}

func TestWarningsHideSecrets(t *testing.T) {
	for _, s := range newSamples(t) {
		root := newRoot()
		root.AddCommand(&cobra.Command{Use: "warn", Run: func(cmd *cobra.Command, _ []string) { cmd.PrintErrln("waiting:", s.text) }})
		_, output := outputOf(t, root, "warn")
		s.checkHidden(t, "a warning", output)
	}
}

func TestLogsHideSecrets(t *testing.T) {
	samples := newSamples(t)
	for _, format := range []string{"console", "json"} {
		var log bytes.Buffer
		cmd := &cobra.Command{}
		cfg := server.DefaultConfig()
		cmd.SetErr(&log)
		finish := addNodeFlags(cmd, &cfg, "info")
		if err := cmd.Flags().Set("log-format", format); err != nil {
			t.Fatal(err)
		}
		if err := finish(cmd); err != nil {
			t.Fatal(err)
		}
		for _, s := range samples {
			log.Reset()
			cfg.Log.Info("request", zap.String("key", s.text), zap.String("path", "/values/"+url.PathEscape(s.text)),
				zap.Error(fmt.Errorf("bad %q", s.text)), zap.String("last", "intact"))
			if err := cfg.Log.Sync(); err != nil {
				t.Fatal(err)
			}
			s.checkHidden(t, format, log.String())
			if !strings.Contains(log.String(), "intact") {
				t.Errorf("the %s hides the rest of its line: %s", s.kind, &log)
			}
		}
	}
}
