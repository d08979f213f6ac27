// Package textbook decides which consistency models allow a small history, written as a textbook
// prints it:
//
//	Ann: W(x)1-----------
//	Ben:   R(x)1 R(x)0
//
// A line is a client, and a column is a moment. W(x)1 writes 1 to the key x, and R(x)1 is a read
// that returns 1. An operation lasts as long as its text, which dashes lengthen. Every key starts
// at 0, which may also be spelled NIL. No key gets the same value twice, so each read names the
// write that it saw. The spellings W(x)=1, W(x,1) and |--Wx1--| mean the same, and a comma may
// follow an operation.
//
// Package consistency checks long histories against the order of their versions. A history from a
// book has no versions, so this package searches for a legal order: one in which each read returns
// the latest write to its key. The models differ only in what that order must respect, and in
// whether all clients share it. The problem is NP-complete for sequential consistency (Gibbons and
// Korach, "Testing Shared Memories", 1997), so a history has at most twelve operations.
package textbook
