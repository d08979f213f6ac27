package testenv

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// TrackSource makes the source of the named packages, and of all that they import from this module,
// an input of the running tests. A test that builds a program calls it with the program's import
// path.
//
// 'go test' repeats an earlier result until something changes that the tests import or open. It
// does not see what a child process such as 'go build' opens, so it would report a pass for a
// program that no longer compiles. TrackSource therefore opens the directories of the packages,
// which records the name, size and time of each file in them.
//
// Call TrackSource from a test, and not from TestMain, where nothing is recorded yet.
func TrackSource(packages ...string) error {
	paths, err := sourcePaths(packages)
	if err != nil {
		return fmt.Errorf("list the source of %v: %w", packages, err)
	}
	for path := range paths {
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		file.Close()
	}
	return nil
}

// sourcePaths returns go.mod, which fixes the versions of all other modules, and the directories of
// this module from which the packages are built.
func sourcePaths(packages []string) (map[string]bool, error) {
	// With -e, the list includes the packages that are only built for another platform.
	args := append([]string{"list", "-e", "-deps", "-json=Dir,Module,EmbedFiles"}, packages...)
	var stderr bytes.Buffer
	list := exec.Command("go", args...)
	list.Stderr = &stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("%w\n%s", err, &stderr)
	}

	paths := make(map[string]bool)
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p struct {
			Dir        string
			EmbedFiles []string
			Module     struct {
				Main  bool
				GoMod string
			}
		}
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		if !p.Module.Main {
			continue
		}
		paths[p.Module.GoMod] = true
		paths[p.Dir] = true
		for _, file := range p.EmbedFiles {
			paths[filepath.Join(p.Dir, filepath.Dir(file))] = true
		}
	}
	if len(paths) == 0 {
		return nil, errors.New("this module has no such package")
	}
	return paths, nil
}
