// Package table reads tables of text as people and their tools save them: with any of the usual
// separators, a title above the header, padded cells and empty rows.
//
// A row is one line. Package csv has no limit on a row, and a stray quote would otherwise make one
// row of the whole file.
package table

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"hearsay/node/io/bounded"
)

// Limits of a table.
const (
	MaxRowBytes = 64 << 10
	// maxHeaderLine is the number of lines, without empty ones, in which the header is sought.
	maxHeaderLine = 100
)

const separators = ",;\t|"

// A Format describes one kind of table.
type Format struct {
	// IsHeader reports whether a line is the header. next is the row below it, or nil.
	IsHeader func(line, next []string) bool
	// Want describes the header in an error, as in "the columns a and b".
	Want string
	// Comments says that lines which begin with # are ignored.
	Comments bool
}

// A Reader returns the rows below the header. Each of its errors begins with the number of a line.
type Reader struct {
	Header []string

	comments bool
	lines    *bufio.Scanner
	scanned  int    // the number of lines so far
	ahead    []line // scanned in search of the header, but not returned yet

	source  strings.Reader // of records
	records *csv.Reader

	current line
	cells   []string // of current, with their padding
	err     error
}

type line struct {
	number int
	text   string
}

// NewReader finds the header, which also determines the separator.
func NewReader(from io.Reader, format Format) (*Reader, error) {
	r := &Reader{comments: format.Comments, lines: bufio.NewScanner(bounded.TextReader(from))}
	r.lines.Buffer(nil, MaxRowBytes)
	r.lines.Split(scanLines)
	r.records = csv.NewReader(&r.source)
	r.records.FieldsPerRecord = -1
	r.records.ReuseRecord = true

	var first []line
	for len(first) < maxHeaderLine && r.scan() {
		first = append(first, r.current)
	}
	for i, candidate := range first {
		for _, separator := range separators {
			r.records.Comma = separator
			r.records.TrimLeadingSpace = separator != '\t'
			if header := r.firstRow(first[i : i+1]); header != nil && format.IsHeader(header, r.firstRow(first[i+1:])) {
				r.Header, r.current, r.ahead = header, candidate, first[i+1:]
				return r, nil
			}
		}
	}

	if err := r.Err(); err != nil {
		return nil, err
	}
	if first == nil {
		return nil, fmt.Errorf("1: the file is empty, want a header with %s", format.Want)
	}
	hasCells := func(l line) bool { return strings.ContainsAny(l.text, separators) }
	likeliest := first[max(0, slices.IndexFunc(first, hasCells))]
	return nil, fmt.Errorf("%d: no line is a header with %s; this one is %.80q", likeliest.number, format.Want, likeliest.text)
}

// scanLines is like bufio.ScanLines, but a lone CR ends a line too, as in Excel's format for the
// Macintosh.
func scanLines(data []byte, atEOF bool) (advance int, token []byte, err error) {
	if i := bytes.IndexAny(data, "\r\n"); i >= 0 && i+1 < len(data) && data[i] == '\r' && data[i+1] != '\n' {
		return i + 1, data[:i], nil
	}
	return bufio.ScanLines(data, atEOF)
}

// scan advances to the next line that is neither blank nor a comment.
func (r *Reader) scan() bool {
	if len(r.ahead) > 0 {
		r.current, r.ahead = r.ahead[0], r.ahead[1:]
		return true
	}
	for r.lines.Err() == nil && r.lines.Scan() { // another Scan would return a part of a long line
		r.scanned++
		r.current = line{number: r.scanned, text: strings.Trim(r.lines.Text(), " ")}
		// Markdown has a line of hyphens and colons below its header.
		isBlank := strings.TrimLeft(r.current.text, separators+" \u00a0\"-:") == ""
		if isComment := r.comments && strings.HasPrefix(r.current.text, "#"); !isBlank && !isComment {
			return true
		}
	}
	return false
}

