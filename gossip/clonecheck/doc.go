// Package clonecheck detects nodes that run on a copied or restored disk.
//
// Such a disk has the ID of a member, but lacks that member's later writes, votes and grants. If
// two nodes ran on copies of one disk, each would also close timestamps below which the other still
// writes. Two mechanisms prevent this. Each boot leaves a nonce in the disk's [History], and
// [Disks] refuses a peer whose history lacks the last boot that was accepted. In addition, a
// restarted node runs a [Check], and closes no timestamp until every other member has accepted its
// disk:
//
//	restarted node n                      each other member
//	  │ ── History ─────────────────────▶ │  Disks.Verify: it contains the last accepted boot
//	  │ ◀── "you closed up to t" ──────── │  Check.Answer: the bound on n's disk is at least t
//	  │ ◀── "I have your writes to 41" ── │  Check.Confirm: n has them too
//	  └ n closes timestamps again
//
// If Verify or Answer fails, it returns [ErrOtherDisk], and the node with that disk shuts down. Of
// two copies, at most one therefore ever closes a timestamp. The section "One disk for each ID" in
// gossip/DESIGN.md lists the cases that are not detected.
package clonecheck
