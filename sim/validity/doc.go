// Package validity has only tests. They run the whole simulated system from scenarios, and check
// that its metrics match theory, that they ignore what should not matter, and that each fault
// costs clients no more than it must. README.md gives the results.
package validity
