// Package requestlog reads the tables of requests that scenarios replay. docs/workloads.md
// describes their columns.
package requestlog

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"hearsay/node/table"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// Limits of a log.
const (
	MaxBytes   = 2 << 30
	maxRows    = 2_000_000
	maxRegions = 400
)

// A Log is the content of a file.
type Log struct {
	// Rows are in the order of their times, which count from the first one. Their regions are
	// indexes of Regions.
	Rows []sim.Row
	// Start is the time of the first row, as the file has it.
	Start   time.Duration
	Regions []Region
	// Clients has the number of the client of each row, or Anonymous. The numbers are those below
	// NamedClients.
	Clients      []int32
	NamedClients int
	// MayNameClients has the unknown columns of a log that lacks the column client.
	MayNameClients []string
	// Spread says that all times were whole seconds, and that rows were spread evenly over them.
	Spread bool
}

// Anonymous is the client of a row that names none.
const Anonymous = -1

// A Region is a name in the column region.
type Region struct {
	Name string
	Line int // of its first row
}

// Length returns the time of the last row.
func (l *Log) Length() time.Duration { return l.Rows[len(l.Rows)-1].At }

// IsDated reports whether Start is a date or a Unix time, which is assumed from 1973 on. The times
// of other logs count from an unknown moment.
func (l *Log) IsDated() bool { return l.Start >= 100_000_000*time.Second }

// The columns, as indexes of columnNames. The last two are optional.
const (
	timeColumn = iota
	regionColumn
	opColumn
	keyColumn
	sizeColumn
	clientColumn
)

var columnNames = []string{"time", "region", "op", "key", "size", "client"}

// A parser builds a Log row by row.
type parser struct {
	log     Log
	rows    *table.Reader
	columns []int // the position in the file of each of columnNames
	keys    map[string]string
	regions map[string]int16
	clients map[string]int32

	earliest, latest time.Duration // of the rows so far
}

