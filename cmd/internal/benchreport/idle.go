package main

import (
	"context"
	"fmt"
	"time"
)

var idleFigure = &figure{
	file:   "idle-by-nodes.svg",
	title:  "An idle cluster of five regions in one process",
	xLabel: "nodes",
	yLabel: "% of a core",
}

// idle measures the processor time of `hearsay dev` without any requests.
func (b *bench) idle(ctx context.Context) error {
	const (
		regions = 5
		startUp = 8 * time.Second // until the work of starting has ended
		period  = 3 * time.Second // of the measurement
	)
	for _, nodes := range []int{5, 10, 20} {
		measure := func() ([]float64, error) {
			return withGroup(ctx, func(g *group) ([]float64, error) {
				address := freeAddresses(1 + nodes)[0] // the nodes take the following ports
				_, err := g.start("dev", b.build.program("hearsay"), "dev", "--listen", address, "--data", ".",
					"--regions", fmt.Sprint(regions), "--nodes-per-region", fmt.Sprint(nodes/regions))
				if err != nil {
					return nil, err
				}
				ready := []string{"cluster", "ready", "--wait", patience.String(), "--admin", address}
				if _, _, err := g.run(b.build.program("hearsay"), ready...); err != nil {
					return nil, err
				}
				if err := g.sleep(startUp); err != nil {
					return nil, err
				}
				busy, err := g.cpuUsage(period)
				return []float64{100 * busy}, err
			})
		}
		title := fmt.Sprintf("%% of a core for %d idle nodes", nodes)
		if err := b.compare(ctx, []metric{{title: title, figure: idleFigure, x: nodes}}, []contender{hearsay(measure)}); err != nil {
			return err
		}
	}
	return nil
}
