package rest

import (
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"strings"

	"hearsay/node/server/api"
)

const (
	// maxMetadataPart is above the limit of metadata, so that the error can state the length.
	maxMetadataPart = 64 << 10
	maxParts        = 1000
)

// parsePut reads a value, or a form with the parts value and metadata. It ignores other parts,
// as the service does. It may return a staged value beside an error.
func (c request) parsePut() (value api.Value, metadata []byte, err error) {
	r := c.r
	// A form with invalid parameters has no boundary, and fails below instead of being stored as a value.
	kind, params, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if kind != "multipart/form-data" {
		value, err = c.Uploads.Read(r.Context(), r.Body, r.ContentLength)
		return value, nil, err
	}
	hasValue := false
	form := multipart.NewReader(endWithError(r.Body), params["boundary"])
	for range maxParts {
		// Raw, because a value is never decoded.
		part, err := form.NextRawPart()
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
			value, err = c.Uploads.Read(r.Context(), part, r.ContentLength)
		case name == "metadata":
			metadata, _, err = api.ReadAll(part, -1, maxMetadataPart)
		}
		if err != nil {
			return value, nil, err
		}
	}
	return value, nil, api.Invalid("the form has more than %d parts", maxParts)
}

// endWithError adds a line end, which some clients omit after the last boundary, and then an
// error. Otherwise multipart would accept a body that ends within a part's headers.
func endWithError(body io.Reader) io.Reader {
	return io.MultiReader(body, strings.NewReader("\r\n"), unexpectedEOF{})
}

type unexpectedEOF struct{}

func (unexpectedEOF) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }
