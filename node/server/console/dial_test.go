package console

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"hearsay/node/client"
)

// requestsReached sends a request to each port of a node whose address is host, and returns how
// many of the three have arrived at the server on the loopback interface.
func requestsReached(t *testing.T, host string, isUp bool) int32 {
	t.Helper()
	var reached atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		reached.Add(1)
		_, _ = io.WriteString(w, "{}")
	}))
	defer server.Close()
	_, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	address := net.JoinHostPort(host, port)
	transport := newTransport()
	transport.DisableKeepAlives = true
	n := newRemoteNode(Ports{Admin: address, API: address}, transport)
	n.isUp = func() bool { return isUp }

	n.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, client.StatusPath, nil))
	n.relay(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/key", nil), n.API)

	forwarded, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		n.forward(ctx, forwarded)
	}()
	user := http.Client{Transport: transport}
	if response, err := user.Get("http://" + forwarded.Addr().String()); err == nil {
		response.Body.Close()
	}
	stop()
	<-ended
	return reached.Load()
}

func TestRequestReachesItsNodeOrFails(t *testing.T) {
	here, elsewhere := net.IPv4(127, 0, 0, 1), net.IPv4(192, 0, 2, 1)
	for _, c := range []struct {
		name      string
		host      string
		addresses []net.IP // of the host's name, once the connection has been made
		isDown    bool
		want      int32
	}{
		{name: "the name has kept its address", host: "localhost", addresses: []net.IP{here}, want: 3},
		{name: "the name has several addresses", host: "localhost", addresses: []net.IP{elsewhere, here}, want: 3},
		{name: "the node is listed by its address", host: "127.0.0.1", want: 3},
		{name: "the node is listed by its port alone", host: "", want: 3},
		{name: "the name has moved while the console was connecting", host: "localhost", addresses: []net.IP{elsewhere}},
		{name: "the name has gone while the console was connecting", host: "localhost"},
		{name: "another node has answered the last poll", host: "127.0.0.1", isDown: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			original := lookUp
			defer func() { lookUp = original }()
			lookUp = func(_ context.Context, _, host string) ([]net.IP, error) {
				if c.addresses == nil {
					return nil, &net.DNSError{Name: host, IsNotFound: true}
				}
				return c.addresses, nil
			}
			if got := requestsReached(t, c.host, !c.isDown); got != c.want {
				t.Errorf("%d of 3 requests have arrived, want %d", got, c.want)
			}
		})
	}
}
