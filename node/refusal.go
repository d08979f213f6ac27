package node

import (
	"errors"
	"fmt"
)

// A Refusal is the cause for which a client's request has failed. Its text has no names, numbers or
// advice, so that results can count equal causes. An error with such details wraps its Refusal.
type Refusal string

// The causes for which a view cannot serve a request; see ReadView.Check.
const (
	ErrRecovering Refusal = "the cluster is being recovered"
	ErrNoData     Refusal = "the node does not have the data of its cluster yet"
	// ErrBookmarkBehind means that the node has not yet received all the writes that the client
	// with this bookmark has seen.
	ErrBookmarkBehind Refusal = "behind the bookmark"
	// ErrBookmarkSummarized accompanies ErrBookmarkBehind if the bookmark summarizes writes by a
	// timestamp that the node has not resolved. The node may have those writes, but cannot tell
	// without news of every member.
	ErrBookmarkSummarized Refusal = "the bookmark covers so many writers that it needs news of every member"
	// ErrBookmarkLost means that no node can ever satisfy a bookmark, either because the client may
	// have seen a write that only a removed node had, or because the bookmark was issued before a
	// recovery. The client must continue without a bookmark.
	ErrBookmarkLost Refusal = "bookmark lost"
	ErrTooStale     Refusal = "the node may be staler than the read allows"
	ErrNoLease      Refusal = "the node may lack writes that its region has acknowledged"
)

// The causes that accompany ErrNotReady, apart from ErrRecovering.
const (
	ErrJoining Refusal = "the cluster has not admitted the node yet"
	// ErrNeedsSnapshot means that the node's data may include keys that were deleted long ago.
	ErrNeedsSnapshot  Refusal = "the node is catching up by snapshot"
	ErrDraining       Refusal = "the node is draining"
	ErrLeft           Refusal = "the node has left the cluster"
	ErrDiskFull       Refusal = "the node's disk is full"
	ErrDiskStalled    Refusal = "the node's disk may be stalled"
	ErrClockUnchecked Refusal = "the node has not yet compared its clock with those of other members"
	ErrClockOutvoted  Refusal = "the node's clock differs from its peers' clocks"
	// ErrClockJumped rejects only writes with a TTL, because the node does not know the time from
	// which to count.
	ErrClockJumped Refusal = "the node's clock has jumped"
	ErrRestarting  Refusal = "the node is waiting for its clock to pass the timestamps from before its restart"
)

// The other causes that a node names.
const (
	// ErrTooSoon rejects a write to a key that was last written less than Write.MinInterval ago.
	ErrTooSoon Refusal = "the key was written too recently"
	// ErrRequestReused rejects a write whose Request matches that of the key's current entry, but
	// which asks for a different change.
	ErrRequestReused Refusal = "the request id was used for a different write"
	// ErrUnconfirmed is the cause of an UnconfirmedError.
	ErrUnconfirmed Refusal = "the write did not reach its level in time, and may still take effect"
	ErrQuota       Refusal = "the daily quota is used up"
	// ErrOverloaded means that the node had no room for the request, or for its wait.
	ErrOverloaded Refusal = "the node is overloaded"
	// ErrStopping means that the node is stopping or has stopped. A write that fails with it may
	// still have been accepted.
	ErrStopping Refusal = "the node is stopping"
)

// The causes that a client finds by itself.
const (
	ErrDown           Refusal = "the node is down"
	ErrNoResponse     Refusal = "no response"
	ErrConnectionLost Refusal = "the connection was lost"
)

// refusalCodes has the causes that a node names, with their codes in the HTTP API.
var refusalCodes = [...]struct {
	cause Refusal
	code  string
}{
	{ErrRecovering, "recovering"}, {ErrNoData, "no-data"}, {ErrTooStale, "too-stale"}, {ErrNoLease, "no-lease"},
	{ErrBookmarkBehind, "bookmark-behind"}, {ErrBookmarkSummarized, "bookmark-summarized"}, {ErrBookmarkLost, "bookmark-lost"},
	{ErrJoining, "joining"}, {ErrNeedsSnapshot, "catching-up"}, {ErrDraining, "draining"}, {ErrLeft, "left"}, {ErrRestarting, "restarting"},
	{ErrDiskFull, "disk-full"}, {ErrDiskStalled, "disk-stalled"},
	{ErrClockUnchecked, "clock-unchecked"}, {ErrClockOutvoted, "clock-outvoted"}, {ErrClockJumped, "clock-jumped"},
	{ErrTooSoon, "too-soon"}, {ErrRequestReused, "request-reused"}, {ErrUnconfirmed, "unconfirmed"},
	{ErrQuota, "quota"}, {ErrOverloaded, "overloaded"}, {ErrStopping, "stopping"},
}

func (r Refusal) Error() string { return string(r) }

// Code returns the name of r in the HTTP API, or "" if it has none.
func (r Refusal) Code() string {
	for _, known := range refusalCodes {
		if known.cause == r {
			return known.code
		}
	}
	return ""
}

// ProvesNoEffect reports whether a single write that has failed with r was certainly not stored.
func (r Refusal) ProvesNoEffect() bool {
	return r == ErrDown || (r.Code() != "" && r != ErrUnconfirmed && r != ErrStopping)
}

// RefusalWithCode returns the Refusal that has the given Code, or "".
func RefusalWithCode(code string) Refusal {
	for _, known := range refusalCodes {
		if known.code == code {
			return known.cause
		}
	}
	return ""
}

// RefusalOf returns the first Refusal that err wraps, or else the text of err. It returns "" for
// nil.
func RefusalOf(err error) Refusal {
	if r, ok := errors.AsType[Refusal](err); ok || err == nil {
		return r
	}
	return Refusal(err.Error())
}

// Because returns an error that has the text of err, and wraps both r and err.
func (r Refusal) Because(err error) error { return &explained{cause: r, error: err} }

// NotReady returns an error that wraps r and ErrNotReady, and gives the formatted reason.
func (r Refusal) NotReady(format string, args ...any) error {
	return r.Because(fmt.Errorf("%w: %s", ErrNotReady, fmt.Sprintf(format, args...)))
}

type explained struct {
	error
	cause Refusal
}

func (e *explained) Unwrap() []error { return []error{e.cause, e.error} }
