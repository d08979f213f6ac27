package kv

import "fmt"

// Error codes of the Workers KV REST API. CodeInvalid is used wherever Cloudflare does not document
// the code.
const (
	CodeAuthentication    = 10000
	CodeKeyNotFound       = 10009
	CodeInvalid           = 10012
	CodeNamespaceNotFound = 10013
	CodeTitleTaken        = 10014
	CodeTitleMissing      = 10019
	CodeNoKeys            = 10029
	CodeInvalidTTL        = 10034
	CodeQuota             = 10048
)

// Error codes about bookmarks, which Workers KV does not have.
const (
	CodeBookmarkInvalid = 19001 // the bookmark is damaged, or belongs to another cluster
	CodeBehindBookmark  = 19002 // the node does not have all writes of the bookmark yet
)

// The HTTP status codes of an Error.
const (
	statusBadRequest = 400
	statusNotFound   = 404
	statusTooLarge   = 413
	statusURITooLong = 414
)

// An Error is a rejection of a request, worded as Workers KV words it. A rejected request changes
// nothing.
type Error struct {
	Status int    // HTTP status code
	Code   int    // REST API error code
	Reason string // may quote the request, so escape it before use in a header
}

func (e *Error) Error() string { return e.Reason }

func refuse(status, code int, format string, args ...any) error {
	return &Error{Status: status, Code: code, Reason: fmt.Sprintf(format, args...)}
}
