package main

import (
	"bytes"
	"context"
	"encoding/base64"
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
)

// A sample is a secret as a user might paste it.
type sample struct {
	kind, text string
	private    string // the part of text that must not be shown
}

// newSamples creates a node's files in a new working directory, and returns their secrets in many forms.
func newSamples(t *testing.T) []sample {
	t.Helper()
	t.Chdir(t.TempDir())
	must(t, "certs", "ca")
	must(t, "certs", "key")
	must(t, "certs", "node", "n")
	read := func(path string) string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(text))
	}
	key, clusterKey := read("certs/n.key"), read("certs/cluster.key")
	token := strings.TrimSpace(must(t, "token", "create", "ops", "--scope", "admin"))
	body := strings.TrimSpace(strings.Split(key, "-----")[2])
	const password = "c0rrect-h0rse"
	samples := []sample{
		{kind: "private key", text: key, private: body},
		{kind: "cluster key", text: clusterKey, private: clusterKey},
		{kind: "token", text: token, private: token},
	}
	for _, s := range samples {
		text := base64.StdEncoding.EncodeToString([]byte(s.text + "\n"))
		samples = append(samples, sample{kind: s.kind + " in base64", text: text, private: text})
	}
	return append(samples,
		sample{kind: "private key with escaped newlines", text: strings.ReplaceAll(key, "\n", `\n`), private: body},
		sample{kind: "private key on one line", text: strings.ReplaceAll(key, "\n", " "), private: body},
		sample{kind: "private key without a header", text: body, private: body},
		sample{kind: "URL", text: "https://u:" + password + "@127.0.0.1:1", private: password},
	)
}

// checkHidden fails if output has ten consecutive characters of the secret.
func (s sample) checkHidden(t *testing.T, where, output string) {
	t.Helper()
	for rest := s.private; len(rest) >= 10; rest = rest[1:] {
		if strings.Contains(output, rest[:10]) {
			t.Errorf("%s shows the %s:\n%s", where, s.kind, output)
			return
		}
	}
}

// outputOf runs a command that is interrupted from the start. It returns both of its streams, which are also
// what Kubernetes copies into the termination message of a pod.
func outputOf(t *testing.T, root *cobra.Command, args ...string) (code int, output string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var out bytes.Buffer
	code = execute(ctx, root, args, strings.NewReader(""), &out, &out)
	return code, out.String()
}

func TestMisplacedSecretsAreRefused(t *testing.T) {
	samples := append(newSamples(t), sample{kind: "address", text: "a:1,u:1/an odd% one@127.0.0.1:1", private: "1/an odd% one"})
	root := newRoot() // a refusal sets no flag, so all runs can share it
	var visit func(cmd *cobra.Command, path []string)
	visit = func(cmd *cobra.Command, path []string) {
		refused := func(s sample, input string, args ...string) {
			where := fmt.Sprint(path, " ", input)
			code, output := outputOf(t, root, slices.Concat(path, args)...)
			s.checkHidden(t, where, output)
			if code != exitUsage || !strings.Contains(output, "not shown") {
				t.Fatalf("%s does not refuse the %s: exit code %d, %s", where, s.kind, code, output)
			}
		}
		var flags []*pflag.Flag
		for _, set := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
			set.VisitAll(func(f *pflag.Flag) { flags = append(flags, f) })
		}
		for _, s := range samples {
			for _, f := range flags {
				if slices.Contains(mayBeSecret, "--"+f.Name) {
					continue
				}
				refused(s, f.Name, "--"+f.Name+"="+s.text)
				t.Setenv(envName(f), s.text)
				refused(s, envName(f))
				t.Setenv(envName(f), "")
			}
			args := []string{"--"}
			for i := range strings.Fields(cmd.Use) { // one more than the command takes
				if !slices.Contains(mayBeSecret, argumentName(cmd, i)) {
					refused(s, fmt.Sprint("argument ", i), append(args, s.text)...)
				}
				args = append(args, "x")
			}
		}
		for _, c := range cmd.Commands() {
			visit(c, append(slices.Clone(path), c.Name()))
		}
	}
	visit(root, nil)
}

