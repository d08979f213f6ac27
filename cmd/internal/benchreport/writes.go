package main

import (
	"context"
	"fmt"
)

var writesFigure = &figure{
	file:   "writes-by-writers.svg",
	title:  "Synced writes at one node",
	xLabel: "connections",
	yLabel: "writes per second",
}

// writes measures PUT requests at a single node, which syncs each write before acknowledging it.
// Every run starts on an empty disk.
func (b *bench) writes(ctx context.Context) error {
	for _, connections := range []int{1, 8, 64, 256} {
		measure := func() ([]float64, error) {
			return withGroup(ctx, func(g *group) ([]float64, error) {
				nodes, err := startHearsay(g, b.build, loopback)
				if err != nil {
					return nil, err
				}
				return load{method: "PUT", keys: 1_000_000, connections: connections}.run(g, nodes[0].api)
			})
		}
		title := fmt.Sprintf("Synced writes per second, %d at a time", connections)
		metrics := []metric{{title: title, figure: writesFigure, x: connections}}
		if err := b.compare(ctx, metrics, []contender{hearsay(measure)}); err != nil {
			return err
		}
	}
	return nil
}
