package main

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"syscall"
)

var simulatorFigure = &figure{
	file:   "simulator-by-nodes.svg",
	title:  "Memory of the simulator under a light load",
	xLabel: "nodes",
	yLabel: "peak memory in MB",
}

var simulatorSpeed = regexp.MustCompile(`([\d.]+) x-real-time`)

// simulator runs the cases of BenchmarkHealthy in sim/engine, each in a process of its own.
func (b *bench) simulator(ctx context.Context) error {
	for _, c := range []struct {
		load   string
		nodes  int
		figure *figure
	}{
		{load: "writes", nodes: 20},
		{load: "light", nodes: 100, figure: simulatorFigure},
		{load: "light", nodes: 300, figure: simulatorFigure},
		{load: "light", nodes: 1000, figure: simulatorFigure},
	} {
		measure := func() ([]float64, error) {
			return withGroup(ctx, func(g *group) ([]float64, error) {
				pattern := fmt.Sprintf("^BenchmarkHealthy$/^%s$/^nodes=%d$", c.load, c.nodes)
				out, process, err := g.run(b.build.program("engine.test"), "-test.run=^$", "-test.benchtime=1x", "-test.bench", pattern)
				if err != nil {
					return nil, err
				}
				match := simulatorSpeed.FindStringSubmatch(out)
				if match == nil {
					return nil, fmt.Errorf("no benchmark matches %s:\n%s", pattern, out)
				}
				speed, err := strconv.ParseFloat(match[1], 64)
				peakKiB := process.SysUsage().(*syscall.Rusage).Maxrss
				return []float64{speed, float64(peakKiB) * 1024 / 1e6}, err
			})
		}
		name := english.Sprintf("Simulator, %d nodes", c.nodes)
		if c.load == "writes" {
			name += " under writes"
		}
		metrics := []metric{{title: name + ": times real time"}, {title: name + ": peak memory in MB", figure: c.figure, x: c.nodes}}
		if err := b.compare(ctx, metrics, []contender{hearsay(measure)}); err != nil {
			return err
		}
	}
	return nil
}
