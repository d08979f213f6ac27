// Package overload tests that no client can take a node down. It runs many attacks at once against
// a real node in a cgroup, while a well-behaved client uses the same node. See ../DESIGN.md.
package overload
