package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestCompletionAsksTheCluster(t *testing.T) {
	c := startDev(t, 2, 1)
	t.Setenv("HEARSAY_API", c.Endpoints().Regions[0].Nodes[0].API)
	t.Setenv("HEARSAY_ADMIN", c.URL())
	id := strings.TrimSpace(must(t, "kv", "namespace", "create", "notes"))
	must(t, "kv", "key", "put", "hello", "world", "-n", "notes")
	must(t, "kv", "key", "put", "other", "world", "-n", "notes")
	noFiles := fmt.Sprint(int(cobra.ShellCompDirectiveNoFileComp))
	// The last word of a line is the one to complete. It is empty if the line ends with a space.
	tests := []struct{ line, want string }{
		{"kv key get --namespace ", "notes"},
		{"kv why --namespace ", "notes"},
		{"bench --namespace ", "notes"},
		{"kv key put --namespace-id ", id + "\tnotes"},
		{"kv namespace delete ", "notes"},
		{"kv namespace rename ", "notes"},
		{"kv key get -n notes ", "hello other"},
		{"kv key get -n notes he", "hello"},
		{"kv key get -n notes hello ", ""},
		{"kv why -n notes ", "hello other"},
		{"chaos cut ", "eu-west eu-west-1 us-east us-east-1"},
		{"chaos cut eu-west ", "eu-west eu-west-1 us-east us-east-1"},
		{"chaos cut eu-west us-east ", ""},
		{"chaos heal ", ""},
		{"cluster drain ", "eu-west-1 us-east-1"},
		{"cluster forget eu-west-1 ", "eu-west-1 us-east-1"},
	}
	for _, tt := range tests {
		t.Run(tt.line, func(t *testing.T) {
			// Cobra prints one name on each line, and then a colon and a directive for the shell.
			out := must(t, strings.Split("__complete "+tt.line, " ")...)
			names, directive, _ := strings.Cut(out, ":")
			if got := strings.ReplaceAll(strings.TrimSpace(names), "\n", " "); got != tt.want {
				t.Errorf("the completions are %q, want %q", got, tt.want)
			}
			if !strings.HasPrefix(directive, noFiles) {
				t.Errorf("the directive is %q, want %s, which offers no files", directive, noFiles)
			}
		})
	}
	t.Setenv("HEARSAY_API", "127.0.0.1:1")
	if out := must(t, "__complete", "kv", "key", "get", "--namespace", ""); !strings.HasPrefix(out, ":"+noFiles) {
		t.Errorf("without a cluster it completes with %q, want nothing", out)
	}
}
