package engine

import (
	"slices"

	"hearsay/store"
)

// A directory records which machine runs, or once ran, each node.
type directory struct {
	byID   map[store.NodeID]int
	copies []diskCopy
}

// A diskCopy is a machine that runs on a copy of another machine's disk, and therefore as the same
// node.
type diskCopy struct {
	machine int
	node    store.NodeID
}

// register records that a machine has an empty disk, on which it runs the node id.
func (d *directory) register(machine int, id store.NodeID) {
	d.byID[id] = machine
	d.copies = slices.DeleteFunc(d.copies, func(c diskCopy) bool { return c.machine == machine })
}

func (d *directory) registerCopy(machine int, id store.NodeID) {
	d.copies = append(d.copies, diskCopy{machine: machine, node: id})
}

func (d *directory) runsOnCopy(machine int) bool {
	return slices.ContainsFunc(d.copies, func(c diskCopy) bool { return c.machine == machine })
}

func (d *directory) hasCopyOf(id store.NodeID) bool {
	return slices.ContainsFunc(d.copies, func(c diskCopy) bool { return c.node == id })
}
