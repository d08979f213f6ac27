package worker

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"time"
)

const (
	// stopWait is the time that a command gets to end after an interrupt, before it is killed.
	stopWait = 5 * time.Second
	// leftoverWait is that time for the processes which are left when the command has ended.
	leftoverWait = 250 * time.Millisecond
	// maxLine bounds a line of a command's output, in bytes. A longer line is split.
	maxLine = 16 << 10
)

// A Command is a command line of the user's project.
type Command struct {
	Args []string
	// Env has variables in addition to those of this process.
	Env []string
}

// String returns the command line, quoted for a shell.
func (c Command) String() string {
	var words []string
	for _, arg := range c.Args {
		words = append(words, ShellQuote(arg))
	}
	return strings.Join(words, " ")
}

var plainWord = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// ShellQuote returns word as a POSIX shell reads it.
func ShellQuote(word string) string {
	if plainWord.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

var color = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]`)

// Run runs c until it exits or ctx ends, and then ends all its descendants. It copies the output to out, and
// calls line for each line of it, without colors. A command that fails returns an *exec.ExitError.
func (c Command) Run(ctx context.Context, out io.Writer, line func(string)) error {
	// env looks the program up in the PATH of c.Env.
	cmd := exec.CommandContext(ctx, "env", c.Args...)
	cmd.Env = append(os.Environ(), c.Env...)
	// npm does not pass signals on to all its descendants, so they get a process group.
	cmd.SysProcAttr, cmd.WaitDelay = &syscall.SysProcAttr{Setpgid: true}, stopWait
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	output, theirs, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("start '%v': %w", c, err)
	}
	defer output.Close()
	cmd.Stdout, cmd.Stderr = theirs, theirs
	err = cmd.Start()
	theirs.Close()
	if err != nil {
		return fmt.Errorf("start '%v': %w", c, err)
	}
	defer guardGroup(cmd.Process.Pid)()
	result := make(chan error, 1)
	go func() {
		err := cmd.Wait()
		endGroup(cmd.Process.Pid)
		_ = output.SetReadDeadline(time.Now().Add(time.Second)) // a daemon may have inherited the pipe
		result <- err
	}()
	for lines := bufio.NewReaderSize(output, maxLine); ; {
		text, _, err := lines.ReadLine()
		if err != nil {
			return <-result
		}
		fmt.Fprintf(out, "%s\n", text)
		line(color.ReplaceAllString(string(text), ""))
	}
}

// guardGroup starts a shell that ends a process group if this process is killed, which closes the shell's input.
// It returns a function that ends the shell. Without a shell, the group is just not guarded.
func guardGroup(id int) (stop func()) {
	guard := exec.Command("sh", "-c", fmt.Sprintf("read line; kill -TERM -%d", id))
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err := guard.StdinPipe(); err != nil || guard.Start() != nil {
		return func() {}
	}
	return func() {
		_ = guard.Process.Kill()
		_ = guard.Wait() // it reports the kill
	}
}

// endGroup ends the processes that are left of a group. They get a moment to remove their temporary files.
func endGroup(id int) {
	const poll = 10 * time.Millisecond
	for end := time.Now().Add(leftoverWait); syscall.Kill(-id, 0) == nil && time.Now().Before(end); time.Sleep(poll) {
		_ = syscall.Kill(-id, syscall.SIGTERM)
	}
	_ = syscall.Kill(-id, syscall.SIGKILL) // usually no process is left
}

// NotFound reports whether err, from Run, says that the program does not exist or cannot be run.
func NotFound(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	return ok && (exit.ExitCode() == 126 || exit.ExitCode() == 127)
}
