// Package wan emulates a wide-area network for real nodes: the delay and the bandwidth between
// regions, and network faults.
//
// The package carries no traffic. The transport asks a [Network] how long each message takes, and
// holds the message back for that long.
package wan

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"hearsay/node/security/bounded"
	"hearsay/node/wan/latency"
)

// The limits of a Matrix.
const (
	MaxRegions = 64
	MaxRTT     = time.Minute
	MaxMbit    = 100_000 // per second
	minMbit    = 0.01    // per second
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

// Load reads a matrix from a CSV file with the header from,to,rtt_ms or from,to,rtt_ms,mbit_s.
//
// Every pair of regions needs a row. If only one direction has a row, it applies to both. An empty
// mbit_s means no limit, and lines that begin with # are ignored. The bandwidth is shared by all
// nodes of a region that use the same Network.
func Load(path string) (Matrix, error) {
	text, err := bounded.ReadText(path, bounded.MaxConfig)
	if err != nil {
		return Matrix{}, fmt.Errorf("read wan matrix: %w", err)
	}
	return parseMatrix(path, bytes.NewReader(text))
}

// Regions returns the regions in the order in which they first appear. A cluster of n regions uses
// the first n.
func (m Matrix) Regions() []string { return slices.Clone(m.regions) }

// RTT returns the round-trip time, or false if the matrix has no such pair.
func (m Matrix) RTT(from, to string) (time.Duration, bool) {
	r, ok := m.rows[pair{from, to}]
	return r.rtt, ok
}

func parseMatrix(name string, r io.Reader) (Matrix, error) {
	reader := csv.NewReader(r) // it requires each row to have as many fields as the header
	reader.Comment = '#'
	m := Matrix{rows: make(map[pair]row)}
	for header := true; ; header = false {
		fields, err := reader.Read()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return Matrix{}, fmt.Errorf("wan matrix %s: %w", name, err)
		}
		line, _ := reader.FieldPos(0)
		if header {
			columns := []string{"from", "to", "rtt_ms", "mbit_s"}
			if !slices.Equal(fields, columns[:columnMbit]) && !slices.Equal(fields, columns) {
				return Matrix{}, fmt.Errorf("wan matrix %s: line %d: the header must be from,to,rtt_ms, or from,to,rtt_ms,mbit_s",
					name, line)
			}
			continue
		}
		if err := m.add(fields); err != nil {
			return Matrix{}, fmt.Errorf("wan matrix %s: line %d: %w", name, line, err)
		}
	}
	if err := m.fillReverse(); err != nil {
		return Matrix{}, fmt.Errorf("wan matrix %s: %w", name, err)
	}
	return m, nil
}

// The columns of a CSV file. The last one is optional.
const (
	columnFrom = iota
	columnTo
	columnRTT
	columnMbit
)

// add adds one row of a CSV file. Its checks of ranges are negated as a whole, so that they also
// refuse NaN.
func (m *Matrix) add(fields []string) error {
	p := pair{from: fields[columnFrom], to: fields[columnTo]}
	if p.from == p.to {
		return fmt.Errorf("from %q to itself: remove this row, because delays only apply between regions", p.from)
	}
	if _, ok := m.rows[p]; ok {
		return fmt.Errorf("duplicate row from %q to %q", p.from, p.to)
	}

	ms, err := strconv.ParseFloat(fields[columnRTT], 64)
	if err != nil || !(ms >= 0 && ms <= float64(MaxRTT.Milliseconds())) {
		return fmt.Errorf("rtt_ms is %q: give milliseconds from 0 to %d", fields[columnRTT], MaxRTT.Milliseconds())
	}
	r := row{rtt: time.Duration(ms * float64(time.Millisecond)).Round(time.Microsecond)}
	if len(fields) > columnMbit && fields[columnMbit] != "" {
		mbit, err := strconv.ParseFloat(fields[columnMbit], 64)
		if err != nil || !(mbit >= minMbit && mbit <= MaxMbit) {
			return fmt.Errorf("mbit_s is %q: give megabits per second from %v to %d, or leave it empty for no limit",
				fields[columnMbit], minMbit, MaxMbit)
		}
		r.rate = int64(mbit * 1e6 / 8)
	}

	for _, region := range []string{p.from, p.to} {
		if err := latency.CheckRegionName(region); err != nil {
			return err
		}
		if slices.Contains(m.regions, region) {
			continue
		}
		if len(m.regions) == MaxRegions {
			return fmt.Errorf("more than %d regions", MaxRegions)
		}
		m.regions = append(m.regions, region)
	}
	m.rows[p] = r
	return nil
}

// fillReverse fills each missing direction from the opposite one.
func (m *Matrix) fillReverse() error {
	if len(m.regions) == 0 {
		return errors.New("no rows: give one per ordered pair of regions")
	}
	for _, from := range m.regions {
		for _, to := range m.regions {
			p := pair{from, to}
			if _, ok := m.rows[p]; ok || from == to {
				continue
			}
			r, ok := m.rows[pair{from: to, to: from}]
			if !ok {
				return fmt.Errorf("no row between %q and %q", from, to)
			}
			m.rows[p] = r
		}
	}
	return nil
}
