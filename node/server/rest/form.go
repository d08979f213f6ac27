package rest

import (
	"errors"
	"fmt"
	"io"
	"math"
	"mime"
	"mime/multipart"
	"strings"

	"hearsay/node/server/api"
	"hearsay/node/server/internal/budget"
)

const (
	// maxMetadataPart is how much of the metadata part is kept. It exceeds the limit on metadata,
	// so that the error can report the actual length.
	maxMetadataPart = 64 << 10
	maxParts        = 1000
	// maxPartHeader limits what is read between two parts, including up to 4 KiB of read-ahead.
	// Package multipart alone would accept 10 MiB.
	maxPartHeader = 8 << 10
	// maxContentType is how much of a Content-Type is parsed. Its parameters take twenty times
	// their length, and a boundary has at most 70 bytes.
	maxContentType = 1 << 10
	// formBytes is the memory for the buffers of a form and of its value, and for the parsed header
	// of a part, which can take many times its length.
	formBytes = 512 << 10
)

// parsePut reads the body of a put, which is either a raw value or a multipart form with the parts
// "value" and "metadata". Like Workers KV, it ignores other parts. It may return a staged value
// along with an error, and the caller must then discard the value.
func (req request) parsePut() (value api.Value, metadata []byte, err error) {
	r := req.r
	contentType := r.Header.Get("Content-Type")
	// Ignore the error: a form with invalid parameters has no boundary, so it fails below instead
	// of being stored as a raw value.
	kind, params, _ := mime.ParseMediaType(contentType[:min(len(contentType), maxContentType)])
	if kind != "multipart/form-data" {
		value, err = req.Uploads.ReadBody(r)
		return value, nil, err
	}
	if err := budget.Reserve(r.Context(), formBytes); err != nil {
		return value, nil, err
	}
	defer budget.TryReserve(r.Context(), 0) // the write may wait for other nodes

	hasValue := false
	body := &io.LimitedReader{R: r.Body}
	form := multipart.NewReader(endWithError(body), params["boundary"])
	for range maxParts {
		part, err := nextPart(form, body)
		switch {
		case errors.Is(err, io.EOF) && !hasValue:
			return value, nil, api.Invalid("the form has no part named value")
		case errors.Is(err, io.EOF):
			return value, metadata, nil
		case err != nil:
			return value, nil, api.Invalid("the form could not be read: %v", err)
		}
		switch name := part.FormName(); {
		case name == "value" && hasValue:
			return value, nil, api.Invalid("the form has two parts named value")
		case name == "value":
			hasValue = true
			value, err = req.Uploads.Read(r.Context(), part, r.ContentLength)
		case name == "metadata" && metadata != nil:
			return value, nil, api.Invalid("the form has two parts named metadata")
		case name == "metadata":
			metadata, _, err = api.ReadAll(part, -1, maxMetadataPart)
		default:
			_, _, _ = api.ReadAll(part, 0, 0) // after an error, nextPart fails too
		}
		if err != nil {
			return value, nil, err
		}
	}
	return value, nil, api.Invalid("the form has more than %d parts", maxParts)
}

// nextPart returns the next part of a form that reads from body. The previous part must have been
// read to its end.
func nextPart(form *multipart.Reader, body *io.LimitedReader) (*multipart.Part, error) {
	body.N = maxPartHeader
	part, err := form.NextRawPart() // a value must never be transfer-decoded
	if body.N == 0 {
		const safeKiB = maxPartHeader / 2 / 1024 // the other half may be read-ahead
		return nil, fmt.Errorf("the header of a part is too long; keep it below %d KiB", safeKiB)
	}
	body.N = math.MaxInt64
	return part, err
}

// endWithError appends a line break to body, because some clients omit it after the last boundary.
// It then fails with io.ErrUnexpectedEOF, because package multipart would otherwise accept a body
// that is truncated within a part's headers.
func endWithError(body io.Reader) io.Reader {
	return io.MultiReader(body, strings.NewReader("\r\n"), unexpectedEOF{})
}

type unexpectedEOF struct{}

func (unexpectedEOF) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }
