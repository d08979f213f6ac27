package web

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"
)

// An asset is a file of the web UI, with and without gzip. Each form is computed when it is first
// needed, so a server that nobody visits pays nothing.
type asset struct {
	plain, compressed func() ([]byte, error)
	hash              func() string
}

// newAsset returns the asset that read produces.
func newAsset(read func() ([]byte, error)) *asset {
	read = sync.OnceValues(read)
	a := &asset{plain: read}
	a.compressed = sync.OnceValues(func() ([]byte, error) {
		data, err := read()
		if err != nil {
			return nil, err
		}
		return compress(data)
	})
	a.hash = sync.OnceValue(func() string {
		const hashBytes = 12 // enough to tell the versions of a file apart
		data, _ := read()    // serve has already reported an error
		sum := sha256.Sum256(data)
		return fmt.Sprintf("%x", sum[:hashBytes])
	})
	return a
}

// assetOf returns an asset with the given uncompressed content.
func assetOf(data []byte) *asset {
	return newAsset(func() ([]byte, error) { return data, nil })
}

// serve responds with the asset, or with 304 if the browser already has it. File names are the same
// in every version, so the browser must ask each time.
func (a *asset) serve(w http.ResponseWriter, r *http.Request, name string) {
	form := a.plain
	encoding := "identity"
	if acceptsGzip(r) && name != engineFile {
		form = a.compressed
		encoding = "gzip"
	}
	data, err := form()
	if err != nil {
		http.Error(w, name+": "+err.Error(), http.StatusInternalServerError)
		return
	}

	h := w.Header()
	h.Set("Cache-Control", "private, no-cache")
	h.Set("Vary", "Accept-Encoding")
	h.Set("ETag", strconv.Quote(a.hash()+"-"+encoding))
	if encoding == "gzip" {
		h.Set("Content-Encoding", encoding)
	}
	// ServeContent omits the length of encoded content. It does not reset it when If-Match fails,
	// although that response has no body.
	if r.Header.Get("If-Match") == "" {
		h.Set("Content-Length", strconv.Itoa(len(data)))
	}
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(data))
}

// acceptsGzip reports whether the header Accept-Encoding lists gzip with a weight above 0.
func acceptsGzip(r *http.Request) bool {
	for item := range strings.SplitSeq(r.Header.Get("Accept-Encoding"), ",") {
		coding, weight, _ := strings.Cut(strings.ReplaceAll(item, " ", ""), ";q=")
		if strings.EqualFold(coding, "gzip") {
			q, err := strconv.ParseFloat(weight, 64)
			return err != nil || q > 0
		}
	}
	return false
}

func compress(data []byte) ([]byte, error) {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, err := w.Write(data)
	err = errors.Join(err, w.Close())
	return b.Bytes(), err
}
