package scenario

import (
	"bufio"
	"crypto/sha256"
	"encoding/csv"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

// This file reads the CSV files that workload.replay names. replay.go turns them into workloads.

// Logs identifies the request logs of a scenario. Plans and shards carry it instead of the rows.
type Logs struct {
	// Dir is the directory of the scenario. People share scenarios, so a log must be a regular file
	// below it.
	Dir string `yaml:"dir"`
	// SHA256 has the checksum of each log, by its path below Dir. If it is not nil, all other logs
	// are refused.
	SHA256 map[string]string `yaml:"sha256"`

	parsed map[string]*requestLog // by path; all variants and seeds share them
}

// IsZero reports whether l stands for no logs.
func (l Logs) IsZero() bool { return l.Dir == "" }

// Limits of a request log.
const (
	maxLogRows  = 2_000_000
	maxRowBytes = 16 << 10
	maxLogBytes = 2 << 30
)

// A requestLog is the content of a log.
type requestLog struct {
	sha256 string
	// The times of rows count from the first one, and their regions are indexes of regions.
	rows    []sim.Row
	regions []logRegion
	// clients has the number of the client of each row, or anonymous. The numbers are those below
	// namedClients.
	clients      []int32
	namedClients int
	spread       bool // see spreadWholeSeconds
}

const anonymous = -1

// A logRegion is a name in the column region.
type logRegion struct {
	name string
	line int // of its first row
}

// load returns the log at path.
func (l *Logs) load(path string) (*requestLog, error) {
	if log := l.parsed[path]; log != nil {
		return log, nil
	}
	f, size, err := l.open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	// The checksum comes first, so that the errors of somebody else's plan cannot quote a private
	// file.
	hash := sha256.New()
	if _, err := io.Copy(hash, io.NewSectionReader(f, 0, size)); err != nil {
		return nil, err
	}
	sum := hex.EncodeToString(hash.Sum(nil))
	if l.SHA256 != nil && l.SHA256[path] != sum {
		return nil, fmt.Errorf("%s has changed since the original run: restore it, or run the scenario again", f.Name())
	}

	log, err := parseLog(io.NewSectionReader(f, 0, size))
	if err != nil {
		return nil, fmt.Errorf("%s:%w", path, err)
	}
	log.sha256 = sum
	l.parsed[path] = log
	return log, nil
}

func (l *Logs) open(path string) (f *os.File, size int64, err error) {
	if l.Dir == "" {
		return nil, 0, errors.New("only a scenario file can replay a log")
	}
	if !filepath.IsLocal(path) {
		return nil, 0, fmt.Errorf("%q is not a path below the directory of the scenario: move the log there", path)
	}
	if info, err := os.Stat(l.Dir); err == nil && !info.IsDir() { // opening a FIFO would block
		return nil, 0, fmt.Errorf("want the file %s in %q, which is not a directory", path, l.Dir)
	}
	root, err := os.OpenRoot(l.Dir)
	if err != nil {
		return nil, 0, fmt.Errorf("find the directory of %s: %w", path, err)
	}
	defer root.Close()
	info, err := root.Stat(path)
	switch {
	case err != nil:
		return nil, 0, fmt.Errorf("want the file %s in the directory %q: %w", path, l.Dir, errors.Unwrap(err))
	case !info.Mode().IsRegular():
		return nil, 0, fmt.Errorf("%s is not a regular file", path)
	case info.Size() > maxLogBytes:
		return nil, 0, fmt.Errorf("%s is larger than %d GiB: use a part of it", path, maxLogBytes>>30)
	}
	f, err = root.Open(path)
	return f, info.Size(), err
}

// pinned returns l with the checksums of the logs that it has loaded, or the zero value if there
// are none.
func (l *Logs) pinned() Logs {
	if len(l.parsed) == 0 {
		return Logs{}
	}
	sums := map[string]string{}
	for path, log := range l.parsed {
		sums[path] = log.sha256
	}
	return Logs{Dir: l.Dir, SHA256: sums, parsed: l.parsed}
}

// A logParser builds a requestLog line by line.
type logParser struct {
	log     *requestLog
	line    int
	header  []string      // in lower case
	start   time.Duration // the time of the first row
	keys    map[string]string
	regions map[string]int16
	clients map[string]int32
}

// parseLog reads a log. An error begins with the number of its line.
func parseLog(from io.Reader) (*requestLog, error) {
	p := &logParser{log: &requestLog{}, keys: map[string]string{}, regions: map[string]int16{}, clients: map[string]int32{}}
	// Package csv has no limit on a row, and a stray quote would make one row of the whole file. It
	// therefore gets one line at a time.
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, maxRowBytes)
	var line strings.Reader
	records := csv.NewReader(&line)
	records.ReuseRecord = true
	records.TrimLeadingSpace = true
	for p.line = 1; lines.Scan(); p.line++ {
		const byteOrderMark = "\ufeff" // spreadsheets write one
		line.Reset(strings.TrimPrefix(lines.Text(), byteOrderMark))
		record, err := records.Read()
		switch {
		case errors.Is(err, io.EOF): // the line is empty
			continue
		case errors.Is(err, csv.ErrFieldCount):
			err = fmt.Errorf("the row has %d fields, want %d as in the header", len(record), len(p.header))
		case err != nil:
			err = errors.Unwrap(err) // without the position
		case p.header == nil:
			err = p.readHeader(record)
		default:
			err = p.readRow(record)
		}
		if err != nil {
			return nil, fmt.Errorf("%d: %w", p.line, err)
		}
	}

	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return nil, fmt.Errorf("%d: the row is longer than %d KiB: remove the columns that are not needed", p.line, maxRowBytes>>10)
	case err != nil:
		return nil, fmt.Errorf("%d: %w", p.line, err)
	case p.log.rows == nil:
		return nil, fmt.Errorf("%d: the log has no requests, want the header %s and a row for each", p.line, usualHeader)
	}
	p.log.namedClients = len(p.clients)
	p.log.spread = p.start%time.Second == 0 && spreadWholeSeconds(p.log.rows)
	return p.log, nil
}

