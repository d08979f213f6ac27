package migrate

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"hearsay/node/io/bounded"
)

// A File is a text that can be read more than once, so that a command can check all of it before it
// changes anything. What comes from a pipe is kept in a private temporary file for that.
type File struct {
	name string
	pipe io.ReadCloser // nil for a regular file
	kept *os.File      // what has been read from pipe
	size int64         // of kept
}

// OpenFile returns the file at path, or stdin if path is "-". The caller must close it.
func OpenFile(path string, stdin io.Reader) (f *File, err error) {
	f = &File{name: path}
	if path == "-" {
		f.name = "standard input"
		f.pipe = io.NopCloser(stdin)
	} else if info, err := os.Stat(path); err != nil || info.Mode().IsRegular() {
		return f, err
	} else if info.IsDir() {
		return nil, fmt.Errorf("%s is a directory, want a JSON file", path)
	} else if f.pipe, err = bounded.Open(path); err != nil {
		return nil, err
	}
	if f.kept, err = os.CreateTemp("", "hearsay-input-"); err != nil {
		return nil, errors.Join(fmt.Errorf("keep a copy of %s in TMPDIR: %w", f.name, err), f.pipe.Close())
	}
	// Without a name, the copy disappears even if the command is killed. Windows refuses that, and
	// leaves it to Close.
	_ = os.Remove(f.kept.Name())
	return f, nil
}

// Close releases the file, and removes the copy of a pipe.
func (f *File) Close() {
	if f.pipe != nil {
		f.pipe.Close()
		f.kept.Close()
		_ = os.Remove(f.kept.Name())
	}
}

// read passes the text of f to use, from its beginning and in UTF-8.
func (f *File) read(use func(text io.Reader) error) error {
	var content io.Reader
	if f.pipe != nil {
		content = io.MultiReader(io.NewSectionReader(f.kept, 0, f.size), (*unread)(f))
	} else {
		regular, err := bounded.OpenRegular(f.name)
		if err != nil {
			return err
		}
		defer regular.Close()
		content = regular
	}
	const bufferBytes = 256 << 10
	return use(bounded.TextReader(bufio.NewReaderSize(content, bufferBytes)))
}

// unread reads the part of a pipe that has not been kept yet, and keeps it.
type unread File

func (f *unread) Read(p []byte) (int, error) {
	n, err := f.pipe.Read(p)
	if _, err := f.kept.WriteAt(p[:n], f.size); err != nil {
		return 0, fmt.Errorf("keep a copy of %s: %w; set TMPDIR to a directory with more room", f.name, err)
	}
	f.size += int64(n)
	if errors.Is(err, io.EOF) { // a terminal would wait for more
		f.pipe.Close()
		f.pipe = io.NopCloser(bytes.NewReader(nil))
	}
	return n, err
}

// errorAt returns an error that names the line and the column of a byte of the text. Counting them
// only now keeps valid files fast.
func (f *File) errorAt(offset int64, cause error) error {
	at := textEnd{line: 1}
	err := f.read(func(text io.Reader) error {
		_, err := io.Copy(&at, io.LimitReader(text, offset))
		return err
	})
	if err != nil {
		return fmt.Errorf("%s: %w", f.name, cause)
	}
	return fmt.Errorf("%s:%d:%d: %w", f.name, at.line, at.column+1, cause)
}

// A textEnd is the position after the text that has been written to it.
type textEnd struct{ line, column int }

func (p *textEnd) Write(text []byte) (int, error) {
	if _, last, found := bytes.CutLast(text, []byte("\n")); found {
		p.line += bytes.Count(text, []byte("\n"))
		p.column = len(last)
	} else {
		p.column += len(text)
	}
	return len(text), nil
}