// split sets r.cells to those of a line. A quote within a cell that has none around it is text.
func (r *Reader) split(text string) (err error) {
	for _, r.records.LazyQuotes = range []bool{false, true} {
		r.source.Reset(text)
		if r.cells, err = r.records.Read(); !errors.Is(err, csv.ErrBareQuote) {
			break
		}
	}
	return err
}

// firstRow returns the cells of the first of lines, or nil if it has none.
func (r *Reader) firstRow(lines []line) (cells []string) {
	if len(lines) == 0 || r.split(lines[0].text) != nil {
		return nil
	}
	for i := range r.cells {
		cells = append(cells, r.Cell(i))
	}
	return cells
}

// Next advances to the next row. It reports false at the end, and after an error.
func (r *Reader) Next() bool {
	for r.err == nil && r.scan() {
		switch {
		case r.split(r.current.text) != nil:
			r.err = r.Errorf("a cell in quotes must end with a quote, in the same line and just before the separator")
		case slices.ContainsFunc(r.cells[min(len(r.Header), len(r.cells)):], hasText):
			r.err = r.Errorf("the row has %d cells, but the header only %d: put a cell that contains %q in quotes",
				len(r.cells), len(r.Header), r.records.Comma)
		case !r.repeatsHeader():
			return true
		}
	}
	return false
}

func hasText(cell string) bool { return strings.TrimSpace(cell) != "" }

// repeatsHeader reports whether the row is the header again, as in files that were concatenated.
func (r *Reader) repeatsHeader() bool {
	return slices.EqualFunc(r.cells, r.Header, func(cell, name string) bool { return strings.TrimSpace(cell) == name })
}

// Err returns the error that ended the rows, or nil.
func (r *Reader) Err() error {
	switch err := r.lines.Err(); {
	case r.err != nil, err == nil:
		return r.err
	case errors.Is(err, bufio.ErrTooLong):
		return fmt.Errorf("%d: the row is longer than %d KiB: remove the columns that are not needed", r.scanned+1, MaxRowBytes>>10)
	default:
		return fmt.Errorf("%d: %w", r.scanned+1, err)
	}
}

// Line returns the number of the row's line, or that of the header before the first row.
func (r *Reader) Line() int { return r.current.number }

// Errorf returns an error that begins with Line.
func (r *Reader) Errorf(format string, args ...any) error {
	return fmt.Errorf("%d: %w", r.Line(), fmt.Errorf(format, args...))
}

// Cell returns a cell of the row without the spaces around it. It is empty if column is negative,
// or if the row ends before it.
func (r *Reader) Cell(column int) string {
	if column < 0 || column >= len(r.cells) {
		return ""
	}
	return strings.TrimSpace(r.cells[column])
}

// Exact is like Cell, but keeps the spaces that are within quotes.
func (r *Reader) Exact(column int) string {
	if column < 0 || column >= len(r.cells) {
		return ""
	}
	if _, at := r.records.FieldPos(column); strings.HasPrefix(r.current.text[at-1:], `"`) {
		return r.cells[column]
	}
	return r.Cell(column)
}

// Columns returns the index of each named column, or -1 if there is none.
func (r *Reader) Columns(names ...string) (indexes []int, err error) {
	for _, name := range names {
		i := Index(r.Header, name)
		if i >= 0 && Index(r.Header[i+1:], name) >= 0 {
			return nil, r.Errorf("the header has the column %s twice: remove one", name)
		}
		indexes = append(indexes, i)
	}
	return indexes, nil
}

// Index returns the index of the first cell with this name, or -1. Only letters and digits count,
// in any case, so that "RTT (ms)" is rtt_ms.
func Index(cells []string, name string) int {
	return slices.IndexFunc(cells, func(cell string) bool { return strings.Map(fold, cell) == strings.Map(fold, name) })
}

func fold(c rune) rune {
	if unicode.IsLetter(c) || unicode.IsDigit(c) {
		return unicode.ToLower(c)
	}
	return -1
}

// Has reports whether cells has all of the names.
func Has(cells []string, names ...string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return Index(cells, name) < 0 })
}
