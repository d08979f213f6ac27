// Package budget is a node's admission control. It keeps those who connect from exhausting the
// node's memory or its file descriptors, and from locking each other out. All ports share one
// [Budget].
//
// Resources are charged to the token that a request presents. A request that finds a resource used
// up waits for it. It needs these, in order:
//
//  1. A pending slot, which lets a new, unauthenticated connection stay open during its handshake
//     and its first header. While none is free, new connections wait in the kernel's queue, unless
//     there is a flood of them (pending.go).
//  2. A connection slot, which lets a token keep one connection open. The connection gives up its
//     pending slot for it, and keeps it until it closes; see [Conn.Admit].
//  3. A call, which is the right to have one request in progress. It includes [CallBytes] of
//     memory; see [Conn.Begin].
//  4. A reservation of memory, if the request needs more than that; see [Reserve].
//  5. A CPU slot, which is the right to use a processor for a long computation; see [Compute].
//
// The last four are semaphores that tokens share by one rule (semaphore.go). A request never waits
// for one while it holds the same or a later one, so requests cannot deadlock. After [MaxWait] it
// is refused, before any of it has been applied. To shed a client is to refuse its request or to
// close its connection; see [Reason].
//
// A request that is stuck waiting for another node or for the disk gives up early if it is in the
// way of others (yield.go).
//
// Nothing else is taken from a token. The node closes an admitted connection only if its client
// misses a deadline (pace.go), or if its token is revoked. The kernel's buffers count towards a
// container's limit too, so socket.go limits them.
//
// # Rejected designs
//
//   - Evicting the connections of the largest token stops every attack, but also lets a small write
//     abort another application's import.
//   - Reserving the worst case of a list or a bulk read refuses half of a burst of small ones on an
//     empty node.
//   - A pending set that only waits lets 4,000 silent connections lock everybody out. One with a
//     short deadline resets most of an honest burst.
//   - A limit on the requests that wait for other nodes fails a quarter of a burst in a healthy
//     cluster.
//   - Fixed quotas leave a node with twenty tokens no room for a bulk write of 100 MB.
//   - In the single queue of golang.org/x/sync/semaphore, one token blocks all others.
package budget
