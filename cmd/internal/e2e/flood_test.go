package e2e

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/node/client"
)

// BenchmarkFlood opens 10,000 idle and 5,000 slow connections to one HTTP port of a secured node.
// Meanwhile, and for two seconds afterwards, it keeps making a write, a read, a status request and
// a probe, each on a new connection. It reports how long those took, and the node's peak memory. It
// needs Linux, and a limit of more than 15,000 open files.
func BenchmarkFlood(b *testing.B) {
	for _, port := range []string{"client", "admin", "monitor"} {
		for _, kind := range []string{"handshakes", "headers", "bodies", "bodies-with-token"} {
			b.Run(port+"/"+kind, func(b *testing.B) { benchFlood(b, port, kind) })
		}
	}
}

func benchFlood(b *testing.B, port, kind string) {
	const idle, slow = 10_000, 5_000
	n := startSecuredNode(b)
	secure, err := client.TLSConfig([]byte(readFile(b, n.ca)))
	if err != nil {
		b.Fatal(err)
	}
	urls := map[string]string{"client": n.API, "admin": n.Admin, "monitor": n.Monitor}
	addr := strings.TrimPrefix(urls[port], "https://")
	text := unfinishedText(kind, n.app)
	stall := func(conn net.Conn) {
		if kind != "handshakes" {
			conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}})
		}
		_, _ = io.WriteString(conn, text) // the node may have hung up
	}

	var took []time.Duration
	for b.Loop() {
		done := make(chan struct{})
		measured := make(chan []time.Duration)
		go func() { measured <- n.measure(b, secure, done) }()
		conns := flood(b, addr, idle, func(net.Conn) {})
		conns = append(conns, flood(b, addr, slow, stall)...)
		<-time.After(2 * time.Second)
		close(done)
		took = append(took, <-measured...)
		for _, conn := range conns {
			conn.Close()
		}
	}

	slices.Sort(took)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(len(took)), "requests")
	b.ReportMetric(took[len(took)/2].Seconds()*1000, "median-ms")
	b.ReportMetric(took[len(took)-1].Seconds()*1000, "slowest-ms")
	b.ReportMetric(peakMiB(b, n.pid), "peak-MiB")
}

// unfinishedText returns what a slow connection of the given kind sends before it stalls. That is
// about as much as the node will buffer.
func unfinishedText(kind, token string) string {
	const upload = "PUT /k HTTP/1.1\r\nHost: h\r\nX-KV-Namespace: workers\r\nContent-Length: 200000\r\n"
	padding := strings.Repeat("a", 30<<10)
	switch kind {
	case "handshakes":
		const (
			recordBytes  = 16 << 10
			recordHeader = "\x16\x03\x01\x40\x00" // of a TLS record of recordBytes
			helloHeader  = "\x01\x00\xff\xff"     // of a ClientHello of 64 KiB
		)
		complete := recordHeader + helloHeader + padding[:recordBytes-len(helloHeader)]
		return complete + recordHeader + padding[:15<<10]
	case "headers":
		return "GET / HTTP/1.1\r\nX: " + padding
	case "bodies":
		return upload + "\r\n" + padding
	default:
		return upload + "Authorization: Bearer " + token + "\r\n\r\n" + padding
	}
}

// flood opens count connections, a few at a time, and calls begin for each.
func flood(b *testing.B, addr string, count int, begin func(net.Conn)) []net.Conn {
	const workers = 8
	conns := make([]net.Conn, count)
	var opening sync.WaitGroup
	for first := range workers {
		opening.Go(func() {
			for i := first; i < count; i += workers {
				conn, err := net.DialTimeout("tcp", addr, stopTime)
				if err != nil {
					b.Errorf("connection %d: %v", i, err)
					return
				}
				_ = conn.(*net.TCPConn).SetLinger(0) // frees the port for the next flood
				conn.SetDeadline(time.Now().Add(stopTime))
				begin(conn)
				conns[i] = conn
			}
		})
	}
	opening.Wait()
	return slices.DeleteFunc(conns, func(c net.Conn) bool { return c == nil })
}

// measure makes requests on new connections until done is closed, and returns their durations.
func (n *securedNode) measure(b *testing.B, secure *tls.Config, done <-chan struct{}) (took []time.Duration) {
	ctx := b.Context()
	transport := &http.Transport{TLSClientConfig: secure, DisableKeepAlives: true}
	c := &client.Client{URL: n.API, Token: n.app, Transport: transport}
	admin := &client.Admin{URL: n.Admin, Token: n.ops, Transport: transport}
	monitor := &client.Admin{URL: n.Monitor, Transport: transport}
	for {
		for _, request := range []func() error{
			func() error { _, err := c.Put(ctx, "workers", "new", []byte("v")); return err },
			func() error { _, err := c.Get(ctx, "workers", "new"); return err },
			func() error { _, err := admin.Status(ctx); return err },
			func() error { return monitor.Probe(ctx) },
		} {
			began := time.Now()
			if err := request(); err != nil {
				b.Errorf("during the flood: %v", err)
			}
			took = append(took, time.Since(began))
		}
		select {
		case <-done:
			return took
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// peakMiB returns the most memory that a process has had resident.
func peakMiB(b *testing.B, pid int) float64 {
	status := readFile(b, fmt.Sprintf("/proc/%d/status", pid))
	kib, err := strconv.ParseFloat(regexp.MustCompile(`VmHWM:\s*(\d+)`).FindStringSubmatch(status)[1], 64)
	if err != nil {
		b.Fatal(err)
	}
	return kib / 1024
}