// Parse reads a log. An error begins with the number of its line.
func Parse(from io.Reader) (*Log, error) {
	rows, err := table.NewReader(from, table.Format{
		IsHeader: func(line, _ []string) bool { return table.Has(line, columnNames[:sizeColumn]...) },
		Want:     "the columns time, region, op and key",
	})
	if err != nil {
		return nil, err
	}
	p := &parser{rows: rows, keys: map[string]string{}, regions: map[string]int16{}, clients: map[string]int32{}}
	if p.columns, err = rows.Columns(columnNames...); err != nil {
		return nil, err
	}
	for rows.Next() {
		if err := p.readRow(); err != nil {
			return nil, rows.Errorf("%w", err)
		}
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	log := p.log // a copy, which does not keep the parser in memory
	if log.Rows == nil {
		return nil, rows.Errorf("the log has no requests, want a row for each below the header")
	}
	log.sort()
	if log.countsDays() {
		return nil, rows.Errorf("the times look like a spreadsheet's count of days: format that column as a date with its time, " +
			"or subtract the first time if they are seconds")
	}

	for i, name := range rows.Header {
		if p.columns[clientColumn] < 0 && name != "" && !slices.Contains(p.columns, i) {
			log.MayNameClients = append(log.MayNameClients, name)
		}
	}
	log.NamedClients = len(p.clients)
	log.Spread = log.Start%time.Second == 0 && spreadWholeSeconds(log.Rows)
	return &log, nil
}

// countsDays reports whether the times seem to be days since 1900, for a date from 2009 to 2064.
// Taken as seconds, they would squeeze the whole log into one second.
func (l *Log) countsDays() bool {
	return l.Start >= 40_000*time.Second && l.Start <= 60_000*time.Second && l.Length() > 0 && l.Length() < time.Second
}

func (p *parser) cell(column int) string { return p.rows.Cell(p.columns[column]) }

func (p *parser) readRow() (err error) {
	if len(p.log.Rows) == maxRows {
		return fmt.Errorf("the log has more than %d rows: use a part of it", maxRows)
	}
	var row sim.Row
	if row.At, err = p.time(p.cell(timeColumn)); err != nil {
		return err
	}
	if row.Region, err = p.region(p.cell(regionColumn)); err != nil {
		return err
	}
	if row.Kind, err = parseOp(p.cell(opColumn)); err != nil {
		return err
	}
	key := p.rows.Exact(p.columns[keyColumn])
	if key == "" && row.Kind == consistency.List {
		key = " " // the lowest key that a log can have
	}
	if row.Key, err = p.key(key); err != nil {
		return err
	}
	if row.Size, err = p.size(p.cell(sizeColumn), row.Kind); err != nil {
		return err
	}
	p.log.Rows = append(p.log.Rows, row)
	p.log.Clients = append(p.log.Clients, p.client(p.cell(clientColumn)))
	return nil
}

// time returns the time of a row, unless that makes the log too long.
func (p *parser) time(cell string) (time.Duration, error) {
	at, err := p.instant(cell)
	if err != nil {
		return 0, err
	}
	if p.log.Rows == nil {
		p.earliest, p.latest = at, at
	}
	p.earliest, p.latest = min(p.earliest, at), max(p.latest, at)
	if span := p.latest - p.earliest; span > sim.MaxFor || span < 0 { // negative after an overflow
		return 0, fmt.Errorf("time is more than %.0f hours from that of another row: check that it is in seconds, or use a part of the log",
			sim.MaxFor.Hours())
	}
	return at, nil
}

// region returns the number of a region, whatever the case of its name.
func (p *parser) region(name string) (int16, error) {
	lower := strings.ToLower(name)
	if number, known := p.regions[lower]; known {
		return number, nil
	}
	if len(p.regions) == maxRegions {
		return 0, fmt.Errorf("the log has more than %d regions: map them to those of the topology", maxRegions)
	}
	number := int16(len(p.regions))
	p.regions[lower] = number
	p.log.Regions = append(p.log.Regions, Region{Name: name, Line: p.rows.Line()})
	return number, nil
}

func parseOp(text string) (consistency.Kind, error) {
	for kind := consistency.Put; kind <= consistency.List; kind++ {
		if strings.EqualFold(text, kind.String()) {
			return kind, nil
		}
	}
	return 0, fmt.Errorf("op is %.40q, want get, put, delete or list", text)
}

// key returns one copy of each name, which does not keep the rest of its line in memory.
func (p *parser) key(name string) (string, error) {
	if key, known := p.keys[name]; known {
		return key, nil
	}
	switch {
	case name == "" || len(name) > store.MaxName:
		return "", fmt.Errorf("key has %d bytes, want 1 to %d", len(name), store.MaxName)
	case name == "." || name == ".." || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
		return "", fmt.Errorf(`key is %.40q, want UTF-8 without control characters, other than "." and ".."`, name)
	}
	key := strings.Clone(name)
	p.keys[key] = key
	return key, nil
}

func (p *parser) size(cell string, kind consistency.Kind) (int32, error) {
	switch {
	case table.IsMissing(cell) && kind != consistency.Put:
		return 0, nil
	case p.columns[sizeColumn] < 0:
		return 0, errors.New("a put needs the bytes of its value, but the header has no column size")
	}
	size, err := p.rows.Whole(cell)
	switch {
	case errors.Is(err, table.ErrAmbiguous):
		return 0, fmt.Errorf("size is %.40q, %w", cell, err)
	case err != nil || size < 0 || size > store.MaxValue:
		return 0, fmt.Errorf("size is %.40q, want a number of bytes from 0 to %d", cell, store.MaxValue)
	}
	return int32(size), nil
}

func (p *parser) client(name string) int32 {
	if table.IsMissing(name) {
		return Anonymous
	}
	number, known := p.clients[name]
	if !known {
		number = int32(len(p.clients))
		p.clients[strings.Clone(name)] = number
	}
	return number
}

// spreadWholeSeconds spreads the rows of each second evenly over it, if all times are whole
// seconds. Such a log has rounded its times, and would otherwise be a series of bursts. It reports
// whether it has moved a row.
func spreadWholeSeconds(rows []sim.Row) (moved bool) {
	if slices.ContainsFunc(rows, func(row sim.Row) bool { return row.At%time.Second != 0 }) {
		return false
	}
	for len(rows) > 0 {
		n := 1
		for n < len(rows) && rows[n].At == rows[0].At {
			n++
		}
		for i := range n {
			rows[i].At += time.Duration(i) * time.Second / time.Duration(n)
		}
		moved = moved || n > 1
		rows = rows[n:]
	}
	return moved
}
