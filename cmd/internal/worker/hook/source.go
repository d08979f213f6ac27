package hook

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/go-sourcemap/sourcemap"
)

// A Position is a place in a file. Lines and columns start at 1.
type Position struct {
	File   string `json:"file"`
	Line   int    `json:"line"`
	Column int    `json:"column"`
}

// String returns the position as FILE:LINE.
func (p Position) String() string { return fmt.Sprintf("%s:%d", p.File, p.Line) }

// A Stack has the callers of a KV call, the innermost first. Its positions are in the code that
// ran, which is usually a bundle in a temporary directory.
type Stack []Position

// A Source says where a call is in the original code. Its files are relative to the current
// directory.
type Source struct {
	// Project is the innermost caller in the project's own code. It is zero if no source map leads
	// there.
	Project Position `json:"project,omitzero"`
	// Caller is the next one, which says more if Project is in a wrapper of the binding. It may be
	// zero.
	Caller Position `json:"caller,omitzero"`
	// Library is the call itself if that is in an installed package, and otherwise zero.
	Library Position `json:"library,omitzero"`
}

// A Script says where a piece of code that ran has come from.
type Script struct {
	// Name is the script's file in a Stack.
	Name string
	// File is the path or file URL to which the sources of Map are relative. Without a Map, it is
	// the file that ran unchanged. It is empty if the origin of the script is unknown.
	File string
	Map  json.RawMessage
}

// A script is a Script whose map is parsed when it is first needed.
type script struct {
	Script
	parse func() (*sourcemap.Consumer, error)
}

// maxScriptBytes bounds the scripts of a Log.
const maxScriptBytes = 128 << 20

// AddScript makes a script known to Locate, unless the log is full.
func (l *Log) AddScript(s Script) {
	versions := l.scripts[s.Name]
	if slices.ContainsFunc(versions, func(v *script) bool { return v.File == s.File && bytes.Equal(v.Map, s.Map) }) {
		return
	}
	size := len(s.Name) + len(s.File) + len(s.Map)
	if l.scriptBytes+size > maxScriptBytes {
		if versions != nil { // forget the earlier scripts of this name, which would be mistaken for s
			l.scripts[s.Name] = []*script{{Script: Script{Name: s.Name}}}
		}
		return
	}
	if l.scripts == nil {
		l.scripts = make(map[string][]*script)
	}
	parse := sync.OnceValues(func() (*sourcemap.Consumer, error) { return sourcemap.Parse("", s.Map) })
	l.scripts[s.Name] = append(versions, &script{Script: s, parse: parse})
	l.scriptBytes += size
}

// generated matches the paths in a hidden directory, such as .wrangler or .output.
var generated = regexp.MustCompile(`(^|/)\.[^./][^/]*/`)

// Locate translates a stack with the source maps that the scripts have recorded.
func (l Log) Locate(stack Stack) Source {
	var source Source
	for i, frame := range stack {
		switch p := l.original(frame); {
		case inPackage(p.File), p.File == "" && inPackage(frame.File):
			if i == 0 {
				source.Library = p
			}
		case p.File == "" || generated.MatchString(p.File):
			return source // this frame may be the project's, and its caller would then be the wrong line
		case source.Project.File == "":
			source.Project = p
		default:
			source.Caller = p
			return source
		}
	}
	return source
}

func inPackage(file string) bool { return strings.Contains("/"+file, "/node_modules/") }

// original returns the position of a frame in a file that exists, or zero. If several scripts have
// had the frame's name, they must agree.
func (l Log) original(frame Position) Position {
	var found Position
	for i, s := range l.scripts[frame.File] {
		p := s.original(frame)
		if i > 0 && p != found {
			return Position{}
		}
		found = p
	}
	file, err := relative(found.File)
	if err != nil {
		return Position{}
	}
	found.File = file
	return found
}

// original translates a position in s to one in its source. It returns zero if there is no mapping.
func (s *script) original(frame Position) (p Position) {
	if s.Map == nil {
		return Position{File: pathOf(s.File), Line: frame.Line, Column: frame.Column}
	}
	defer func() { _ = recover() }() // the library does not check the indexes in a map
	m, err := s.parse()
	if err != nil {
		return Position{}
	}
	at := func(column int) Position {
		file, _, line, column, _ := m.Source(frame.Line, column)
		return Position{File: pathOf(file), Line: line, Column: column + 1}
	}
	found := at(frame.Column - 1) // the library counts columns from 0
	// For code without a mapping, the library returns the last mapping of an earlier line, as it
	// does for the column -1.
	inherited := found == at(-1)
	if found.File == "" || found.Line < 1 || inherited {
		return Position{}
	}
	if !filepath.IsAbs(found.File) {
		found.File = filepath.Join(filepath.Dir(pathOf(s.File)), found.File)
	}
	return found
}

// pathOf returns the file that name refers to. name is a file URL, or a path to which Vite may have
// added a query.
func pathOf(name string) string {
	if u, err := url.Parse(name); err == nil && u.Scheme == "file" {
		return u.Path
	}
	path, _, _ := strings.Cut(name, "?")
	return path
}

// relative returns the path of an existing file from the current directory. It resolves links, as
// Node.js does.
func relative(file string) (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return "", err
	}
	if file, err = filepath.EvalSymlinks(file); err != nil {
		return "", err
	}
	return filepath.Rel(dir, file)
}
