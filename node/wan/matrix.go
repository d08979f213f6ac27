// Package wan emulates a wide-area network for real nodes: the delay and the bandwidth between
// regions, and network faults.
//
// The package carries no traffic. The transport asks a [Network] how long each message takes, and
// holds the message back for that long.
package wan

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/node/io/bounded"
	"hearsay/node/wan/latency"
)

// The limits of a Matrix.
const (
	MaxRegions   = 400
	MaxRTT       = time.Minute
	MaxMbit      = 100_000 // per second
	minMbit      = 0.01    // per second
	MaxFileBytes = 16 << 20
)

// A Matrix has the round-trip time and the bandwidth of each direction between two regions. It is
// immutable. The zero Matrix has no regions, so it adds no delays.
type Matrix struct {
	regions []string
	rows    map[pair]row
}

type row struct {
	rtt  time.Duration
	rate int64 // bytes per second, or 0 for no limit
}

// A pair is a direction between two regions.
type pair struct{ from, to string }

// AWS returns the round trips of package latency, without limits on bandwidth.
func AWS() Matrix {
	m := Matrix{regions: latency.Regions(), rows: make(map[pair]row)}
	for _, from := range m.regions {
		for _, to := range m.regions {
			if rtt, ok := latency.RTT(from, to); ok {
				m.rows[pair{from, to}] = row{rtt: rtt}
			}
		}
	}
	return m
}

// Load reads a matrix from a CSV file, in which every pair of regions needs a round trip. If only
// one direction has one, it applies to both. Lines that begin with # are ignored.
//
// The file is either a square table with the regions along both edges, or a list with the columns
// from, to and rtt_ms. A list may also have mbit_s, which is empty for no limit. That bandwidth is
// shared by all nodes of a region that use the same Network.
func Load(path string) (Matrix, error) { return LoadFirst(path, 0) }

// LoadFirst is like Load, but leaves out all regions after the first n, which may lack round trips.
// If n is not positive, it leaves out none.
func LoadFirst(path string, n int) (Matrix, error) {
	if n <= 0 {
		n = MaxRegions
	}
	content, err := bounded.ReadFile(path, MaxFileBytes)
	if err != nil {
		return Matrix{}, fmt.Errorf("read wan matrix: %w", err)
	}
	all, err := Parse(bytes.NewReader(content))
	if err != nil {
		return Matrix{}, fmt.Errorf("%s:%w", path, err)
	}
	m, err := all.Among(all.regions[:min(n, len(all.regions))])
	if err != nil {
		return Matrix{}, fmt.Errorf("%s has %w", path, err)
	}
	return m, nil
}

// Among returns the part of m that lies between the given regions, or an error if it lacks a pair.
func (m Matrix) Among(regions []string) (Matrix, error) {
	part := Matrix{regions: slices.Clone(regions), rows: map[pair]row{}}
	for _, from := range regions {
		for _, to := range regions {
			r, ok := m.rows[pair{from, to}]
			if !ok {
				r, ok = m.rows[pair{from: to, to: from}]
			}
			if ok {
				part.rows[pair{from, to}] = r
			} else if from != to {
				return Matrix{}, fmt.Errorf("no round trip between %s and %s", from, to)
			}
		}
	}
	return part, nil
}

// Index returns the position of the region that a label stands for, or -1. Case, spaces and
// hyphens do not count.
func Index(regions []string, label string) int {
	name := regionName(label)
	if i := slices.Index(regions, name); i >= 0 {
		return i
	}
	plain := strings.ReplaceAll(name, "-", "")
	return slices.IndexFunc(regions, func(region string) bool { return strings.ReplaceAll(region, "-", "") == plain })
}

// Find returns the region of m that a label stands for; see Index.
func (m Matrix) Find(label string) (region string, ok bool) {
	i := Index(m.regions, label)
	if i < 0 {
		return "", false
	}
	return m.regions[i], true
}

// LimitsBandwidth reports whether some direction has a limit.
func (m Matrix) LimitsBandwidth() bool {
	for _, r := range m.rows {
		if r.rate > 0 {
			return true
		}
	}
	return false
}

// Regions returns the regions in the order in which they first appear. A cluster of n regions uses
// the first n.
func (m Matrix) Regions() []string { return slices.Clone(m.regions) }

// RTT returns the round-trip time, or false if the matrix has no such pair.
func (m Matrix) RTT(from, to string) (time.Duration, bool) {
	r, ok := m.rows[pair{from, to}]
	return r.rtt, ok
}
