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

// Sampled logs only the first equal lines of each minute.
func Sampled(z *zap.Logger, first int) *zap.Logger {
	return z.WithOptions(zap.WrapCore(func(c zapcore.Core) zapcore.Core {
		return zapcore.NewSamplerWithOptions(c, time.Minute, first, 0)
	}))
}

const sampleFirst = 2

// kindOfLine matches up to four leading words that consist of letters only.
var kindOfLine = regexp.MustCompile(`^[A-Za-z]*(:? [A-Za-z]+\b){0,3}`)

// LogByKind logs prefix and text as one message, where text may quote input from
// the network. A Sampled logger treats all texts that begin with the same words as
// equal, so that different numbers or quoted strings do not escape its limit.
func LogByKind(z *zap.Logger, level zapcore.Level, prefix, text string, fields ...zap.Field) {
	if entry := z.Check(level, prefix+kindOfLine.FindString(text)); entry != nil {
		entry.Message = prefix + text
		entry.Write(fields...)
	}
}

// peerFields identifies a peer in the log. A replacement has the same name but another id.
func peerFields(id store.NodeID, name string) []zap.Field {
	return []zap.Field{zap.String("peer", cmp.Or(name, string(id))), zap.String("peer_id", string(id))}
}

// memberlistLog lowers memberlist's errors to warnings, because none of them
// stops this node or loses data. Peers can cause them at will, so similar
// lines are sampled.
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
	var fields []zap.Field
	if named {
		fields = append(fields, zap.String("from", from))
	}
	LogByKind(w.z, level, "", text, fields...)
	return len(line), nil
}
