package api_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/node/server/api"
)

// A sender is a connection that delivers its body one byte at a time, at a
// fixed interval.
type sender struct {
	*httptest.ResponseRecorder
	every    time.Duration
	left     int
	deadline time.Time
}

func (s *sender) SetReadDeadline(t time.Time) error {
	s.deadline = t
	return nil
}

func (s *sender) Close() error { return nil }

func (s *sender) Read(p []byte) (int, error) {
	if s.left == 0 {
		return 0, io.EOF
	}
	if left := time.Until(s.deadline); s.every > left {
		time.Sleep(left) // virtual time
		return 0, os.ErrDeadlineExceeded
	}
	time.Sleep(s.every) // virtual time
	s.left--
	return 1, nil
}

// TestOnlyTheSendersTimeCounts checks that a slow client is cut off, but that a
// slow node is not held against the client.
func TestOnlyTheSendersTimeCounts(t *testing.T) {
	for _, tt := range []struct {
		every, work time.Duration
		want        error
	}{
		{0, 13 * time.Second, nil},
		{time.Second, 13 * time.Second, nil}, // ten bytes just make it within the grace
		{1001 * time.Millisecond, 0, os.ErrDeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &sender{ResponseRecorder: httptest.NewRecorder(), every: tt.every, left: 10}
			r := httptest.NewRequest("PUT", "/k", s)
			r.Header.Set(api.HeaderNamespace, "n")
			api.ClientPort(nil, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				var err error
				for err == nil {
					time.Sleep(tt.work) // virtual time
					_, err = r.Body.Read(make([]byte, 1))
				}
				if err == io.EOF {
					err = nil
				}
				if !errors.Is(err, tt.want) {
					t.Errorf("a byte every %v to a node that works for %v on each: %v, want %v", tt.every, tt.work, err, tt.want)
				}
			})).ServeHTTP(s, r)
		})
	}
}
