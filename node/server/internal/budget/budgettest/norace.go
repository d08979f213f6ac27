//go:build !race

package budgettest

const stackInflation = 1
