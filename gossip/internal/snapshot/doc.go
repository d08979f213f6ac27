// Package snapshot transfers a whole replica, page by page, to a node that cannot catch up from
// logs.
//
// The donor scans its keys in order and keeps accepting writes. Its only state is a [Cursor]. The
// receiver puts the pages in order with [Pages], and package gossip chooses the donor and merges
// them.
//
//	receiver (Pages)                      donor (Cursor)
//	  │ ── Request(number, from, limit) ─▶ │
//	  │ ◀── Page(first keys, vector) ───── │  the version vector from before the scan
//	  │ ◀── Page(next keys) ────────────── │  as many pages as the limit allows
//	  │ ◀── Page(last keys) ────────────── │
//	  └ the receiver adopts the vector, and pulls later writes from the logs
//
// The scan is not atomic, but it covers the vector in the first page: each write that the vector
// covers is on some page, unless a later write has replaced it there. The exception is a tombstone
// that the donor collects during the scan, so the snapshot restarts if a donor's stable timestamp
// passes the first page's resolved timestamp.
package snapshot
