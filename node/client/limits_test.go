package client

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"hearsay/node/bounded"
)

// A hostileServer responds to every request with its body, or never if that is nil.
type hostileServer struct{ body io.ReadCloser }

func (s hostileServer) RoundTrip(r *http.Request) (*http.Response, error) {
	if s.body == nil {
		<-r.Context().Done()
		return nil, context.Cause(r.Context())
	}
	return &http.Response{StatusCode: http.StatusOK, Body: s.body}, nil
}

func TestHostileListings(t *testing.T) {
	for want, body := range map[string]string{
		"500000 elements": `{"success":true,"result":[` + strings.Repeat("{},", bounded.MaxElements+1) + `{}]}`,
		"the same cursor": `{"success":true,"result":[],"result_info":{"cursor":"c"}}`,
	} {
		c := Client{URL: "http://node", Transport: hostileServer{body: io.NopCloser(strings.NewReader(body))}}
		if _, _, err := c.Account().List(t.Context(), "id", "", "c"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("List = %v, want %q", err, want)
		}
	}
}

func TestSilentBackupEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		silent, _ := io.Pipe()
		for _, body := range []io.ReadCloser{nil, silent} {
			a := Admin{URL: "http://node", Transport: hostileServer{body: body}}
			in, err := a.Backup(t.Context())
			if err == nil {
				_, err = io.ReadAll(in)
			}
			if !strings.Contains(fmt.Sprint(err), "time limit of 5m") {
				t.Errorf("the backup ended with %v, want its time limit", err)
			}
		}
	})
}
