// Command bundle is the second step of `make engine`. It writes lessons.json to the directory that
// contains engine.wasm, rewrites engine.wasm so that it compresses better, and adds engine.wasm.gz,
// which package web embeds. It must run in the root of the repository, because the lessons quote
// functions from the source.
package main

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"hearsay/sim/lesson"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "bundle:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 1 {
		return errors.New("want one argument: the directory that contains engine.wasm")
	}
	all, err := lesson.All()
	if err != nil {
		return err
	}
	if err := addExcerpts(all, os.DirFS(".")); err != nil {
		return err
	}
	text, err := json.Marshal(all)
	if err != nil {
		return err
	}

	engine := filepath.Join(args[0], "engine.wasm")
	module, err := os.ReadFile(engine)
	if err != nil {
		return err
	}
	module = joinSegments(module)
	compressed, err := compress(module)
	if err != nil {
		return fmt.Errorf("compress %s: %w", engine, err)
	}

	return errors.Join(
		os.WriteFile(filepath.Join(args[0], "lessons.json"), text, 0o644),
		os.WriteFile(engine, module, 0o644),
		os.WriteFile(engine+".gz", compressed, 0o644))
}

// compress returns data in the gzip format, at the highest level.
func compress(data []byte) ([]byte, error) {
	var compressed bytes.Buffer
	w, err := gzip.NewWriterLevel(&compressed, gzip.BestCompression)
	if err != nil {
		return nil, err
	}
	_, writeErr := w.Write(data)
	if err := errors.Join(writeErr, w.Close()); err != nil {
		return nil, err
	}
	return compressed.Bytes(), nil
}

// joinSegments rewrites a module from Go's linker so that all data is in a single segment. The
// linker omits runs of zeros, which produces about 100,000 segments, and after gzip their addresses
// take 170 kB more than the zeros would.
func joinSegments(module reader) []byte {
	const headerBytes, dataSection = 8, 11
	out := append([]byte{}, module.bytes(headerBytes)...)
	for len(module) > 0 {
		id := module.bytes(1)[0]
		section := module.bytes(module.number())
		if id == dataSection {
			section = oneSegment(section)
		}
		out = appendSized(append(out, id), section)
	}
	return out
}

// oneSegment returns a data section that has the same content as section in a single segment.
func oneSegment(section reader) []byte {
	// A segment is encoded as: memory 0, i32.const, the address, end, and the data.
	const i32Const, end = 0x41, 0x0b
	var memory []byte
	for range section.number() {
		section.bytes(2) // the memory and i32.const
		address := section.number()
		section.bytes(1) // end
		data := section.bytes(section.number())
		memory = append(memory, make([]byte, max(address+len(data)-len(memory), 0))...)
		copy(memory[address:], data)
	}
	return appendSized([]byte{1, 0, i32Const, 0, end}, memory)
}

// appendSized appends data with its length in front of it.
func appendSized(to, data []byte) []byte {
	return append(binary.AppendUvarint(to, uint64(len(data))), data...)
}

// A reader is the unread remainder of a module, which is assumed to be valid.
type reader []byte

// bytes reads n bytes.
func (r *reader) bytes(n int) []byte {
	head := (*r)[:n]
	*r = (*r)[n:]
	return head
}

// number reads an integer in the LEB128 encoding.
func (r *reader) number() int {
	value, n := binary.Uvarint(*r)
	r.bytes(n)
	return int(value)
}
