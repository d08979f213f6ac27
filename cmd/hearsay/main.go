// Command hearsay runs a node or a whole cluster, talks to running nodes, and drives the simulator.
//
// This package only parses flags and prints results. The logic is in node/client, node/nodetest and
// cmd/internal. Start at newRoot in root.go; each command has a constructor such as newKeyPut.
package main

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"os"

	"github.com/spf13/cobra"

	"hearsay/sim/strategy"
)

func main() {
	strategy.Abort = abortSimulation
	http.DefaultTransport.(*http.Transport).Proxy = proxyForTLS
	os.Exit(run(context.Background(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// proxyForTLS obeys HTTPS_PROXY, but not HTTP_PROXY. Nodes without TLS are on a private network,
// which a company's proxy cannot reach, and Docker copies those variables into every container.
func proxyForTLS(r *http.Request) (*url.URL, error) {
	if r.URL.Scheme != "https" {
		return nil, nil
	}
	return http.ProxyFromEnvironment(r)
}

func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	return execute(ctx, newRoot(), args, stdin, stdout, stderr)
}

func execute(ctx context.Context, root *cobra.Command, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	root.SetArgs(args)
	root.SetIn(stdin)
	root.SetOut(escaper{to: stdout, lossy: true})
	root.SetErr(diagnostics(stderr))
	cmd, err := root.ExecuteContextC(ctx)
	return printError(cmd.ErrOrStderr(), cmd, err)
}
