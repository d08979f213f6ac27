package worker

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"text/template"
	"time"

	"github.com/go-sourcemap/sourcemap"

	"hearsay/cmd/hearsay/worker/project"
)

var (
	//go:embed config.capnp.tmpl
	configTemplate string
	//go:embed sidecar.js
	sidecar []byte
)

const (
	startWait = 2 * time.Minute
	// drainWait is short, because a WebSocket would keep workerd for ever, and the next reload waits.
	drainWait = 3 * time.Second
	// maxLine is in bytes. A longer line of the log is split.
	maxLine = 64 << 10

	// regionMark begins a line that names the region of the next lines. All regions share one thread.
	regionMark = "\x1e"
	// prelude is the one line before the Worker's code. It marks the output of a region.
	prelude = `{ const mark = console.log; for (const level of ["debug", "log", "info", "warn", "error"]) { const print = console[level]; ` +
		`console[level] = (...args) => { mark("\x1e%s"); print(...args); mark("\x1e"); }; } }` + "\n"
)

// A process is a workerd that runs one version of the Worker, with an isolate for each region.
type process struct {
	project *project.Project
	ports   map[string]int // by the name of the socket
	cmd     *exec.Cmd
	exited  chan struct{}
}

// startProcess returns when all regions listen. The folder state keeps Durable Objects and caches.
func startProcess(ctx context.Context, b binary, p *project.Project, regions []Region, state string, log func(region, line string)) (*process, error) {
	dir, err := os.MkdirTemp("", "hearsay-workerd-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir) // it holds secrets, and workerd reads it only at the start
	if err := writeConfig(dir, b, p, regions, state); err != nil {
		return nil, fmt.Errorf("configure workerd: %w", err)
	}
	control, theirs, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer control.Close()
	defer theirs.Close()
	cmd := exec.Command(b.path, "serve", "config.capnp", "--experimental", "--control-fd=3")
	cmd.Dir, cmd.ExtraFiles, cmd.SysProcAttr = dir, []*os.File{theirs}, childAttributes()
	cmd.Env = append(os.Environ(), "TZ=UTC") // as in production
	output, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("start workerd: %w", err)
	}
	theirs.Close()
	w := &process{project: p, ports: make(map[string]int), cmd: cmd, exited: make(chan struct{})}
	go func() {
		defer close(w.exited)
		copyLog(output, p.Bundle.SourceMap, log)
		_ = cmd.Wait() // cmd.ProcessState has the reason
	}()

	ctx, cancel := context.WithTimeout(ctx, startWait)
	defer cancel()
	defer context.AfterFunc(ctx, w.stop)()
	for events := json.NewDecoder(control); len(w.ports) < 2*len(regions); {
		var e struct {
			Event, Socket string
			Port          int
		}
		if events.Decode(&e) != nil {
			w.stop()
			return nil, errors.Join(errors.New("workerd could not start the Worker"), ctx.Err())
		}
		if e.Event == "listen" {
			w.ports[e.Socket] = e.Port
		}
	}
	return w, nil
}

// drain stops workerd after its requests in flight. It does not wait if the Worker has Durable
// Objects, because two processes would run the same object.
func (w *process) drain(ctx context.Context) {
	if len(w.project.DurableObjects.Bindings) == 0 && w.cmd.Process.Signal(syscall.SIGTERM) == nil {
		select {
		case <-w.exited:
		case <-ctx.Done():
		case <-time.After(drainWait):
		}
	}
	w.stop()
}

func (w *process) stop() {
	_ = w.cmd.Process.Kill() // it may have ended
	<-w.exited
}

func writeConfig(dir string, b binary, p *project.Project, regions []Region, state string) error {
	text := func(s string) string { // Cap'n Proto has no \u
		return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`).Replace(s) + `"`
	}
	embed := func(content []byte) (string, error) {
		name := fmt.Sprintf("%x", sha256.Sum256(content))
		return "embed " + text(name), os.WriteFile(filepath.Join(dir, name), content, 0o600)
	}
	t := template.Must(template.New("").Funcs(template.FuncMap{
		"text":  text,
		"embed": embed,
		"json": func(v any) (string, error) {
			encoded, err := json.Marshal(v)
			return text(string(encoded)), err
		},
		"script": func(region string) (string, error) {
			return embed(append(fmt.Appendf(nil, prelude, region), p.Bundle.Code...))
		},
		"folder": func(name string) (string, error) {
			path, err := filepath.Abs(filepath.Join(state, name))
			return text(path), errors.Join(err, os.MkdirAll(path, 0o700))
		},
	}).Parse(configTemplate))

	classes := make(map[string]bool)
	for _, o := range p.DurableObjects.Bindings {
		classes[o.Class] = true
	}
	var config bytes.Buffer
	err := t.Execute(&config, struct {
		*project.Project
		Regions  []Region
		Classes  map[string]bool
		Script   string
		Sidecar  []byte
		HasCache bool
	}{p, regions, classes, project.Script, sidecar, b.version >= pinnedVersion})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "config.capnp"), config.Bytes(), 0o600)
}

var position = regexp.MustCompile(`[^\s(]*` + regexp.QuoteMeta(project.Script) + `:(\d+):(\d+)`)

// noise matches stacks of C++, and exceptions that the sidecar prints better.
var noise = regexp.MustCompile(`^stack: |Uncaught exception: .* remote\.jsg\.`)

// startError matches the start of an error that workerd repeats for each region.
var startError = regexp.MustCompile(`^service (\S+): `)

// copyLog passes on each line of workerd, with positions in the user's own files.
func copyLog(output io.Reader, sourceMap []byte, log func(region, line string)) {
	sources, unmapped := sourcemap.Parse("", sourceMap) // an empty Worker has no mappings
	original := func(bundled string) string {
		at := position.FindStringSubmatch(bundled)
		line, _ := strconv.Atoi(at[1])
		column, _ := strconv.Atoi(at[2])
		if unmapped == nil {
			if file, _, line, column, ok := sources.Source(line-1, column-1); ok { // without the prelude
				return fmt.Sprintf("%s:%d:%d", file, line, column+1)
			}
		}
		return bundled
	}
	var region, failed, firstFailed string
	for lines := bufio.NewReaderSize(output, maxLine); ; {
		line, _, err := lines.ReadLine()
		if err != nil {
			return
		}
		if m := startError.FindSubmatch(line); m != nil && region == "" {
			failed, firstFailed, line = string(m[1]), cmp.Or(firstFailed, string(m[1])), line[len(m[0]):]
		}
		if name, ok := strings.CutPrefix(string(line), regionMark); ok {
			region = name
		} else if region != "" || failed == firstFailed && !noise.Match(line) {
			log(region, position.ReplaceAllStringFunc(string(line), original))
		}
	}
}
