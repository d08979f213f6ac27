package wan

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"hearsay/node/table"
	"hearsay/node/wan/latency"
)

// Parse reads a file in one of the formats of Load. The result has only the directions that the
// file gives; see Matrix.Among. An error begins with the number of its line.
func Parse(from io.Reader) (*Matrix, error) {
	p := &parser{Matrix: Matrix{rows: map[pair]row{}}, names: map[string]string{}}
	var err error
	p.table, err = table.NewReader(from, table.Format{
		IsHeader: p.isHeader,
		Want:     "the columns from, to and rtt_ms, or with the regions of a square table",
		Comments: true,
	})
	if err != nil {
		return nil, err
	}
	readHeader, readRow := p.readLabels, p.readSquareRow
	if isList(p.table.Header) {
		readHeader, readRow = p.findColumns, p.readPair
	}
	if err := readHeader(); err != nil {
		return nil, err
	}
	for p.table.Next() {
		if err := readRow(); err != nil {
			return nil, p.table.Errorf("%w", err)
		}
	}
	if err := p.table.Err(); err != nil {
		return nil, err
	}
	if len(p.rows) == 0 {
		return nil, p.table.Errorf("the file has no round trip between two regions")
	}
	return &Matrix{regions: p.regions, rows: p.rows}, nil
}

// A parser builds a Matrix row by row.
type parser struct {
	Matrix
	table   *table.Reader
	columns []int             // of a list: from, to, rtt_ms and mbit_s
	corner  int               // of a square table: the column with the labels of its rows
	names   map[string]string // the region of each label so far
}

func isList(header []string) bool { return table.Has(header, "from", "to", "rtt_ms") }

// isHeader tells the header of a square table from a title by the row below it, which has a label
// and then mostly round trips.
func (p *parser) isHeader(line, next []string) bool {
	if isList(line) {
		return true
	}
	p.corner = slices.IndexFunc(next, isLabel)
	if p.corner < 0 || len(line) < p.corner+3 {
		return false
	}
	cells := next[p.corner+1:]
	if len(cells) == 0 { // the tip of a triangle
		return next[p.corner] == line[p.corner+1]
	}
	roundTrips := slices.DeleteFunc(slices.Clone(cells), isLabel)
	return isLabel(line[p.corner+1]) && isLabel(line[p.corner+2]) && 2*len(roundTrips) > len(cells)
}

func isLabel(cell string) bool {
	return !table.IsMissing(cell) && strings.Trim(withoutUnit(cell), "0123456789.,eE+-") != ""
}

func withoutUnit(cell string) string { return strings.TrimSpace(strings.TrimSuffix(cell, "ms")) }

// readLabels orders the regions of a square table as its header does.
func (p *parser) readLabels() error {
	for _, label := range p.table.Header[p.corner+1:] {
		if _, err := p.region(label); err != nil && label != "" {
			return p.table.Errorf("%w", err)
		}
	}
	return nil
}

// readSquareRow ignores a row without round trips, such as a footnote. Providers also publish 0
// for a pair that they have not measured.
func (p *parser) readSquareRow() error {
	for i := p.corner + 1; i < len(p.table.Header); i++ {
		rtt := p.table.Cell(i)
		if ms, err := p.table.Number(withoutUnit(rtt)); table.IsMissing(rtt) || (err == nil && ms == 0) {
			continue
		}
		if err := p.add(p.table.Cell(p.corner), p.table.Header[i], rtt, ""); err != nil {
			return err
		}
	}
	return nil
}

func (p *parser) findColumns() (err error) {
	p.columns, err = p.table.Columns("from", "to", "rtt_ms", "mbit_s")
	return err
}

func (p *parser) readPair() error {
	cell := func(column int) string { return p.table.Cell(p.columns[column]) }
	return p.add(cell(0), cell(1), cell(2), cell(3))
}

// add adds one direction. It ignores that from a region to itself, and one without a round trip.
func (p *parser) add(from, to, rtt, mbit string) (err error) {
	var direction pair
	if direction.from, err = p.region(from); err != nil {
		return err
	}
	if direction.to, err = p.region(to); err != nil {
		return err
	}
	if direction.from == direction.to || table.IsMissing(rtt) {
		return nil
	}
	if _, ok := p.rows[direction]; ok {
		return fmt.Errorf("the round trip from %s to %s is given twice", direction.from, direction.to)
	}

	ms, err := p.number(withoutUnit(rtt), "milliseconds", 0, float64(MaxRTT.Milliseconds()))
	if err != nil {
		return fmt.Errorf("the round trip from %s to %s is %.40q, %w", direction.from, direction.to, rtt, err)
	}
	r := row{rtt: time.Duration(ms * float64(time.Millisecond)).Round(time.Microsecond)}
	if !table.IsMissing(mbit) {
		perSecond, err := p.number(mbit, "an empty cell for no limit, or megabits per second", minMbit, MaxMbit)
		if err != nil {
			return fmt.Errorf("mbit_s is %.40q, %w", mbit, err)
		}
		r.rate = int64(perSecond * 1e6 / 8)
	}
	p.rows[direction] = r
	return nil
}

func (p *parser) number(cell, unit string, least, most float64) (float64, error) {
	number, err := p.table.Number(cell)
	if errors.Is(err, table.ErrNotANumber) || (err == nil && (number < least || number > most)) {
		return 0, fmt.Errorf("want %s from %v to %v", unit, least, most)
	}
	return number, err
}

// region returns the name for a label, and adds it to the regions if it is new.
func (p *parser) region(label string) (string, error) {
	if name, known := p.names[label]; known {
		return name, nil
	}
	name, known := p.Find(label)
	if !known {
		name = regionName(label)
		switch {
		case name == "":
			return "", fmt.Errorf("a region is labeled %.40q, want a name with letters from a to z", label)
		case len(p.regions) == MaxRegions:
			return "", fmt.Errorf("the file has more than %d regions: remove those that are not needed", MaxRegions)
		}
		p.regions = append(p.regions, name)
	}
	p.names[label] = name
	return name, nil
}

var (
	// finalCode matches the end of a label such as "EU (London) eu-west-2". A code has a hyphen,
	// and is in lower case or ends with a digit, unlike the end of "Saint Jean-Baptiste".
	finalCode = regexp.MustCompile(`[\s()]([a-z]+(?:-[a-z0-9]+)+|[A-Za-z]+(?:-[A-Za-z]*\d*)+\d)\)?$`)
	accents   = regexp.MustCompile(`[\x{300}-\x{36f}]`)
)

// regionName returns the code at the end of a label, or else the closest valid name, such as
// sao-paulo for "São Paulo".
func regionName(label string) string {
	label = accents.ReplaceAllString(norm.NFKD.String(label), "")
	if code := finalCode.FindStringSubmatch(label); code != nil {
		label = code[1]
	}
	return latency.ClosestRegionName(label)
}
