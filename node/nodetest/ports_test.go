package nodetest

import (
	"os"
	"regexp"
	"testing"
)

func TestThreeRegionsOfThreeHaveThePortsOfCompose(t *testing.T) {
	compose, err := os.ReadFile("../../compose.yaml")
	if err != nil {
		t.Fatal(err)
	}
	cfg := Config{Listen: "127.0.0.1:8700", Regions: []string{"us-east", "eu-west", "ap-northeast"}, NodesPerRegion: 3}
	nodes, err := cfg.nodeConfigs()
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		service := regexp.MustCompile(`(?s)\n  ` + n.Name + `:\n.*?ports: \["([\d.]+:\d+)`).FindSubmatch(compose)
		if service == nil || string(service[1]) != n.API {
			t.Errorf("%s listens at %s, but compose.yaml has %q", n.Name, n.API, service)
		}
	}
}
