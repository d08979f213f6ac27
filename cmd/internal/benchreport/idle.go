package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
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
				dev, err := g.start("dev", b.build.program("hearsay"), "dev", "--listen", address, "--data", ".",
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
				busy, err := g.cpuUsage(dev.Process.Pid, period)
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

// cpuUsage returns how many cores a process uses, on average over the next period.
func (g *group) cpuUsage(pid int, period time.Duration) (float64, error) {
	before, err := cpuTime(pid)
	if err != nil {
		return 0, err
	}
	if err := g.sleep(period); err != nil {
		return 0, err
	}
	after, err := cpuTime(pid)
	return float64(after-before) / float64(period), err
}

// cpuTime returns the processor time of a process's threads. It reads the scheduler's statistics,
// because /proc/PID/stat counts only in steps of 10 ms.
func cpuTime(pid int) (total time.Duration, err error) {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid)) // the pattern is valid
	if len(files) == 0 {
		return 0, fmt.Errorf("/proc has no scheduler statistics for process %d", pid)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return 0, err
		}
		var nanoseconds int64
		if _, err := fmt.Sscan(string(text), &nanoseconds); err != nil {
			return 0, fmt.Errorf("%s: %w", file, err)
		}
		total += time.Duration(nanoseconds)
	}
	return total, nil
}
