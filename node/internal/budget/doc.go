// Package budget divides a node's memory and file descriptors among those who
// connect to it, so that no client can exhaust them or lock out another. All
// ports of a node share one [Budget].
//
// # Strangers
//
// A connection is a stranger's until it shows a token or a peer's certificate.
// Strangers share a quarter of the budget, the lobby. A full lobby closes an old
// connection for each new one (lobby.go).
//
// # Accounts
//
// The rest is for tokens, each of which has an account. An account pays
// [ConnBytes] for each connection, [RequestBytes] for each request, and whatever
// a handler passes to [Charge] before it allocates more. If descriptors are
// scarcer than memory, a connection costs more, so that one figure limits both.
//
// An account may borrow what others do not use, up to these marks:
//
//	0                                     3/4         7/8            1
//	├──────────── any request ─────────────┼── small ──┼── reserve ──┤
//
// The reserve is for modest accounts, which hold at most a sixteenth. A charge
// that does not fit waits, and meanwhile sheds connections of the largest account
// as long as that holds more than the charge's own account would (shed.go). This is the
// longest queue drop policy of shared-memory switches (Suter et al., "Design
// Considerations for Supporting TCP with Per-flow Queueing", INFOCOM 1998). It
// gives busy accounts equal shares, however many there are.
//
// # Time
//
// A client must send bodies and read responses at a minimum rate (pace.go), and
// the requests of an account take turns at long computations; see [Compute].
//
// Fixed quotas per token were rejected, because a node with twenty tokens could
// then never accept a bulk write of 100 MB. A reserve without shedding was
// rejected, because a few tokens could fill it.
//
// docs/overload.md lists every charge with its test.
package budget
