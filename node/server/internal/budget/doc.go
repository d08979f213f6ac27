// Package budget keeps those who connect to a node from exhausting its memory or its
// file descriptors, and from locking each other out. All ports share one [Budget].
//
// A client that finds something taken waits for it. A request needs these, in order:
//
//  1. A seat in the lobby, until its connection has a place. While the lobby is full,
//     new connections wait in the kernel's queue, unless there is a flood (lobby.go).
//  2. A place, which the connection keeps until it closes; see [Conn.Admit].
//  3. A call, which includes [CallBytes] of memory; see [Conn.Begin].
//  4. Memory, if it needs more than that; see [Reserve].
//  5. Turns on a processor, for long computations; see [Compute].
//
// The last four are semaphores that tokens share by one rule (semaphore.go). A request
// never waits for one while it holds the same or a later one, so requests cannot
// deadlock. After [MaxWait] it is refused, before any of it has been applied.
//
// Nothing is taken away from a token. The node closes a connection that has a place only
// if its client misses a deadline (pace.go), or if its token is revoked. The kernel's
// buffers count towards a container's limit too, so socket.go limits them.
//
// # Rejected designs
//
//   - Evicting the connections of the largest token stops every attack, but also lets a
//     small write abort another application's import.
//   - Reserving the worst case of a list or a bulk read refuses half of a burst of small
//     ones on an empty node.
//   - A lobby that only waits lets 4,000 silent connections lock everybody out. One with
//     a short deadline resets most of an honest burst.
//   - Fixed quotas leave a node with twenty tokens no room for a bulk write of 100 MB.
//   - In the single queue of golang.org/x/sync/semaphore, one token blocks all others.
package budget
