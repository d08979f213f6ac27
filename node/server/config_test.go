package server_test

import (
	"strings"
	"testing"

	"hearsay/node"
	"hearsay/node/server"
	"hearsay/sim/strategy"
)

func TestConfigValidate(t *testing.T) {
	long := strings.Repeat("x", 65)
	tests := []struct {
		name   string
		change func(*server.Config)
		want   string // in the error; empty for none
	}{
		{"default", func(*server.Config) {}, ""},
		{"longest labels", func(c *server.Config) { c.Cluster, c.Region, c.Name = long[1:], long[1:], long[1:] }, ""},
		{"no Cluster", func(c *server.Config) { c.Cluster = "" }, "Cluster has 0 bytes, must have 1 to 64"},
		{"long Cluster", func(c *server.Config) { c.Cluster = long }, "Cluster has 65 bytes"},
		{"no Region", func(c *server.Config) { c.Region = "" }, "Region"},
		{"long Name", func(c *server.Config) { c.Name = long }, "Name has 65 bytes, must have 0 to 64"},
		{"shortest PropagationBound", func(c *server.Config) { c.Node.PropagationBound = node.MinPropagationBound }, ""},
		{
			"short PropagationBound",
			func(c *server.Config) { c.Node.PropagationBound = node.MinPropagationBound - 1 },
			"PropagationBound is 999.999999ms, must be at least 1s",
		},
		{"NewSpreader", func(c *server.Config) { strategy.NewCluster("epidemic", 0).Configure(&c.Node.Gossip) }, "only the simulator"},
		{"no Admin", func(c *server.Config) { c.Admin = "" }, ""},
		{"no API", func(c *server.Config) { c.API = "" }, "API"},
		{"no port", func(c *server.Config) { c.API = "localhost" }, "must be host:port"},
		{"localhost", func(c *server.Config) { c.API = "localhost:80" }, ""},
		{"IPv6 loopback", func(c *server.Config) { c.Transport.Bind = "[::1]:0" }, ""},
		{"all of 127/8", func(c *server.Config) { c.Transport.Bind = "127.1.2.3:0" }, ""},
		{"every interface", func(c *server.Config) { c.API = ":80" }, "--insecure"},
		{"any address", func(c *server.Config) { c.Admin = "0.0.0.0:80" }, "Admin"},
		{"a private address", func(c *server.Config) { c.Transport.Bind = "10.0.0.1:80" }, "Transport.Bind"},
		{"a name that only begins with localhost", func(c *server.Config) { c.API = "localhost.example:80" }, "--insecure"},
		{"a host name", func(c *server.Config) { c.AllowHosts = []string{"kv.example.com", "localhost"} }, ""},
		{
			"a URL as host name",
			func(c *server.Config) { c.AllowHosts = []string{"http://kv.example.com"} },
			`AllowHosts (--allow-host) has "http://kv.example.com", must be names such as kv.example.com`,
		},
		{"a host name with a port", func(c *server.Config) { c.AllowHosts = []string{"kv.example.com:80"} }, "--allow-host"},
		{"a wildcard as host name", func(c *server.Config) { c.AllowHosts = []string{"*.example.com"} }, "--allow-host"},
		{"an empty host name", func(c *server.Config) { c.AllowHosts = []string{""} }, "--allow-host"},
		{"TLS without tokens", func(c *server.Config) {
			c.API = ":80"
			c.Security = server.SecurityIn("certs", "n")
		}, "set --tokens-file,"},
		{"secured", func(c *server.Config) {
			c.API = ":80"
			c.Security = server.SecurityIn("certs", "n")
			c.TokensFile = "tokens.json"
		}, ""},
		{"insecure", func(c *server.Config) {
			c.API = ":80"
			c.Insecure = true
		}, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			cfg := server.DefaultConfig()
			cfg.Dir = "data"
			cfg.Cluster = "c"
			cfg.Region = "r"
			tt.change(&cfg)
			switch err := cfg.Validate(); {
			case tt.want == "" && err != nil:
				t.Errorf("Validate = %v, want nil", err)
			case tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)):
				t.Errorf("Validate = %v, want an error with %q", err, tt.want)
			}
		})
	}
}
