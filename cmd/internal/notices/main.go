// Command notices is the last step of `make engine`. It writes the licences of everything that
// hearsay contains to the file that its argument names. Every package, image and exported site
// carries that file. It must run in the root of the repository.
//
// The list of Go modules comes from the go command, and that of the web app from Vite, so neither
// can go out of date. Only the credits for data are kept by hand, in preface.txt.
package main

import (
	"bytes"
	_ "embed" // preface.txt
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

//go:embed preface.txt
var preface string

// A target is a program that is shipped, and the platform for which it is built.
type target struct{ program, goos, goarch string }

// targets has the platforms of .goreleaser.yaml, and the engine for browsers.
var targets = []target{
	{program: "./cmd/hearsay", goos: "linux", goarch: "amd64"},
	{program: "./cmd/hearsay", goos: "linux", goarch: "arm64"},
	{program: "./cmd/hearsay", goos: "darwin", goarch: "amd64"},
	{program: "./cmd/hearsay", goos: "darwin", goarch: "arm64"},
	{program: "./sim/lesson/play/wasm", goos: "wasip1", goarch: "wasm"},
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "notices:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) != 1 {
		return errors.New("want one argument: the file to write")
	}
	own, err := os.ReadFile("LICENSE")
	if err != nil {
		return err
	}
	webApp, err := os.ReadFile("sim/web/dist/licences.txt")
	if err != nil {
		return err
	}
	report, err := os.ReadFile("sim/web/dist/report.html")
	if err != nil {
		return err
	}
	modules, err := listModules()
	if err != nil {
		return err
	}
	goModules, err := licences(modules)
	if err != nil {
		return err
	}

	var out bytes.Buffer
	out.WriteString(preface)
	fmt.Fprintf(&out, "\n# The licence of hearsay\n\n%s", own)
	fmt.Fprintf(&out, "\n# Go and its modules\n%s", goModules)
	_, packages, _ := bytes.Cut(webApp, []byte("\n")) // drops Vite's heading
	fmt.Fprintf(&out, "\n# The web app\n%s%s", packages, onlyInReport(string(report), string(webApp)))
	return os.WriteFile(args[0], out.Bytes(), 0o644)
}

// onlyInReport returns the sections on the packages that a report has, and the page does not.
// Vite's list for a report is in the comment at its end.
func onlyInReport(report, page string) (sections string) {
	const heading = "\n## "
	list := strings.TrimSuffix(report[strings.LastIndex(report, "<!--"):], "-->\n")
	for _, section := range strings.Split(list, heading)[1:] {
		if name, _, _ := strings.Cut(section, "\n"); !strings.Contains(page, heading+name) {
			sections += heading + section
		}
	}
	return sections
}

// A module is a Go module of which some packages are compiled into a target.
type module struct {
	name string // PATH@VERSION
	// dirs has the directories of those packages and their parents, relative to root.
	root string
	dirs map[string]bool
}

// listModules returns the modules of all targets, sorted by name. The tag is that of `make build`.
func listModules() ([]*module, error) {
	byName := make(map[string]*module)
	for _, t := range targets {
		list := exec.Command("go", "list", "-deps", "-tags=minimal", "-json=Dir,Module", t.program)
		list.Env = append(os.Environ(), "GOOS="+t.goos, "GOARCH="+t.goarch)
		list.Stderr = os.Stderr
		out, err := list.Output()
		if err != nil {
			return nil, fmt.Errorf("list the packages of %s for %s/%s: %w", t.program, t.goos, t.goarch, err)
		}
		if err := addPackages(byName, out); err != nil {
			return nil, fmt.Errorf("read the packages of %s: %w", t.program, err)
		}
	}
	var all []*module
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		all = append(all, byName[name])
	}
	return all, nil
}

// addPackages adds the output of go list to the modules.
func addPackages(byName map[string]*module, list []byte) error {
	for decoder := json.NewDecoder(bytes.NewReader(list)); decoder.More(); {
		var p struct {
			Dir    string
			Module *struct {
				Path, Version, Dir string
				Main               bool
			}
		}
		if err := decoder.Decode(&p); err != nil {
			return err
		}
		if p.Module == nil || p.Module.Main {
			continue
		}

		name := p.Module.Path + "@" + p.Module.Version
		if byName[name] == nil {
			byName[name] = &module{name: name, root: p.Module.Dir, dirs: map[string]bool{".": true}}
		}
		dir, err := filepath.Rel(p.Module.Dir, p.Dir)
		if err != nil {
			return err
		}
		for ; dir != "."; dir = filepath.Dir(dir) {
			byName[name].dirs[dir] = true
		}
	}
	return nil
}

// licenceName matches the names of files and directories with licences, such as LICENSE.md, NOTICE,
// SQLITE-LICENSE and THIRD_PARTY_LICENSES.
var licenceName = regexp.MustCompile(`(?i)licen[cs]e|^copying|^copyright|^notice|^patents`)

// licenceFiles returns the files of m that have licences or notices, relative to its root. A
// package that was copied from another project has its own, so all of m.dirs are searched.
func (m *module) licenceFiles() ([]string, error) {
	var files []string
	root := os.DirFS(m.root)
	for _, dir := range slices.Sorted(maps.Keys(m.dirs)) {
		entries, err := fs.ReadDir(root, dir)
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			if !licenceName.MatchString(entry.Name()) {
				continue
			}
			err := fs.WalkDir(root, filepath.Join(dir, entry.Name()), func(file string, d fs.DirEntry, err error) error {
				if err == nil && !d.IsDir() && !isProgram(file) {
					files = append(files, file)
				}
				return err
			})
			if err != nil {
				return nil, err
			}
		}
	}
	if len(files) == 0 {
		return nil, errors.New("found none; hearsay cannot ship a module without its licence")
	}
	return files, nil
}

// isProgram reports whether a file is source code, such as checklicense.sh.
func isProgram(file string) bool { return slices.Contains([]string{".go", ".sh"}, filepath.Ext(file)) }

// goLicenceModule is a module that has the licence of Go itself. Some distributions remove that
// file from GOROOT.
const goLicenceModule = "golang.org/x/sys@"

// licences returns the licences of the modules. A text that several of them share appears once,
// below the names of all.
func licences(modules []*module) (string, error) {
	var texts []string
	headings := make(map[string]string) // by text
	for _, m := range modules {
		files, err := m.licenceFiles()
		if err != nil {
			return "", fmt.Errorf("look for the licences of %s: %w", m.name, err)
		}
		for _, file := range files {
			content, err := os.ReadFile(filepath.Join(m.root, file))
			if err != nil {
				return "", err
			}
			text := string(content)
			if headings[text] == "" {
				texts = append(texts, text)
			}
			if strings.HasPrefix(m.name, goLicenceModule) {
				headings[text] += fmt.Sprintf("## Go, with its runtime and standard library: %s\n", file)
			}
			headings[text] += fmt.Sprintf("## %s: %s\n", m.name, file)
		}
	}

	var out strings.Builder
	for _, text := range texts {
		fmt.Fprintf(&out, "\n%s\n%s\n", headings[text], strings.TrimRight(text, "\n"))
	}
	return out.String(), nil
}