func TestDataMayLookLikeSecrets(t *testing.T) {
	hash := strings.Repeat("a", 43) + "="
	for _, line := range []string{
		"kv key put user:ann@example.com " + hash,
		"kv key list --prefix " + hash,
		"worker test -- DB=postgres://u:p@host npm test " + hash,
		"chaos run my.yaml -- psql postgres://u:p@host",
	} {
		if _, err := refuseSecrets(newRoot(), strings.Fields(line), os.Getenv); err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestFlagsForSecretFilesShowNoValue(t *testing.T) {
	for _, line := range []string{"node --tls-key-file", "node --api-tls-key-file", "node --cluster-key-file", "bench --token-file"} {
		r := hearsay(t, append(strings.Fields(line), "hunter2")...)
		if r.code != exitUsage || !strings.Contains(r.stderr, "no such file") || strings.Contains(r.stderr, "hunter2") {
			t.Errorf("%s: got %+v, want a usage error without the value", line, r)
		}
	}
}

func TestFileFlagsRefuseContents(t *testing.T) {
	t.Setenv("HEARSAY_TOKENS_FILE", "{\nhunter2\n}")
	r := hearsay(t, "token", "list")
	if r.code != exitUsage || !strings.Contains(r.stderr, "line break") || strings.Contains(r.stderr, "hunter2") {
		t.Errorf("got %+v, want a usage error without the value", r)
	}
}

func TestClusterKeyIsNoToken(t *testing.T) {
	r := hearsay(t, "cluster", "status", "--token-file", "certs/cluster.key")
	if r.code != exitUsage || !strings.Contains(r.stderr, "names the cluster key") {
		t.Errorf("got %+v, want a usage error about the cluster key", r)
	}
}

// TestErrorsHideSecrets covers what refuseSecrets lets pass: the inputs in mayBeSecret, mistakes of syntax,
// and the contents of files.
func TestErrorsHideSecrets(t *testing.T) {
	const node = "node --cluster c --region r --data d --tls-cert-file certs/n.crt --tls-key-file certs/n.key " +
		"--tls-ca-file certs/ca.crt --cluster-key-file certs/cluster.key --tokens-file missing "
	lines := []string{
		"SECRET", "version SECRET", "version --unknown SECRET", "help SECRET", "completion bash SECRET",
		"cluster status --token SECRET", "kv why -n n -- SECRET",
		"kv key get --namespace-id 0123456789abcdef0123456789abcdef -- SECRET", "kv key get k -n n --until SECRET",
		"kv key put -n n -- k SECRET", "kv key put k v -n n --metadata SECRET", "kv key put k v -n n --request-id SECRET",
		"kv key list --namespace-id 0123456789abcdef0123456789abcdef --prefix SECRET",
		"sim run --seed 1 --trace SECRET", "sim run --seed 1 --until SECRET", "worker test --lag SECRET",
		"kv import cloudflare:a",
		node + "--tls-cert-file file", node + "--tls-key-file file", node + "--tls-ca-file file", node + "--cluster-key-file file",
		node + "--api-tls-cert-file file --api-tls-key-file file", node + "--tokens-file file",
		"token list --tokens-file file", "token list --tokens-file name.json", "token list --tokens-file field.json",
		"cluster status --token-file file", "cluster status --tls-ca-file file", "cluster init --marker-file file",
		"cluster backup --check file", "kv key get k -n n --bookmark-file file", "kv bulk put file -n n", "kv import file",
		"sim run file", "sim merge file", "sim lesson ./file", "dev --wan file",
		"chaos run my.yaml --target file", "chaos run my.yaml --target nodes.yaml",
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
		cmd, cfg := &cobra.Command{}, server.DefaultConfig()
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
			s.checkHidden(t, format, log.String())
			if !strings.Contains(log.String(), "intact") {
				t.Errorf("the %s hides the rest of its line: %s", s.kind, &log)
			}
		}
	}
}
