package server

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"strings"
	"testing"
	"testing/iotest"

	"go.uber.org/zap"

	"hearsay/node/server/internal/budget"
	"hearsay/node/testsupport/bubble"
)

// A brokenUpstream sends the start of a response, and then fails like a process that has crashed.
type brokenUpstream struct{}

func (brokenUpstream) RoundTrip(*http.Request) (*http.Response, error) {
	body := io.MultiReader(strings.NewReader("the start"), iotest.ErrReader(io.ErrUnexpectedEOF))
	return &http.Response{StatusCode: http.StatusOK, ContentLength: -1, Body: io.NopCloser(body)}, nil
}

// With --chaos, the admin port relays the responses of a child process, such as a backup.
func TestRelayedResponseThatBreaksOffDoesNotLookComplete(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := httpServer(&httputil.ReverseProxy{
			Rewrite:   func(*httputil.ProxyRequest) {},
			Transport: brokenUpstream{},
			ErrorLog:  zap.NewStdLog(zap.NewNop()),
		}, zap.NewNop())
		defer s.Close()
		p := newPipes(0)
		serveHTTP(s, httpListener{Listener: p, budget: budget.New(budget.Limits{Conns: 1024}, zap.NewNop())}, "port", nil)
		near, far := net.Pipe()
		defer near.Close()
		p.conns <- far

		send(t, near, "GET / HTTP/1.1\r\nHost: h\r\n\r\n")
		response, err := http.ReadResponse(bufio.NewReader(near), nil)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if body, err := io.ReadAll(response.Body); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("the client got %q and the error %v, want a broken connection", body, err)
		}
	})
}
