package experiment

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"unicode"

	"hearsay/node/io/atomicfile"
	"hearsay/sim/scenario"
)

// This file decides where results may go. A scenario can come from a stranger, together with a
// directory of its earlier results, so neither its text nor a link in that directory may lead to
// the user's other files. Three rules ensure that:
//
//   - Text from a file enters a path only through fileName.
//   - Each directory that hearsay names is created by makeResultDir, which refuses a link. The
//     directories that the user names, and out, may be links.
//   - Files are written under a new name and then renamed, which replaces a link instead of
//     following it.

// maxFileName limits the result of fileName, in bytes. File systems allow 255, and the rest is for
// suffixes.
const maxFileName = 200

// fileName joins its arguments with hyphens to the name of a single file. Whatever they contain,
// the name has no slash and no unprintable character, and does not begin with a dot.
func fileName(first string, more ...string) string {
	name := strings.Join(append([]string{first}, more...), "-")
	name = strings.Map(func(r rune) rune {
		if r == '/' || !unicode.IsPrint(r) {
			return '-'
		}
		return r
	}, name)
	if name == "" || name[0] == '.' {
		name = "_" + name
	}
	return strings.ToValidUTF8(name[:min(len(name), maxFileName)], "") // the cut may split a character
}

// baseName returns the name of a file without its directory and extension.
func baseName(path string) string { return strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)) }

// makeResultDir creates dir and its parents. It fails if dir itself is a symbolic link.
func makeResultDir(dir string) error {
	if info, err := os.Lstat(dir); err == nil && info.Mode().Type() == fs.ModeSymlink {
		return linkError(dir)
	}
	return os.MkdirAll(dir, 0o755)
}

// checkWritable fails if this process cannot create a file in dir. An earlier run under sudo leaves
// such a directory.
func checkWritable(dir string) error {
	const mayWrite = 2 // W_OK of access(2)
	if err := syscall.Access(dir, mayWrite); err != nil {
		return fmt.Errorf("%s is not writable: %w", dir, err)
	}
	return nil
}

// CheckDir fails if this process can neither write to dir nor create it. It creates nothing.
func CheckDir(dir string) error {
	if dir == "" {
		return errors.New("the name of the directory is empty")
	}
	switch info, err := os.Stat(dir); {
	case errors.Is(err, fs.ErrNotExist) && filepath.Dir(dir) != dir:
		return CheckDir(filepath.Dir(dir))
	case err != nil:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s is not a directory", dir)
	}
	return checkWritable(dir)
}

// WritePlan writes p to a file that the user has named, which must not be a symbolic link.
func WritePlan(path string, p *scenario.Plan) error {
	if err := checkRegular(path); err != nil {
		return err
	}
	text, err := p.Text()
	if err != nil {
		return err
	}
	return atomicfile.WritePublic(path, atomicfile.Bytes(text))
}

// checkRegular returns an error if path exists and is not a regular file. The user may have created
// such a link or device on purpose, so it is neither followed nor replaced.
func checkRegular(path string) error {
	switch info, err := os.Lstat(path); {
	case err != nil, info.Mode().IsRegular(): // the file need not exist
		return nil
	case info.Mode().Type() == fs.ModeSymlink:
		return linkError(path)
	}
	return fmt.Errorf("%s is not a regular file; choose another name", path)
}

func linkError(path string) error {
	return fmt.Errorf("%s is a symbolic link, which could lead to any of your files; remove it", path)
}
