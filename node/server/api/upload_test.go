package api_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"

	"hearsay/node"
	"hearsay/node/server/api"
	"hearsay/node/server/api/apitest"
	"hearsay/store"
)

func uploads(t *testing.T) (*apitest.Backend, *api.Uploads) {
	b := apitest.New(t)
	return b, api.NewUploads(b.Staging())
}

// A value of any length is read back intact, and its length determines where it is stored.
func TestUploadOfEveryLength(t *testing.T) {
	b, u := uploads(t)
	for _, n := range []int{
		0, 1,
		store.MaxInline, store.MaxInline + 1,
		128 << 10, 128<<10 + 1, // one piece
		9 * store.ChunkBytes, 9*store.ChunkBytes + 1,
		3<<20 + 7, node.MaxValue,
	} {
		sent := bytes.Repeat([]byte("0123456789abcde"), n/15+1)[:n]
		for _, size := range []int64{int64(n), -1, int64(n) + 1000} {
			v, err := u.Read(t.Context(), iotest.HalfReader(bytes.NewReader(sent)), size)
			if err != nil || v.Excess != 0 {
				t.Fatalf("Read of %d bytes with the size %d: %d excess, %v", n, size, v.Excess, err)
			}
			if staged, want := v.Manifest != nil, n > store.MaxInline; staged != want {
				t.Fatalf("Read of %d bytes with the size %d stages them: %v, want %v", n, size, staged, want)
			}
			w := httptest.NewRecorder()
			e := &store.Entry{Value: v.Value, Manifest: v.Manifest}
			if err := api.NewFrontend(b, api.Options{}).WriteValue(w, httptest.NewRequest("GET", "/", nil), e); err != nil {
				t.Error(err)
			}
			if got := w.Body.Bytes(); !bytes.Equal(got, sent) {
				t.Errorf("a value of %d bytes with the size %d comes back as %d, want the same", n, size, len(got))
			}
			if v.Manifest != nil && v.Manifest.Validate() != nil {
				t.Errorf("manifest of %d bytes: %v", n, v.Manifest.Validate())
			}
			u.Discard(v.Manifest)
		}
	}
	wantNothingStaged(t, b)
}

func wantNothingStaged(t *testing.T, b *apitest.Backend) {
	t.Helper()
	if left := b.Uploads(); len(left) > 0 {
		t.Errorf("%d uploads are left, want none", len(left))
	}
}

func TestTooLongAnUploadLeavesNothing(t *testing.T) {
	b, u := uploads(t)
	const size = node.MaxValue + 5
	got, err := u.Read(t.Context(), io.LimitReader(endless{}, size), -1)
	if err != nil {
		t.Fatal(err)
	}
	if want := (api.Value{Excess: size}); !reflect.DeepEqual(got, want) {
		t.Errorf("Read = %d bytes, manifest %v, %d excess, want all as excess", len(got.Value), got.Manifest, got.Excess)
	}
	wantNothingStaged(t, b)
}

func TestBrokenUploadLeavesNothing(t *testing.T) {
	b, u := uploads(t)
	body := io.MultiReader(io.LimitReader(endless{}, 300<<10), iotest.ErrReader(errors.New("broken")))
	_, err := u.Read(t.Context(), body, 1<<20)
	refusalReason(t, err, 400)
	wantNothingStaged(t, b)
}

func TestStageAndDropLarge(t *testing.T) {
	b, u := uploads(t)
	large := make([]byte, store.MaxInline+1)
	original := []node.Write{{Value: large}, {Value: []byte("small")}, {Value: large}}
	ws, err := u.StageLarge(t.Context(), original)
	if err != nil {
		t.Fatal(err)
	}
	for i, w := range ws {
		isLarge := len(original[i].Value) > store.MaxInline
		if staged := w.Manifest != nil; staged != isLarge {
			t.Errorf("write %d is staged: %v, want %v", i, staged, isLarge)
		}
		if isLarge && w.Value != nil {
			t.Errorf("write %d still has its value", i)
		}
	}
	if err := api.DropLarge(b.Staging(), ws); err != nil {
		t.Fatal(err)
	}
	wantNothingStaged(t, b)
}

// A corrupt value never arrives in full.
func TestCorruptValueIsBrokenOff(t *testing.T) {
	b, u := uploads(t)
	const n = 96*store.ChunkBytes + store.ChunkBytes/2
	v, err := u.Read(t.Context(), io.LimitReader(endless{}, n), n)
	if err != nil {
		t.Fatal(err)
	}
	if err := b.Staging().Stage(v.Manifest.Upload, n-1, []byte{0xff}); err != nil {
		t.Fatal(err)
	}
	reported := make(chan error, 1)
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		report := func(_ *http.Request, err error) { reported <- err }
		if err := api.NewFrontend(b, api.Options{Report: report}).WriteValue(w, r, &store.Entry{Manifest: v.Manifest}); err != nil {
			t.Error(err)
		}
	}))
	defer srv.Close()
	res, err := http.Get(srv.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if got, err := io.ReadAll(res.Body); err == nil || len(got) >= n {
		t.Errorf("a corrupt value of %d bytes: %d bytes and %v, want an end before the last", int(n), len(got), err)
	}
	srv.Close() // waits for the handler
	select {
	case err := <-reported:
		if !strings.Contains(err.Error(), "chunk 96 of "+v.Manifest.Upload.String()+" is corrupt") {
			t.Errorf("reported %v, want which chunk is corrupt", err)
		}
	default:
		t.Error("nothing is reported")
	}
}

// A failingWriter is the response writer of a client that has disconnected.
type failingWriter struct{ *httptest.ResponseRecorder }

func (failingWriter) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

func TestDisconnectedClientIsNotReported(t *testing.T) {
	b, u := uploads(t)
	v, err := u.Read(t.Context(), io.LimitReader(endless{}, 1<<20), -1)
	if err != nil {
		t.Fatal(err)
	}
	report := func(_ *http.Request, err error) { t.Errorf("reported %v, want nothing", err) }
	f := api.NewFrontend(b, api.Options{Report: report})
	w := failingWriter{httptest.NewRecorder()}
	if err := f.WriteValue(w, httptest.NewRequest("GET", "/", nil), &store.Entry{Manifest: v.Manifest}); err != nil {
		t.Error(err)
	}
}
