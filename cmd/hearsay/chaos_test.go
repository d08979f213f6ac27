package main

import (
	"strings"
	"testing"
)

func TestChaosPartition(t *testing.T) {
	t.Setenv("HEARSAY_ADMIN", startDev(t, 3, 1).URL())
	const a, b, c = "us-east", "eu-west", "ap-northeast"
	out := must(t, "chaos", "partition", a+","+b, c)
	if want := "between (" + a + ", " + b + ") and " + c; strings.Count(out, "net.partition") != 1 || !strings.Contains(out, want) {
		t.Errorf("chaos partition prints %q, want one fault %s", out, want)
	}
	if r := hearsay(t, "chaos", "partition", a, b+"-1"); r.code != exitOK || !strings.HasSuffix(r.stderr, "in no group: "+c+"-1\n") {
		t.Errorf("a partition without %s: %+v, want a warning", c, r)
	}
	if r := hearsay(t, "chaos", "partition", a, b+"-1", c); r.code != exitOK || r.stderr != "" {
		t.Errorf("a partition of all nodes: %+v, want no warning", r)
	}
	for want, groups := range map[string][]string{
		"needs GROUP GROUP":     {a + "," + b},
		"twice":                 {a, a},
		"empty group":           {a, ","},
		`no region or node "x"`: {a, b + ",x"},
		"in different groups":   {a, a + "-1"},
		"ends with a comma":     {a + ",", b, c},
	} {
		if r := hearsay(t, append([]string{"chaos", "partition"}, groups...)...); !r.exited(exitUsage, want) {
			t.Errorf("chaos partition %q: exit code %d, %s; want %d and %q", groups, r.code, r.stderr, exitUsage, want)
		}
	}
}

// deploy/cluster-test injects the real faults.
func TestChaosRunListsRealFaults(t *testing.T) {
	args := []string{"chaos", "run", "../../sim/examples/one-bad-day.yaml", "--real-faults", "--dry-run"}
	if r := hearsay(t, args...); !r.exited(exitUsage, "needs --target dev") {
		t.Errorf("without containers: exit code %d, %s; want %d", r.code, r.stderr, exitUsage)
	}
	out := must(t, append(args, "--target", "dev", "--admin", "127.0.0.1:1")...)
	for _, want := range []string{"for 20s (emulated)", "for 5s (docker kill)", "for 6s (docker pause)", "for 10s (nftables)"} {
		if !strings.Contains(out, want) {
			t.Errorf("the plan lacks %q:\n%s", want, out)
		}
	}
}

func TestChaosOnAll(t *testing.T) {
	t.Setenv("HEARSAY_ADMIN", startDev(t, 2, 1).URL())
	for _, tt := range []struct{ command, want string }{
		{"chaos delay all --by 10ms", "all links"},
		{"chaos clock.step all --by 10ms", "on eu-west, us-east"},
		{"chaos heal all", "Healed 2 faults"},
	} {
		if out := must(t, strings.Fields(tt.command)...); !strings.Contains(out, tt.want) {
			t.Errorf("%s prints %q, want %q", tt.command, out, tt.want)
		}
	}
}
