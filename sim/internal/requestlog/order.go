package requestlog

import (
	"cmp"
	"slices"

	"hearsay/sim"
)

// sort orders the rows by time, and makes their times count from the earliest one. Servers write a
// row when its request ends, and log viewers export the newest row first.
//
// Rows with equal times keep their order, or its reverse if the file ends earlier than it begins.
// The clients are numbered anew, so the result is that of the sorted file.
func (l *Log) sort() {
	order := make([]int32, len(l.Rows))
	for i := range order {
		order[i] = int32(i)
	}
	if l.Rows[len(l.Rows)-1].At < l.Rows[0].At {
		slices.Reverse(order)
	}
	slices.SortStableFunc(order, func(a, b int32) int { return cmp.Compare(l.Rows[a].At, l.Rows[b].At) })

	l.Start = l.Rows[order[0]].At
	rows, clients := make([]sim.Row, len(order)), make([]int32, len(order))
	numbers := map[int32]int32{Anonymous: Anonymous}
	for to, from := range order {
		rows[to] = l.Rows[from]
		rows[to].At -= l.Start
		if _, known := numbers[l.Clients[from]]; !known {
			numbers[l.Clients[from]] = int32(len(numbers) - 1)
		}
		clients[to] = numbers[l.Clients[from]]
	}
	l.Rows, l.Clients = rows, clients
}
