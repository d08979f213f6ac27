package main

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/command"
	"hearsay/node/io/atomicfile"
	"hearsay/node/server/guard"
	"hearsay/sim/lesson"
	"hearsay/sim/web"
)

const selectionHelp = `Each LESSON is a file, or the name of a built-in lesson, and the page has them in that order.
Without any, it has the whole built-in course. Each file is played to check that its runs
agree with its answers. A mistake is reported with its file and line.`

// A selection is the lessons of a site.
type selection struct {
	names      []string // files, or names of built-in lessons
	withCourse bool
	verified   map[string]verifiedLesson // by name, so that only a changed file is played again
}

// A verifiedLesson is what has come of one version of a file.
type verifiedLesson struct {
	version string
	lesson  *lesson.Lesson // nil if the file does not compile
	err     error
}

func addSelection(cmd *cobra.Command) *selection {
	s := &selection{}
	cmd.Flags().BoolVar(&s.withCourse, "course", false, "include the whole built-in course, and add the LESSONs after it")
	cmd.ValidArgsFunction = completeLesson
	return s
}

func (s *selection) read() (files []lessonFile) {
	for _, name := range s.names {
		files = append(files, readLessonFile(name))
	}
	return files
}

// compile compiles and verifies the lessons in files. Its error lists the mistakes in all of them,
// and warnings go to log.
func (s *selection) compile(log io.Writer, files []lessonFile) (all []*lesson.Lesson, err error) {
	if s.withCourse || len(files) == 0 {
		if all, err = builtInLessons(); err != nil {
			return nil, err
		}
		all = slices.Clone(all)
	}
	var errs []error
	for _, f := range files {
		v := s.verify(log, f)
		errs = append(errs, v.err)
		if v.lesson != nil {
			single := *v.lesson
			single.Chapter = "" // the page would sort it into the course
			all = append(all, &single)
		}
	}
	errs = append(errs, invalidLesson(lesson.CheckNames(all)))
	return all, errors.Join(errs...)
}

func (s *selection) verify(log io.Writer, f lessonFile) verifiedLesson {
	v := s.verified[f.name]
	if v.version == f.version() {
		return v
	}
	v = verifiedLesson{version: f.version()}
	if v.lesson, v.err = f.compile(); v.err == nil {
		v.err = verifyLesson(log, v.lesson)
	}
	if s.verified == nil {
		s.verified = map[string]verifiedLesson{}
	}
	s.verified[f.name] = v
	return v
}

func newLessonInit() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "init [FILE]",
		Short: "Write a lesson to start your own from",
		Long: `Write an example lesson to FILE (default lesson.yaml). The example works without changes, and
its comments explain each part. With --from, the command copies a built-in lesson, sandbox or
game instead. It never replaces an existing file.`,
		Example: "  hearsay sim lesson init mine.yaml\n  hearsay sim lesson init mine.yaml --from the-broken-cable",
	}
	from := cmd.Flags().String("from", "", "copy the built-in lesson with this `NAME`")
	completeFlag(cmd, "from", completeLesson)
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		path := "lesson.yaml"
		if len(files) > 0 {
			path = files[0]
		}
		text := lesson.Template
		if *from != "" {
			l, err := builtInLesson(*from)
			if err != nil {
				return err
			}
			text = l.Text()
		}
		if err := createFile(path, []byte(text)); err != nil {
			return err
		}
		return printResult(cmd, createdFile{File: path, Command: programName() + " sim lesson serve " + command.QuotePath(path)})
	}
	return cmd
}

func newLessonServe() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "serve [LESSON]...",
		Short: "Show your own lessons in the browser while you edit them",
		Long: `Serve lessons to a browser. Whenever you save a file, the command compiles it again and the page
reloads. Mistakes appear both in the terminal and in the page. Ctrl-C stops the server.

` + selectionHelp,
		Example: "  hearsay sim lesson serve mine.yaml\n  hearsay sim lesson serve near-and-far week3/*.yaml --listen :8600",
	}
	s := addSelection(cmd)
	listen := cmd.Flags().String("listen", "127.0.0.1:8600",
		"address of the page; without a host, as in :8600, other machines can open it too")
	var hosts []string
	addAllowHost(cmd, &hosts)
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		// A mistake inside a file can be corrected while the server runs, but a wrong name cannot.
		for _, name := range names {
			if _, err := readLesson(name); exitCode(err) == exitUsage {
				return err
			}
		}
		s.names = names
		course, err := web.Course()
		if err != nil {
			return err
		}
		d := &drafts{selection: *s, course: course, log: cmd.ErrOrStderr()}
		handler, err := web.Preview(d.current)
		if err != nil {
			return err
		}
		listener, err := net.Listen("tcp", *listen)
		if err != nil {
			return explainPortInUse(err, "--listen")
		}
		policy := guard.Policy{Hosts: append(hosts, *listen)}
		return serveLessons(cmd, listener, policy.Server(handler), d)
	}
	return cmd
}

