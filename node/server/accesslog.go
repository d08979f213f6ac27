package server

import (
	"net/http"
	"time"

	"go.uber.org/zap"

	"hearsay/node/server/api"
)

// maxLoggedText limits each field of the access log that a client chooses, in bytes. It leaves room
// for the longest key, even if every byte is escaped.
const maxLoggedText = 2 << 10

// observeRequests returns the function that records each completed client request in the metrics
// and, if Config.AccessLog is set, in the log.
func (s *Server) observeRequests() func(*http.Request, api.RequestLabels, time.Duration) {
	log := s.log.Named("access")
	clip := func(text string) string { return text[:min(len(text), maxLoggedText)] }
	return func(r *http.Request, labels api.RequestLabels, took time.Duration) {
		s.metrics.addRequest(labels, took)
		if !s.cfg.AccessLog {
			return
		}
		// The query is left out, because it can contain a key's metadata.
		log.Info("request",
			zap.String("remote", r.RemoteAddr),
			zap.String("token", s.gate.tokens.Name(r)),
			zap.String("method", clip(r.Method)),
			zap.String("namespace", clip(api.NamespaceOf(r))),
			zap.String("path", clip(r.URL.EscapedPath())),
			zap.Int("status", labels.Status),
			zap.Duration("duration", took))
	}
}
