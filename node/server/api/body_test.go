package api_test

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"hearsay/node/kv"
	"hearsay/node/server/api"
)

func TestReadAll(t *testing.T) {
	const keep = 1 << 20
	for _, n := range []int{0, 1, 64<<10 - 1, 64 << 10, 64<<10 + 1, keep - 1, keep, keep + 1, 3 * keep} {
		sent := bytes.Repeat([]byte("0123456789abcdef"), n/16+1)[:n]
		for _, size := range []int64{int64(n), int64(n) + 10, -1} {
			data, excess, err := api.ReadAll(iotest.HalfReader(bytes.NewReader(sent)), size, keep)
			if err != nil {
				t.Fatal(err)
			}
			want := sent[:min(n, keep)]
			if !bytes.Equal(data, want) {
				t.Errorf("ReadAll of %d bytes with the size %d returns %d, want the first %d", n, size, len(data), len(want))
			}
			if wantExcess := int64(n - len(want)); excess != wantExcess {
				t.Errorf("ReadAll of %d bytes with the size %d has an excess of %d, want %d", n, size, excess, wantExcess)
			}
			if cap(data) > 2*len(data)+16 { // the allocator rounds sizes up
				t.Errorf("ReadAll of %d bytes with the size %d keeps %d", n, size, cap(data))
			}
		}
	}
}

func TestReadAllRejectsTruncatedBody(t *testing.T) {
	for _, sent := range []string{"", "some"} {
		for _, broken := range []error{io.ErrUnexpectedEOF, errors.New("connection reset")} {
			_, _, err := api.ReadAll(io.MultiReader(strings.NewReader(sent), iotest.ErrReader(broken)), 10, 100)
			var e *kv.Error
			if !errors.As(err, &e) || e.Status != 400 {
				t.Errorf("ReadAll of %q and then %v: %v, want a refusal", sent, broken, err)
			}
		}
	}
}

// endless is a reader that never ends.
type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestReadAllEnds(t *testing.T) {
	_, _, err := api.ReadAll(endless{}, -1, 10)
	var e *kv.Error
	if !errors.As(err, &e) || e.Status != 400 {
		t.Errorf("ReadAll of an endless body: %v, want a refusal", err)
	}
}
