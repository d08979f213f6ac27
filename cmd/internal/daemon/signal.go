package daemon

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"go.uber.org/zap"
)

// UntilTerminated returns a context that ends with the first SIGINT or SIGTERM. A second one ends
// the process at once. From now on, the process survives SIGHUP, and SIGPIPE from an output that
// was closed.
func UntilTerminated(ctx context.Context, log *zap.Logger) (context.Context, context.CancelFunc) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE) // a child process would inherit signal.Ignore
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	go func() {
		defer stop()
		for {
			select {
			case <-hangups: // package reload polls the files, so there is nothing to start
				log.Info("received SIGHUP; changed certificates, keys and tokens take effect within a second, as always")
			case <-ctx.Done():
				return
			}
		}
	}()
	return ctx, stop
}
