// Package pbs predicts how fresh reads are from the delays of links and disks alone, following Bailis
// et al., "Probabilistically Bounded Staleness for Practical Partial Quorums", VLDB 2012. Reports plot
// this prediction next to the measurement (see [Curve]), and the tests use it to validate the simulator.
//
// # Validation
//
// TestPublishedStaleness runs the delays that Bailis et al. fitted to stores at LinkedIn and Yammer
// through the simulator's links and through package consistency. In the three configurations, 97.1,
// 43.4 and 88.4 % of reads see a write that was just acknowledged. The published figures are 97.4, 43.9
// and 89.3 %.
//
// TestPropagationMatchesLinkDelays simulates a whole cluster. The fraction of fresh reads in other
// regions is within 0.6 percentage points of the prediction.
//
// The command 'hearsay sim calibrate' also runs a scenario on real nodes with the same delays between
// regions, and passes the sync times that it measures to the simulator. The benchmarks in the docs
// directory have the results. These differences are known:
//
//   - Real nodes are 1 to 2 ms slower, because the timers of the emulated network fire up to a
//     millisecond late.
//   - The simulator does not model contention for the CPU, or a disk that several nodes share. Both
//     raise the 99th percentile of real nodes.
//   - Writes are counted only after the membership has settled. That takes about 25 s if regions have
//     two nodes, because each region searches for its nearest tiebreaker. During such a change, a
//     region's writes wait 130 to 260 ms for other regions, for about 3 s.
package pbs
