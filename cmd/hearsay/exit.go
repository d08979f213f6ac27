package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"hearsay/cmd/internal/experiment"
	"hearsay/cmd/internal/operate"
	"hearsay/node/client"
)

// Exit codes. The help of the root command documents them.
const (
	exitOK          = 0
	exitFailed      = 1
	exitUsage       = 2
	exitNotFound    = 3
	exitNoResponse  = 4
	exitInterrupted = 130 // 128 + SIGINT, as a shell reports it
)

// An exitError is an error with a specific exit code.
type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string { return e.err.Error() }
func (e *exitError) Unwrap() error { return e.err }

func usageError(format string, args ...any) error {
	return &exitError{code: exitUsage, err: fmt.Errorf(format, args...)}
}

func notFound(format string, args ...any) error {
	return &exitError{code: exitNotFound, err: fmt.Errorf(format, args...)}
}

func noResponse(format string, args ...any) error {
	return &exitError{code: exitNoResponse, err: fmt.Errorf(format, args...)}
}

func exitCode(err error) int {
	if err == nil {
		return exitOK
	}
	if e, ok := errors.AsType[*exitError](err); ok {
		return e.code
	}
	if e, ok := errors.AsType[*experiment.Error](err); ok {
		return int(e.Code)
	}
	switch {
	case errors.As(err, new(*client.NoResponseError)):
		return exitNoResponse
	case operate.IsMissing(err), errors.Is(err, operate.ErrUnknownNode):
		return exitNotFound
	case errors.Is(err, operate.ErrAmbiguousName):
		return exitUsage
	case errors.Is(err, operate.ErrInterrupted):
		return exitInterrupted
	}
	return exitFailed
}

// printError prints err and returns its exit code. After a usage error it also lists the flags that
// were set in the environment, because those variables may be meant for other commands.
func printError(stderr io.Writer, cmd *cobra.Command, err error) int {
	code := exitCode(err)
	if err == nil {
		return code
	}
	fmt.Fprintf(stderr, "hearsay: %s\n", explainError(cmd, err))
	if code == exitUsage {
		for _, f := range suspectVariables(cmd.Flags(), err) {
			fmt.Fprintf(stderr, "--%s is %q because of %s in the environment.\n", f.Name, f.Value, envName(f))
		}
		fmt.Fprintf(stderr, "Run '%s --help' for its flags and examples.\n", cmd.CommandPath())
	}
	return code
}

// untilStopped is like untilInterrupted, for a command that has something to clean up. From now on
// the process survives a closed output. SIGPIPE must not end the context, because Go then also
// delivers it for a broken connection to a node.
func untilStopped(ctx context.Context) (context.Context, context.CancelFunc) {
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a child process would inherit signal.Ignore
	return untilInterrupted(ctx)
}

// untilInterrupted returns a context that ends with the first SIGINT, SIGTERM or SIGHUP. After its
// cancel function is called, another signal ends the process immediately. So does a closed output.
func untilInterrupted(ctx context.Context) (context.Context, context.CancelFunc) {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // under nohup, SIGHUP must stay ignored
		signals = append(signals, syscall.SIGHUP)
	}
	return signal.NotifyContext(ctx, signals...)
}