// watchInterval is how often 'hearsay sim lesson serve' reads its files. They are few and small,
// and unlike notifications, polling also works with editors that replace a file and on network
// drives.
const watchInterval = 300 * time.Millisecond

func serveLessons(cmd *cobra.Command, listener net.Listener, server *http.Server, d *drafts) error {
	ctx, stop := untilStopped(cmd.Context())
	defer stop()
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	defer server.Close()
	if err := printResult(cmd, servedLessons{URL: "http://" + dialAddress(listener.Addr().String())}); err != nil {
		return err
	}
	for tick := time.Tick(watchInterval); ; {
		d.current()
		select {
		case <-tick:
		case err := <-failed:
			return err
		case <-ctx.Done():
			return nil
		}
	}
}

type servedLessons struct {
	URL string `json:"url"`
}

func (s servedLessons) String() string {
	return fmt.Sprintf("Open %s. The page follows your edits, and Ctrl-C stops the server.", s.URL)
}

// drafts compiles lessons again whenever one of their files has changed.
type drafts struct {
	selection
	course []byte    // see lesson.Encode
	log    io.Writer // receives the result of each compilation

	mu   sync.Mutex
	last web.Draft
}

// current returns the lessons as their files are now. It compiles them only if a file has changed.
func (d *drafts) current() web.Draft {
	d.mu.Lock()
	defer d.mu.Unlock()
	files := d.read()
	hash := sha256.New()
	for _, f := range files {
		fmt.Fprintln(hash, f.version())
	}
	version := fmt.Sprintf("%x", hash.Sum(nil))
	if version == d.last.Version {
		return d.last
	}

	d.last = web.Draft{Version: version}
	all, err := d.compile(d.log, files)
	if err == nil {
		d.last.Lessons, err = lesson.Encode(all, d.course)
	}
	if err != nil {
		d.last.Error = err.Error()
		d.last.Lessons = []byte("[]")
	}
	fmt.Fprintln(d.log, cmp.Or(d.last.Error, "Compiled "+plural(len(all), "lesson")+"."))
	return d.last
}

func newLessonBuild() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "build [LESSON]...",
		Short: "Write lessons as a static site",
		Long: `Write lessons as a static site, which you can copy to any web server. Students need only a
browser, and over HTTPS the site works offline after the first visit.

` + selectionHelp + `

If the directory already has a file of the site, such as index.html, the command writes nothing
unless you add --overwrite. It never touches other files.`,
		Example: "  hearsay sim lesson build mine.yaml --out site\n  hearsay sim lesson build mine.yaml --course --out site --overwrite",
	}
	s := addSelection(cmd)
	out := cmd.Flags().String("out", "", "write the site into this `DIRECTORY` (required)")
	overwrite := cmd.Flags().Bool("overwrite", false, "replace files that already exist, such as those of an earlier build")
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		if *out == "" {
			return usageError("%s needs --out DIRECTORY", cmd.CommandPath())
		}
		s.names = names
		all, err := s.compile(cmd.ErrOrStderr(), s.read())
		if err != nil {
			return err
		}
		for _, l := range all {
			if l.File != "" { // students download the file from the page, without the lecturer's directories
				l.File = l.ID + ".yaml"
			}
		}
		course, err := web.Course()
		if err != nil {
			return err
		}
		lessons, err := lesson.Encode(all, course)
		if err != nil {
			return invalidLesson(err)
		}
		files, err := web.Site(lessons)
		if err != nil {
			return err
		}
		if err := writeSite(*out, files, *overwrite); err != nil {
			return err
		}
		return printResult(cmd, builtSite{Directory: *out, Lessons: len(all)})
	}
	return cmd
}

func writeSite(dir string, files map[string][]byte, overwrite bool) error {
	names := slices.Sorted(maps.Keys(files))
	existing := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, err := os.Lstat(filepath.Join(dir, name))
		return err != nil // writing reports errors other than a missing file
	})
	if len(existing) > 0 && !overwrite {
		return usageError("%s already has %s; choose another directory, or add --overwrite", dir, strings.Join(existing, ", "))
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, name := range names {
		if err := atomicfile.WritePublic(filepath.Join(dir, name), atomicfile.Bytes(files[name])); err != nil {
			return err
		}
	}
	return nil
}

type builtSite struct {
	Directory string `json:"directory"`
	Lessons   int    `json:"lessons"`
}

func (s builtSite) String() string {
	return fmt.Sprintf("Wrote %s to %s. Copy that directory to any web server.", plural(s.Lessons, "lesson"), s.Directory)
}
