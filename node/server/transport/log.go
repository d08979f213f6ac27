package transport

import (
	"cmp"
	"log"
	"strings"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"hearsay/store"
)

// Sampled logs only the first equal lines of each minute.
func Sampled(z *zap.Logger, first int) *zap.Logger {
	return z.WithOptions(zap.WrapCore(func(c zapcore.Core) zapcore.Core {
		return zapcore.NewSamplerWithOptions(c, time.Minute, first, 0)
	}))
}

const sampleFirst = 5

// peerFields identifies a peer in the log. A replacement has the same name but another id.
func peerFields(id store.NodeID, name string) []zap.Field {
	return []zap.Field{zap.String("peer", cmp.Or(name, string(id))), zap.String("peer_id", string(id))}
}

// memberlistLog lowers memberlist's errors to warnings, because none of them
// stops this node or loses data. Peers can cause them at will, so equal lines
// are sampled.
func memberlistLog(z *zap.Logger) *log.Logger {
	return log.New(logWriter{Sampled(z.WithOptions(zap.WithCaller(false)), sampleFirst)}, "", 0)
}

type logWriter struct{ z *zap.Logger }

var logLevels = map[string]zapcore.Level{
	"[DEBUG]": zap.DebugLevel,
	"[INFO]":  zap.InfoLevel,
	"[WARN]":  zap.WarnLevel,
	"[ERR]":   zap.WarnLevel,
	"[ERROR]": zap.WarnLevel,
}

func (w logWriter) Write(line []byte) (int, error) {
	text, from, named := strings.Cut(strings.TrimSpace(string(line)), " from=")
	tag, rest, _ := strings.Cut(text, " ")
	level, tagged := logLevels[tag]
	if tagged {
		text = rest
	}
	if strings.HasPrefix(text, "memberlist: Refuting") { // it restarted, or was suspected
		level = zap.InfoLevel
	}
	if named {
		w.z.Log(level, text, zap.String("from", from))
	} else {
		w.z.Log(level, text)
	}
	return len(line), nil
}
