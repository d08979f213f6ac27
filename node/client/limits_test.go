package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"hearsay/node/io/bounded"
	"hearsay/node/security/secret"
	"hearsay/node/testsupport/bubble"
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

func accountWithResponse(body string) *Account {
	c := Client{URL: "http://node", Transport: hostileServer{body: io.NopCloser(strings.NewReader(body))}}
	return c.Account()
}

func TestHostileListings(t *testing.T) {
	for want, body := range map[string]string{
		"500000 elements": `{"success":true,"result":[` + strings.Repeat("{},", bounded.MaxElements+1) + `{}]}`,
		"the same cursor": `{"success":true,"result":[],"result_info":{"cursor":"c"}}`,
	} {
		if _, _, err := accountWithResponse(body).List(t.Context(), "id", "", "c"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("List = %v, want %q", err, want)
		}
	}
}

func TestSilentBackupEnds(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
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

func TestResponseLimits(t *testing.T) {
	for excess, want := range map[int64]error{0: nil, 1: bounded.ErrTooLarge} {
		const text = "abc"
		response := &http.Response{Body: io.NopCloser(strings.NewReader(text))}
		if _, err := new(request).readUpTo(response, int64(len(text))-excess); !errors.Is(err, want) {
			t.Errorf("a response %d above the limit: %v, want %v", excess, err, want)
		}

		a := accountWithResponse(`{"success":true,"result":[{"id":"a","title":"b"},{}]}`)
		const size = int64(2*bounded.ItemOverhead + len("a") + len("b")) // the empty namespace counts too
		if _, err := a.namespaces(t.Context(), size-excess); !errors.Is(err, want) {
			t.Errorf("namespaces %d above the limit: %v, want %v", excess, err, want)
		}
	}
}

func TestQuotedTokenIsHidden(t *testing.T) {
	token := secret.New(secret.TokenPrefix)
	_, err := accountWithResponse(`{"errors":[{"message":"rejected ` + token + `"}]}`).Namespaces(t.Context())
	if !strings.Contains(fmt.Sprint(err), "rejected "+secret.Hidden) {
		t.Errorf("the error is %v, want the token hidden", err)
	}
}
