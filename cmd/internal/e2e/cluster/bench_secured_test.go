package cluster

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/node/nodetest"
	"hearsay/node/server/auth"
	"hearsay/store"
)

// BenchmarkSecuredRead measures the processor time that TLS and a token add to a read, and compares
// it with the time that TLS adds to a bare handler. The four servers take turns, and the results
// are medians over the turns. They include the client, which does little more than the system
// calls.
func BenchmarkSecuredRead(b *testing.B) {
	b.Run("all namespaces", func(b *testing.B) { benchSecuredRead(b, nil) })
	b.Run("one title", func(b *testing.B) { benchSecuredRead(b, []string{"bench"}) })
}

func benchSecuredRead(b *testing.B, namespaces []string) {
	tokens := filepath.Join(b.TempDir(), "tokens.json")
	var secret string
	if err := auth.UpdateFile(tokens, func(f *auth.File) (err error) {
		secret, err = f.Create(auth.Token{Name: "bench", Scopes: []auth.Scope{"read"}, Namespaces: namespaces})
		return err
	}); err != nil {
		b.Fatal(err)
	}
	value := make([]byte, 256)
	startNode := func(opts ...nodetest.Option) (addr, path string) {
		n := nodetest.NewCluster(b, append(opts, nodetest.Regions(1))...).Nodes()[0]
		if _, err := nodetest.EnsureNamespace(b.Context(), n, "bench"); err != nil {
			b.Fatal(err)
		}
		key := store.Key{Namespace: benchNamespace(b, n), Name: "k"}
		if _, err := n.Write(b.Context(), []node.Write{{Key: key, Value: value}}); err != nil {
			b.Fatal(err)
		}
		return n.APIAddr(), "/client/v4/accounts/bench/storage/kv/namespaces/" + key.Namespace + "/values/k"
	}
	plain, path := startNode()
	withTokens := func(cfg *nodetest.Config) { cfg.Node.TokensFile = tokens }
	secured, securedPath := startNode(nodetest.TLS(nodetest.NewCerts(b)), withTokens)

	header := headerOf(b, "http://"+plain+path)
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		maps.Copy(w.Header(), header)
		w.Write(value)
	})
	bare := httptest.NewServer(handler)
	bareTLS := httptest.NewTLSServer(handler)
	b.Cleanup(bare.Close)
	b.Cleanup(bareTLS.Close)

	timePlain := timeReads(b, plain, false, path, "", len(value))
	timeSecured := timeReads(b, secured, true, securedPath, "Authorization: Bearer "+secret+"\r\n", len(value))
	timeBare := timeReads(b, bare.Listener.Addr().String(), false, path, "", len(value))
	timeBareTLS := timeReads(b, bareTLS.Listener.Addr().String(), true, path, "", len(value))
	results := map[string][]float64{} // by unit
	measure := func(unit string, turn func() time.Duration) float64 {
		micros := float64(turn()) / float64(time.Microsecond)
		results[unit] = append(results[unit], micros)
		return micros
	}
	for b.Loop() {
		plain := measure("plain-µs", timePlain)
		secured := measure("secured-µs", timeSecured)
		bare := measure("bare-µs", timeBare)
		bareTLS := measure("bare-tls-µs", timeBareTLS)
		excess := (secured - plain) - (bareTLS - bare)
		results["excess-%"] = append(results["excess-%"], 100*excess/plain)
	}
	for unit, all := range results {
		slices.Sort(all)
		b.ReportMetric(all[len(all)/2], unit)
	}
}

// timeReads opens a connection. The returned function sends 500 requests on it, whose responses
// have size bytes, and returns the processor time of the whole process for each request.
func timeReads(b *testing.B, addr string, useTLS bool, path, header string, size int) func() time.Duration {
	b.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		b.Fatal(err)
	}
	if useTLS {
		conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
	}
	b.Cleanup(func() { conn.Close() })
	request := fmt.Appendf(nil, "GET %s HTTP/1.1\r\nHost: %s\r\n%s\r\n", path, addr, header)
	in := bufio.NewReader(conn)
	read := func() error {
		if _, err := conn.Write(request); err != nil {
			return err
		}
		if status, err := in.ReadString('\n'); !strings.HasPrefix(status, "HTTP/1.1 200") {
			return errors.Join(err, errors.New(status))
		}
		for {
			line, err := in.ReadSlice('\n')
			if err != nil {
				return err
			}
			if len(line) == len("\r\n") {
				_, err = in.Discard(size)
				return err
			}
		}
	}
	used := func() time.Duration {
		var usage syscall.Rusage
		if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
			b.Fatal(err)
		}
		return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}
	return func() time.Duration {
		const reads = 500
		before := used()
		for range reads {
			if err := read(); err != nil {
				b.Fatalf("read from %s: %v", addr, err)
			}
		}
		return (used() - before) / reads
	}
}
