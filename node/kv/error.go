package kv

import "fmt"

// Codes of the REST API. CodeInvalid stands for the codes that the service does not publish.
const (
	CodeKeyNotFound       = 10009
	CodeInvalid           = 10012
	CodeNamespaceNotFound = 10013
	CodeTitleTaken        = 10014
	CodeTitleMissing      = 10019
	CodeNoKeys            = 10029
	CodeInvalidTTL        = 10034
	CodeQuota             = 10048
)

// An Error rejects a request in the words of Workers KV. Nothing was changed.
type Error struct {
	Status int    // of HTTP
	Code   int    // of the REST API
	Reason string // may quote the request, so escape it in a header
}

func (e *Error) Error() string { return e.Reason }

func refuse(status, code int, format string, args ...any) error {
	return &Error{Status: status, Code: code, Reason: fmt.Sprintf(format, args...)}
}
