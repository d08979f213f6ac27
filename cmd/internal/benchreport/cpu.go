package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// awaitCalm waits until the servers are nearly idle, so that no measurement competes with their
// compactions.
func (g *group) awaitCalm() error {
	const period = 400 * time.Millisecond
	idleCores := 0.07 + 0.03*float64(len(g.servers))
	return g.await(func() error {
		busy, err := g.cpuUsage(period)
		if err == nil && busy > idleCores {
			return errors.New("the servers are still busy a minute after the last write")
		}
		return err
	})
}

// cpuUsage returns how many cores the servers use, on average over the next period.
func (g *group) cpuUsage(period time.Duration) (float64, error) {
	before, err := g.cpuTime()
	if err != nil {
		return 0, err
	}
	if err := g.sleep(period); err != nil {
		return 0, err
	}
	after, err := g.cpuTime()
	return float64(after-before) / float64(period), err
}

// cpuTime returns the processor time of all servers.
func (g *group) cpuTime() (total time.Duration, err error) {
	for _, p := range g.servers {
		spent, err := cpuTime(p.Process.Pid)
		if err != nil {
			return 0, err
		}
		total += spent
	}
	return total, nil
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
