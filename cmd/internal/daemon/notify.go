package daemon

import (
	"context"
	"strings"
	"time"

	systemd "github.com/coreos/go-systemd/v22/daemon"
	"go.uber.org/zap"

	"hearsay/node/server"
)

// statusPoll is how often the status that systemd shows is brought up to date.
const statusPoll = time.Second

// notifySystemd reports on n to systemd until ctx ends; see sd_notify(3). It returns at once unless
// the process was started by a unit with Type=notify.
//
// The service counts as started once its ports are open, not once the node is ready, because a new
// cluster becomes ready only after 'hearsay cluster init', which needs running nodes.
func notifySystemd(ctx context.Context, n *server.Server, log *zap.Logger) {
	notify := func(lines ...string) bool {
		sent, err := systemd.SdNotify(false, strings.Join(lines, "\n"))
		if err != nil {
			log.Warn("cannot notify systemd", zap.Error(err))
		}
		return sent
	}
	shown := statusLine(n)
	if !notify(systemd.SdNotifyReady, shown) {
		return
	}
	for tick := time.Tick(statusPoll); ; {
		select {
		case <-tick:
			if line := statusLine(n); line != shown && notify(line) {
				shown = line
			}
		case <-ctx.Done():
			if !server.MustRejoin(n.Err()) { // otherwise the process keeps running
				notify(systemd.SdNotifyStopping, "STATUS=stopping")
			}
			return
		}
	}
}

// statusLine describes n for 'systemctl status'.
func statusLine(n *server.Server) string {
	s := n.Status()
	text := s.State + ", consistency " + s.Consistency
	if s.NotReady != "" {
		text = s.State + ", " + s.NotReady
	}
	return "STATUS=" + strings.ReplaceAll(text, "\n", " ")
}
