package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"hearsay/node/testsupport/testenv"
)

const chart = "../../deploy/helm"

// A manifest has the fields of a Kubernetes object that the tests of the chart examine.
type manifest struct {
	Kind     string
	Metadata struct{ Name string }
	Data     map[string]string
	Spec     struct {
		Ingress []struct {
			From  []any
			Ports []struct {
				Port     int
				Protocol string
			}
		}
		Template struct {
			Spec struct {
				Containers []struct {
					Args         []string
					VolumeMounts []struct {
						MountPath string `yaml:"mountPath"`
					} `yaml:"volumeMounts"`
				}
				Volumes []struct {
					Secret struct {
						Mode int `yaml:"defaultMode"`
					}
				}
			}
		}
	}
}

func helm(t *testing.T, args ...string) ([]byte, error) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "helm", args...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return out, errors.New(string(out) + string(exit.Stderr))
	}
	if err != nil {
		t.Fatalf("%v; 'make test-programs' installs Helm", err)
	}
	return out, nil
}

// renderChart returns the objects of the release kv in the namespace shop, by "Kind/name".
func renderChart(t *testing.T, flags ...string) map[string]manifest {
	t.Helper()
	out, err := helm(t, append([]string{"template", "kv", chart, "--namespace", "shop"}, flags...)...)
	if err != nil {
		t.Fatal(err)
	}
	objects := map[string]manifest{}
	documents := yaml.NewDecoder(bytes.NewReader(out))
	for {
		var m manifest
		err := documents.Decode(&m)
		if errors.Is(err, io.EOF) {
			return objects
		}
		if err != nil {
			t.Fatal(err)
		}
		objects[m.Kind+"/"+m.Metadata.Name] = m
	}
}

// TestHelmChart lints and renders the chart. 'make kubernetes-test' runs it.
func TestHelmChart(t *testing.T) {
	testenv.LongOnly(t, "needs Helm")
	t.Parallel()
	const farPeer = "externalPeers={far.example:8702},networkPolicy.peers[0].ipBlock.cidr=192.0.2.0/24"
	for _, values := range []string{"insecure=false", "insecure=true"} {
		t.Run(values, func(t *testing.T) {
			flags := []string{"--set", values + ",serviceMonitor.enabled=true,cacheSizeMiB=256"}
			if _, err := helm(t, append([]string{"lint", "--strict", chart}, flags...)...); err != nil {
				t.Error(err)
			}
			objects := renderChart(t, flags...)
			for _, name := range []string{"StatefulSet/kv-us-east", "StatefulSet/kv-eu-west", "Job/kv-init"} {
				pod := objects[name].Spec.Template.Spec
				if len(pod.Containers) != 1 {
					t.Fatalf("%s has %d containers, want 1", name, len(pod.Containers))
				}
				checkFlagsExist(t, pod.Containers[0].Args)
				secured := values == "insecure=false"
				hasSecrets := len(pod.Volumes) > 0
				if hasSecrets != secured {
					t.Errorf("%s has the volumes %v, want secrets: %t", name, pod.Volumes, secured)
				}
				if secured && slices.Contains(pod.Containers[0].Args, "--insecure") {
					t.Errorf("%s has the argument --insecure", name)
				}
			}
			if _, ok := objects["ServiceMonitor/kv"]; !ok {
				t.Error("there is no ServiceMonitor")
			}
		})
	}
	t.Run("the join list names every pod and the external peers", func(t *testing.T) {
		objects := renderChart(t, "--set-json", `regions=[{"name":"a","replicas":2},{"name":"b","replicas":1}]`, "--set", farPeer)
		want := "kv-a-0.kv-nodes.shop.svc:8702,kv-a-1.kv-nodes.shop.svc:8702,kv-b-0.kv-nodes.shop.svc:8702,far.example:8702"
		if got := objects["ConfigMap/kv-join"].Data["join"]; got != want {
			t.Errorf("join = %s, want %s", got, want)
		}
	})
	t.Run("only a first installation without external peers creates a cluster", func(t *testing.T) {
		for _, flag := range []string{"--is-upgrade", "--set=" + farPeer, "--set=init.enabled=false"} {
			if _, ok := renderChart(t, flag)["Job/kv-init"]; ok {
				t.Errorf("there is an init Job with %s", flag)
			}
		}
	})
	t.Run("the network policy opens only the ports that have sources", func(t *testing.T) {
		for flag, want := range map[string]string{
			"--set=insecure=false": "8701 8704",
			"--set=" + farPeer:     "8701 8702 8702UDP 8704",
			`--set-json=networkPolicy={"clients":[],"admin":[{"podSelector":{}}]}`: "8703 8704",
			"--set=networkPolicy.enabled=false":                                    "",
		} {
			var ports []string
			for _, rule := range renderChart(t, flag)["NetworkPolicy/kv"].Spec.Ingress {
				if len(rule.From) == 0 {
					t.Errorf("%s: the rule for %v admits everybody", flag, rule.Ports)
				}
				for _, p := range rule.Ports {
					ports = append(ports, fmt.Sprint(p.Port, p.Protocol))
				}
			}
			if got := strings.Join(ports, " "); got != want {
				t.Errorf("%s: ports = %q, want %q", flag, got, want)
			}
		}
	})
	t.Run("the second certificate is mounted, and no Secret is open to other users", func(t *testing.T) {
		pod := renderChart(t, "--set=secrets.apiTLS=public")["StatefulSet/kv-us-east"].Spec.Template.Spec
		node := pod.Containers[0]
		checkFlagsExist(t, node.Args)
		dir := node.VolumeMounts[len(node.VolumeMounts)-1].MountPath
		if len(pod.Volumes) != 3 || !slices.Contains(node.Args, "--api-tls-key-file="+dir+"/tls.key") {
			t.Errorf("the pod does not use the certificate: %+v", pod)
		}
		for _, v := range pod.Volumes {
			if v.Secret.Mode != 0o440 {
				t.Errorf("a Secret has the mode %04o, want 0440, about which a node does not warn", v.Secret.Mode)
			}
		}
	})
	t.Run("bad values are rejected", func(t *testing.T) {
		for values, want := range map[string]string{
			`regions=[]`: "regions",
			`regions=[{"name":"a","replicas":1},{"name":"a","replicas":1}]`:     "listed twice",
			`regions=[{"name":"nodes","replicas":1}]`:                           "headless Service",
			`regions=[{"name":"` + strings.Repeat("a", 50) + `","replicas":1}]`: "shorten",
			`regions=[{"name":"a","replica":3}]`:                                "replica",
			`externalPeers=["far.example:8702"]`:                                "networkPolicy.peers",
			`insecure=true,secrets.apiTLS="public"`:                             "needs TLS",
			`externalPeers=["no-port"]`:                                         "externalPeers",
		} {
			if _, err := helm(t, "template", "kv", chart, "--set-json", values); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: error = %v, want one with %q", values, err, want)
			}
		}
	})
}

// checkFlagsExist checks that args are a command of hearsay with flags that it has.
func checkFlagsExist(t *testing.T, args []string) {
	t.Helper()
	cmd, flags, err := newRoot().Find(args)
	if err != nil {
		t.Fatal(err)
	}
	for _, flag := range flags {
		name, _, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		if cmd.Flag(name) == nil {
			t.Errorf("%s has no flag %s", cmd.CommandPath(), flag)
		}
	}
}
