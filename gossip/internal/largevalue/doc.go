// Package largevalue tracks the transfer of values that are sent in chunks.
//
// The entry of a large value contains only a manifest, which has the value's size and the hash of
// each chunk. Every node downloads the chunks itself. This package does the bookkeeping on both
// sides, while package gossip chooses the peers and the node's driver moves the bytes.
//
//	writer (Offers)                      another node of its region (Transfer)
//	  │ ── Offer(manifest) ────────────▶ │  all chunks are missing
//	  │ ◀── Fetch(pieces) ────────────── │  missing → requested
//	  │ ── Chunk ──────────────────────▶ │  requested → held
//	  │ ◀── Has ──────────────────────── │  all chunks are held
//	  └ the write gets its timestamp
//
// A chunk can be lost, for example when a connection breaks. A timeout cannot tell that from a slow
// link, on which a second request would only add to the delay, so the receiver asks with
// Transfer.Probe instead.
//
// The value is offered before the write gets its timestamp, so a large write does not hold back any
// version vector in its own region. An offer does not wait for a peer that is disconnected or has
// stopped fetching. Other regions download the value after its entry has arrived.
package largevalue
