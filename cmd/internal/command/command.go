// Package command runs a user's command line for `hearsay worker` and `hearsay chaos run`, and
// makes sure that none of its processes outlives the run.
package command

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"hearsay/node/security/secret"
)

const (
	// stopWait is the time that a command gets to end after an interrupt, before it is killed.
	stopWait = 5 * time.Second
	// leftoverWait is the time that a command's remaining child processes get to exit after the
	// command itself has ended, before they are killed.
	leftoverWait = 250 * time.Millisecond
	// leftoverPoll is how often those processes are signaled meanwhile.
	leftoverPoll = 10 * time.Millisecond
	// outputWait is how long the output is still read after the command's processes have ended.
	outputWait = time.Second
	// maxLine bounds a line of a command's output, in bytes. A longer line is split.
	maxLine = 16 << 10
)

// A Line is a command line of the user's project.
type Line struct {
	Args []string
	// Env has variables in addition to those of this process.
	Env []string
}

// String returns the command line, quoted for a shell. It hides secrets, because the result goes
// into messages and reports.
func (c Line) String() string {
	var words []string
	for _, arg := range c.Args {
		words = append(words, Quote(secret.Redact(arg)))
	}
	return strings.Join(words, " ")
}

var assignment = regexp.MustCompile(`^\w+=`)

// program returns the first word that is not an assignment such as NAME=VALUE, or "" if there is
// none.
func (c Line) program() string {
	for _, word := range c.Args {
		if !assignment.MatchString(word) {
			return word
		}
	}
	return ""
}

var plainWord = regexp.MustCompile(`^[\pL\p{Nd}_@%+=:,./-]+$`)

// Quote quotes word if necessary, so that a POSIX shell reads it as a single, literal argument.
func Quote(word string) string {
	if plainWord.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// QuotePath is like Quote for a path, which a command must not take for a flag either.
func QuotePath(path string) string {
	if strings.HasPrefix(path, "-") {
		path = "./" + path
	}
	return Quote(path)
}

var color = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]`)

// execArgs returns the arguments with which to start c. They normally begin with env(1), so that
// the program is looked up in the PATH that c.Env sets. Package exec would search the PATH of this
// process instead.
func (c Line) execArgs() []string {
	if _, err := exec.LookPath("env"); err != nil {
		return c.Args // a small container image may lack it
	}
	if _, err := exec.LookPath(c.Args[0]); err == nil && strings.Contains(c.Args[0], "=") {
		return c.Args // env(1) would take this path for a variable, and might print the whole environment
	}
	return append([]string{"env"}, c.Args...)
}

// Run runs c until it exits or ctx ends, and then ends all its descendants. It copies the command's
// output to out, and also passes each line, with color codes removed, to onLine, which may be nil.
// The command has neither standard input nor a terminal. If it fails, Run returns an
// *exec.ExitError.
func (c Line) Run(ctx context.Context, out io.Writer, onLine func(string)) error {
	if secret.In(c.program()) { // env(1) would quote it in its error
		return fmt.Errorf("start '%v': a secret is in the place of the program", c)
	}

	args := c.execArgs()
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = slices.Concat(os.Environ(), bypassProxy(), c.Env)
	// Signal the command's whole process group, because npm does not forward signals to all its
	// descendants. The group is a session of its own, and so has no terminal. In the background of
	// this one, the kernel would stop a command that asks for a password.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.WaitDelay = stopWait
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }

	output, writeEnd, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("start '%v': %w", c, err)
	}
	defer output.Close()
	cmd.Stdout = writeEnd
	cmd.Stderr = writeEnd
	err = cmd.Start()
	writeEnd.Close()
	if err != nil {
		return fmt.Errorf("start '%v': %w", c, err)
	}
	stopGuard := guardGroup(cmd.Process.Pid)
	defer stopGuard()

	result := make(chan error, 1)
	go func() {
		err := cmd.Wait()
		endGroup(cmd.Process.Pid)
		// Stop reading soon, because a daemon that inherited the pipe may keep it open.
		_ = output.SetReadDeadline(time.Now().Add(outputWait))
		result <- err
	}()
	lines := bufio.NewReaderSize(output, maxLine)
	for {
		text, _, err := lines.ReadLine()
		if err != nil {
			return <-result
		}
		fmt.Fprintf(out, "%s\n", text)
		if onLine != nil {
			onLine(color.ReplaceAllString(string(text), ""))
		}
	}
}

// bypassProxy returns the variables that keep a command's requests to this machine away from the
// user's HTTP proxy, which cannot reach it. Programs differ in the spelling that they prefer, so
// both get the exceptions of both.
func bypassProxy() []string {
	var hosts []string
	for host := range strings.SplitSeq(os.Getenv("no_proxy")+","+os.Getenv("NO_PROXY")+",127.0.0.1,localhost", ",") {
		if host = strings.TrimSpace(host); host != "" && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	exceptions := strings.Join(hosts, ",")
	if slices.Contains(hosts, "*") { // curl and Python understand it only if it stands alone
		exceptions = "*"
	}
	return []string{"no_proxy=" + exceptions, "NO_PROXY=" + exceptions}
}

// guardGroup ensures that the process group id is terminated even if this process is killed. It
// starts a shell that waits for its standard input to close, which happens when this process dies,
// and then signals the group. The returned function stops that shell. If no shell can be started,
// the group is left unguarded.
func guardGroup(id int) (stop func()) {
	guard := exec.Command("sh", "-c", fmt.Sprintf("read line; kill -TERM -%d", id))
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err := guard.StdinPipe(); err != nil || guard.Start() != nil {
		return func() {}
	}
	return func() {
		_ = guard.Process.Kill()
		_ = guard.Wait() // the error only says that the shell was killed
	}
}

// endGroup terminates the remaining processes of the process group id. They get leftoverWait to
// remove their temporary files before they are killed.
func endGroup(id int) {
	tick := time.Tick(leftoverPoll)
	end := time.Now().Add(leftoverWait)
	for syscall.Kill(-id, syscall.SIGTERM) == nil && time.Now().Before(end) {
		<-tick
	}
	_ = syscall.Kill(-id, syscall.SIGKILL) // usually no process is left
}

// The exit codes of env(1) for a program that it cannot start.
const (
	exitCannotRun = 126
	exitNotFound  = 127
)

// NotFound reports whether err, from Run, says that the program does not exist or cannot be run.
func NotFound(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	return ok && (exit.ExitCode() == exitCannotRun || exit.ExitCode() == exitNotFound)
}
