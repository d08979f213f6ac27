// Package congestion decides how much data may be in flight to one peer.
//
// TCP already shares a link fairly, but it does so by filling every queue on the path, and a lease
// renewal that waits behind those queues arrives too late. A [Window] therefore keeps data at the
// sender until the link is about to need it.
//
//	sender (Window)                 receiver
//	  │ ── data ──────────────────▶ │
//	  │ ── Mark(serial) ──────────▶ │
//	  │ ◀── Echo(serial, time) ──── │  the data has arrived or is lost
//	  └ the window grows or shrinks, depending on how long the mark was queued
//
// A mark is a small message that follows data, and an echo is the receiver's response to it. A ping
// is a mark without data, and a probe is a mark that repeats one whose echo is overdue.
//
// The window aims at a short queueing delay, as in LEDBAT (RFC 6817, section 2.4). If no echo
// arrives, the sender repeats the mark but never the data, like the probe timeout of QUIC (RFC
// 9002, section 6.2). The delay of the empty path is measured again from time to time, as in the
// ProbeRTT state of BBR (Cardwell et al., "BBR: Congestion-Based Congestion Control", 2016).
// Jitter, loss and a slow receiver also delay marks, but a smaller window would not help. Unlike a
// queue, they deliver data in bursts; see burst.go.
//
// The package only counts bytes. Package gossip decides what to send, and what to send again. All
// times are values of clock.Reading.Mono. DESIGN.md has the rules of both, and their limits.
package congestion
