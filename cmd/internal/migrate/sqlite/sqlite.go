// Package sqlite reads the rows of a table from a SQLite file and its write-ahead log. It follows
// https://www.sqlite.org/fileformat2.html, for UTF-8 files and tables with a rowid.
package sqlite

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
)

const (
	maxFile  = 1 << 30 // bytes, because files are read into memory
	maxDepth = 20      // of a tree, as in SQLite

	fileHeader, walHeader, frameHeader = 100, 32, 24 // bytes
	interiorPage, leafPage             = 5, 13
)

var errDamaged = errors.New("the SQLite file is damaged")

// A Row has nil, an int64, a float64 or a string for each column. A blob is a string too.
type Row []any

// ReadTable returns the committed rows of a table, or none if there is no such table. It takes no
// lock, and fails if the write-ahead log changes meanwhile.
func ReadTable(path, table string) ([]Row, error) {
	var contents [3][]byte
	for i, name := range []string{path + "-wal", path, path + "-wal"} {
		if info, err := os.Stat(name); err == nil && info.Size() > maxFile {
			return nil, fmt.Errorf("%s is longer than the limit of %d bytes", name, maxFile)
		}
		var err error
		if contents[i], err = os.ReadFile(name); err != nil && (name == path || !errors.Is(err, fs.ErrNotExist)) {
			return nil, err
		}
	}
	if !bytes.Equal(contents[0], contents[2]) {
		return nil, errors.New("another program writes to the file; stop it and try again")
	}
	return readTable(contents[1], contents[0], table)
}

func readTable(file, wal []byte, table string) ([]Row, error) {
	if len(file) < fileHeader || !bytes.HasPrefix(file, []byte("SQLite format 3\x00")) {
		return nil, errors.New("not a SQLite file")
	}
	size := int(file[16])<<8 | int(file[17])<<16 // the number 1 stands for 65536
	if size < 512 {
		return nil, errDamaged
	}
	db := database{pages: make(map[int][]byte), usable: size - int(file[20]), unread: len(file) + len(wal)}
	for n := 1; n*size <= len(file); n++ {
		db.pages[n] = file[(n-1)*size:]
	}
	db.replay(wal, size)
	for _, row := range db.scan(nil, 1, 0) { // type, name, table, root page, SQL
		if len(row) == 5 && row[0] == "table" && row[1] == table {
			root, _ := row[3].(int64)
			rows := db.scan(nil, int(root), 0)
			return rows, db.err
		}
	}
	return nil, db.err
}

type database struct {
	pages  map[int][]byte // by number, from 1
	usable int            // bytes of each page
	unread int            // bytes that further rows can have, unless cells overlap
	err    error          // once it is set, results have no meaning
}

// replay applies the committed frames of the log. The first wrong checksum or salt ends the log.
func (db *database) replay(wal []byte, pageSize int) {
	if len(wal) < walHeader {
		return
	}
	order := []binary.ByteOrder{binary.LittleEndian, binary.BigEndian}[wal[3]&1]
	var s0, s1 uint32
	sum := func(b []byte) uint64 {
		for ; len(b) > 0; b = b[8:] {
			s0 += order.Uint32(b) + s1
			s1 += order.Uint32(b[4:]) + s0
		}
		return uint64(s0)<<32 | uint64(s1)
	}
	sum(wal[:24])
	var uncommitted [][]byte
	for frame := wal[walHeader:]; len(frame) >= frameHeader+pageSize; frame = frame[frameHeader+pageSize:] {
		sum(frame[:8])
		if sum(frame[frameHeader:][:pageSize]) != binary.BigEndian.Uint64(frame[16:]) || !bytes.Equal(frame[8:16], wal[16:24]) {
			return
		}
		uncommitted = append(uncommitted, frame)
		if commits := binary.BigEndian.Uint32(frame[4:]) != 0; commits {
			for _, f := range uncommitted {
				db.pages[int(binary.BigEndian.Uint32(f))] = f[frameHeader:]
			}
			uncommitted = nil
		}
	}
}

// page returns each page only once, so that a cycle is an error.
func (db *database) page(n int) cursor {
	c := cursor{db.pages[n], &db.err}
	delete(db.pages, n)
	return cursor{c.take(db.usable), &db.err}
}

// scan appends the rows of the tree at page n.
func (db *database) scan(rows []Row, n, depth int) []Row {
	page := db.page(n)
	header := page
	if n == 1 {
		header.take(fileHeader)
	}
	kind, _, cells, _ := header.number(1), header.take(2), header.number(2), header.take(3)
	if kind != interiorPage && kind != leafPage || depth > maxDepth {
		db.err = errDamaged
		return nil
	}
	var lastChild int
	if kind == interiorPage {
		lastChild = header.number(4)
	}
	for ; cells > 0 && db.err == nil; cells-- {
		cell := page
		cell.take(header.number(2))
		if kind == interiorPage {
			rows = db.scan(rows, cell.number(4), depth+1)
		} else {
			rows = append(rows, parseRecord(db.payload(cell)))
		}
	}
	if kind == interiorPage {
		return db.scan(rows, lastChild, depth+1)
	}
	return rows
}

// payload joins the bytes of a leaf cell with those of its overflow pages.
func (db *database) payload(cell cursor) cursor {
	size, _ := cell.varint(), cell.varint()
	if db.unread -= size; db.unread < 0 {
		db.err = errDamaged
	}
	most, least := db.usable-35, (db.usable-12)*32/255-23
	if size <= most {
		return cursor{cell.take(size), &db.err}
	}
	local := least + (size-least)%(db.usable-4)
	if local > most {
		local = least
	}
	b := bytes.Clone(cell.take(local))
	for next := cell.number(4); len(b) < size && db.err == nil; {
		page := db.page(next)
		next = page.number(4)
		b = append(b, page.take(min(size-len(b), db.usable-4))...)
	}
	return cursor{b, &db.err}
}

func parseRecord(body cursor) (row Row) {
	peek := body
	types := cursor{body.take(peek.varint()), body.err}
	types.varint()
	for len(types.rest) > 0 {
		var value any
		switch t := types.varint(); {
		case t >= 12:
			value = string(body.take((t - 12) / 2))
		case t == 8 || t == 9:
			value = int64(t - 8)
		case t == 7:
			value = math.Float64frombits(bigEndian(body.take(8)))
		case 1 <= t && t <= 6:
			n := []int{1, 2, 3, 4, 6, 8}[t-1]
			value = int64(bigEndian(body.take(n))) << (64 - 8*n) >> (64 - 8*n) // keeps the sign
		case t != 0:
			*body.err = errDamaged
		}
		row = append(row, value)
	}
	return row
}

// A cursor sets *err when it is read beyond its end.
type cursor struct {
	rest []byte
	err  *error
}

func (c *cursor) take(n int) (b []byte) {
	if n < 0 || n > len(c.rest) {
		*c.err = errDamaged
		return nil
	}
	b, c.rest = c.rest[:n], c.rest[n:]
	return b
}

func (c *cursor) number(size int) int { return int(bigEndian(c.take(size))) }

func (c *cursor) varint() (n int) {
	for range 8 {
		b := c.number(1)
		if n = n<<7 | b&0x7f; b < 0x80 {
			return n
		}
	}
	return n<<8 | c.number(1)
}

func bigEndian(b []byte) (n uint64) {
	for _, x := range b {
		n = n<<8 | uint64(x)
	}
	return n
}
