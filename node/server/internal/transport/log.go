package transport

import (
	"cmp"
	"log"
	"regexp"
	"strings"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"hearsay/store"
)

// Sampled returns a logger that logs each distinct message at most first times per minute.
func Sampled(logger *zap.Logger, first int) *zap.Logger {
	return logger.WithOptions(zap.WrapCore(func(c zapcore.Core) zapcore.Core {
		return zapcore.NewSamplerWithOptions(c, time.Minute, first, 0)
	}))
}

// sampleFirst is how many lines of each kind memberlist may log per minute.
const sampleFirst = 2

// kindOfLine matches up to four leading words that consist of letters only.
var kindOfLine = regexp.MustCompile(`^[A-Za-z]*(:? [A-Za-z]+\b){0,3}`)

// LogByKind logs prefix and text as one message, where text may quote input from the network. A
// Sampled logger treats all texts that begin with the same words as one message, so that varying
// numbers or quoted strings cannot bypass its limit.
func LogByKind(logger *zap.Logger, level zapcore.Level, prefix, text string, fields ...zap.Field) {
	if entry := logger.Check(level, prefix+kindOfLine.FindString(text)); entry != nil {
		entry.Message = prefix + text
		entry.Write(fields...)
	}
}

// peerFields returns log fields with both the name and the ID of a peer. The name alone is
// ambiguous, because a replacement node reuses it.
func peerFields(id store.NodeID, name string) []zap.Field {
	return []zap.Field{zap.String("peer", cmp.Or(name, string(id))), zap.String("peer_id", string(id))}
}

// memberlistLog returns a logger for memberlist. It lowers errors to warnings, because none of them
// stops this node or loses data. Peers can trigger them arbitrarily often, so similar lines are
// sampled.
func memberlistLog(logger *zap.Logger) *log.Logger {
	return log.New(logWriter{Sampled(logger.WithOptions(zap.WithCaller(false)), sampleFirst)}, "", 0)
}

type logWriter struct{ log *zap.Logger }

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
	if strings.HasPrefix(text, "memberlist: Refuting") { // normal after a restart or a false suspicion
		level = zap.InfoLevel
	}
	var fields []zap.Field
	if named {
		fields = append(fields, zap.String("from", from))
	}
	LogByKind(w.log, level, "", text, fields...)
	return len(line), nil
}
