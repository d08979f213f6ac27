package server_test

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"syscall"
	"testing"
	"time"

	"hearsay/node/client"
)

// BenchmarkSecureRead measures what TLS and a token add to a read, beyond what TLS adds to a bare net/http
// handler. The result, in percent of a read without either, should be at most 10.
//
// Each iteration sends a round of requests to each of the four servers, so that all meet the same
// conditions. The figures are medians over the rounds of the processor time for one request, including
// that of a minimal client. The token is limited to a namespace, which is the more expensive case.
func BenchmarkSecureRead(b *testing.B) {
	const round = 200
	value := make([]byte, 256)
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Write(value) })
	barePlain, bareTLS := httptest.NewServer(handler), httptest.NewTLSServer(handler)
	b.Cleanup(barePlain.Close)
	b.Cleanup(bareTLS.Close)
	secured, plain := newGuardedNode(b), openAndServe(b, config(b.TempDir()))
	c := client.New("http://" + plain.APIAddr())
	if ns, err := c.Account().CreateNamespace(b.Context(), "notes"); err != nil || ns.ID != secured.notes {
		b.Fatalf("create a namespace: %v, %v", ns, err)
	}
	for _, c := range []*client.Client{c, secured.client("write")} {
		if _, err := c.Put(b.Context(), "notes", "k", value); err != nil {
			b.Fatal(err)
		}
	}
	for _, api := range []struct{ name, request string }{
		{"binding", "GET /k HTTP/1.1\r\nHost: kv\r\nX-KV-Namespace: notes\r\n"},
		{"REST", "GET /client/v4/accounts/a/storage/kv/namespaces/" + secured.notes + "/values/k HTTP/1.1\r\nHost: kv\r\n"},
	} {
		b.Run(api.name, func(b *testing.B) {
			reads := []func(){
				newReader(b, barePlain.Listener.Addr().String(), nil, api.request),
				newReader(b, bareTLS.Listener.Addr().String(), &tls.Config{InsecureSkipVerify: true}, api.request),
				newReader(b, plain.APIAddr(), nil, api.request),
				newReader(b, secured.APIAddr(), secured.tls, api.request+secured.bearer("read-notes")+"\r\n"),
			}
			var results [5][]float64
			for b.Loop() {
				var took [4]float64
				for i, read := range reads {
					before := processorTime(b)
					for range round {
						read()
					}
					took[i] = float64(processorTime(b)-before) / round
					results[i] = append(results[i], took[i])
				}
				results[4] = append(results[4], 100*(took[3]-took[2]-(took[1]-took[0]))/took[2])
			}
			b.ReportMetric(0, "ns/op")
			for i, unit := range []string{"bare-ns", "bare-tls-ns", "node-ns", "node-secured-ns", "overhead-%"} {
				slices.Sort(results[i])
				b.ReportMetric(results[i][len(results[i])/2], unit)
			}
		})
	}
}

// newReader connects to addr, with TLS unless secure is nil. It returns a function that sends a request
// with the given header, and reads the response.
func newReader(b *testing.B, addr string, secure *tls.Config, header string) func() {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { conn.Close() })
	if secure != nil {
		conn = tls.Client(conn, secure)
	}
	in, request := bufio.NewReader(conn), fmt.Append(nil, header, "\r\n")
	return func() {
		if _, err := conn.Write(request); err != nil {
			b.Fatal(err)
		}
		resp, err := http.ReadResponse(in, nil)
		if err == nil {
			_, err = io.Copy(io.Discard, resp.Body)
		}
		if err != nil || resp.StatusCode != http.StatusOK {
			b.Fatalf("the response is %v, %v", resp, err)
		}
	}
}

func processorTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
