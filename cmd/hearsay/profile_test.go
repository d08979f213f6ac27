package main

import (
	"strings"
	"testing"
)

func TestNamespaceProfile(t *testing.T) {
	t.Setenv("HEARSAY_API", startDev(t, 1, 1).Nodes()[0].APIAddr())
	must(t, "kv", "namespace", "create", "notes")
	for _, step := range []struct{ args, want string }{
		{"notes", "fast"},
		{"--set workers-kv", "workers-kv"},
		{"notes --set adversarial", "adversarial"},
		{"", "workers-kv"},
		{"notes --unset", "workers-kv"},
		{"--unset", "fast"},
	} {
		if got := must(t, strings.Fields("kv namespace profile "+step.args)...); got != step.want+"\n" {
			t.Errorf("profile %s prints %q, want %s", step.args, got, step.want)
		}
	}
	if r := hearsay(t, "kv", "namespace", "profile", "--set", "slow"); !r.exited(exitUsage, "want fast") {
		t.Errorf("--set slow: exit code %d, %q; want %d and the names", r.code, r.stderr, exitUsage)
	}
}
