//go:build race

package budgettest

// stackInflation is how much larger stacks are than in a release. The race detector needs larger frames.
const stackInflation = 2
