// Package pbs has only tests, which validate the simulator against Bailis et al.,
// "Probabilistically Bounded Staleness for Practical Partial Quorums", VLDB 2012.
//
// TestPublishedStaleness runs the delays that Bailis et al. fitted to stores at LinkedIn and Yammer
// through the simulator's links and through package consistency. In the three configurations, 97.1,
// 43.4 and 88.4 % of reads see a write that was just acknowledged. The published figures are 97.4,
// 43.9 and 89.3 %.
//
// TestPropagationMatchesLinkDelays simulates a whole cluster. The fraction of fresh reads in other
// regions is within 0.6 percentage points of what the delays of links and disks alone predict.
//
// TestQuorumClientMatchesTheModel gives the same requests to clients that wait for quorums and to
// the paper's model of a Dynamo-style store, and compares their stale reads.
//
// sim/validity has the other comparisons, including those with real nodes.
package pbs