const usualHeader = "time,region,op,key,size"

func (p *logParser) readHeader(record []string) error {
	for _, name := range record {
		p.header = append(p.header, strings.ToLower(strings.TrimSpace(name)))
	}
	for _, name := range []string{"time", "region", "op", "key"} {
		if !slices.Contains(p.header, name) {
			return fmt.Errorf("the header has no column %s, want one like %s", name, usualHeader)
		}
	}
	return nil
}

func (p *logParser) readRow(record []string) (err error) {
	if len(p.log.rows) == maxLogRows {
		return fmt.Errorf("the log has more than %d rows: use a part of it", maxLogRows)
	}
	cell := func(column string) string {
		if i := slices.Index(p.header, column); i >= 0 {
			return record[i]
		}
		return ""
	}
	var row sim.Row
	if row.At, err = p.time(cell("time")); err != nil {
		return err
	}
	if row.Region, err = p.region(cell("region")); err != nil {
		return err
	}
	if row.Kind, err = parseOp(cell("op")); err != nil {
		return err
	}
	key := cell("key")
	if key == "" && row.Kind == consistency.List {
		key = " " // the lowest key that a log can have
	}
	if row.Key, err = p.key(key); err != nil {
		return err
	}
	if row.Size, err = parseSize(cell("size"), row.Kind); err != nil {
		return err
	}
	p.log.rows = append(p.log.rows, row)
	p.log.clients = append(p.log.clients, p.client(cell("client")))
	return nil
}

// time returns the time since the first row. It avoids floats, which have too few digits for a Unix
// time in nanoseconds.
func (p *logParser) time(text string) (time.Duration, error) {
	at, err := time.ParseDuration(text + "s")
	if err != nil || strings.Trim(text, "0123456789.") != "" {
		return 0, fmt.Errorf("time is %.40q, want seconds, such as 1700000000.25", text)
	}
	if p.log.rows == nil {
		p.start = at
		return 0, nil
	}
	at -= p.start
	switch {
	case at < p.log.length():
		return 0, fmt.Errorf("time goes back by %v: sort the rows", p.log.length()-at)
	case at > sim.MaxFor:
		return 0, fmt.Errorf("time is more than %.0f hours after the first row: check that it is in seconds, or use a part of the log",
			sim.MaxFor.Hours())
	}
	return at, nil
}

// length returns the time of the last row.
func (l *requestLog) length() time.Duration { return l.rows[len(l.rows)-1].At }

func (p *logParser) region(name string) (int16, error) {
	if number, known := p.regions[name]; known {
		return number, nil
	}
	if len(p.regions) == maxRegions {
		return 0, fmt.Errorf("the log has more than %d regions: map them to those of the topology", maxRegions)
	}
	number := int16(len(p.regions))
	p.regions[name] = number
	p.log.regions = append(p.log.regions, logRegion{name: name, line: p.line})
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
func (p *logParser) key(name string) (string, error) {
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

func parseSize(text string, kind consistency.Kind) (int32, error) {
	if text == "" && kind != consistency.Put {
		return 0, nil
	}
	size, err := strconv.ParseInt(text, 10, 32)
	if err != nil || size < 0 || size > store.MaxValue {
		return 0, fmt.Errorf("size is %.40q, want a number of bytes from 0 to %d", text, store.MaxValue)
	}
	return int32(size), nil
}

func (p *logParser) client(name string) int32 {
	if name == "" || name == "-" { // access logs have a hyphen for a missing value
		return anonymous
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
