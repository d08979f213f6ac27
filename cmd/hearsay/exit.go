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
	"github.com/spf13/pflag"

	"hearsay/cmd/internal/experiment"
)

// Exit codes. The help of the root command documents them.
const (
	exitOK          = 0
	exitFailed      = 1
	exitUsage       = 2
	exitNotFound    = 3
	exitNoAnswer    = 4
	exitInterrupted = 130 // 128 + SIGINT, as a shell reports it
)

// An exitError has an exit code of its own.
type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string { return e.err.Error() }
func (e *exitError) Unwrap() error { return e.err }

func usageError(format string, args ...any) error {
	return &exitError{exitUsage, fmt.Errorf(format, args...)}
}

func notFound(format string, args ...any) error {
	return &exitError{exitNotFound, fmt.Errorf(format, args...)}
}

func noAnswer(format string, args ...any) error {
	return &exitError{exitNoAnswer, fmt.Errorf(format, args...)}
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
	return exitFailed
}

// printError prints err and returns its exit code. After wrong usage, it also lists flags from
// the environment, which may be meant for other commands.
func printError(stderr io.Writer, cmd *cobra.Command, err error) int {
	code := exitCode(err)
	if err == nil {
		return code
	}
	fmt.Fprintf(stderr, "hearsay: %s\n", hints(err.Error()))
	if code == exitUsage {
		cmd.Flags().Visit(func(f *pflag.Flag) {
			for _, name := range f.Annotations[fromEnv] {
				fmt.Fprintf(stderr, "--%s is %q because of %s in the environment.\n", f.Name, f.Value, name)
			}
		})
		fmt.Fprintf(stderr, "Run '%s --help' for its flags and examples.\n", cmd.CommandPath())
	}
	return code
}

// untilStopped returns a context that ends with the first SIGINT, SIGTERM or SIGHUP. Once it is
// stopped, another signal ends the process at once.
func untilStopped(ctx context.Context) (context.Context, context.CancelFunc) {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // nohup must keep working
		signals = append(signals, syscall.SIGHUP)
	}
	return signal.NotifyContext(ctx, signals...)
}
