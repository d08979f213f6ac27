package daemon

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

func newTestLog(to io.Writer) (*zap.Logger, *Queue) {
	return NewLog(zapcore.NewConsoleEncoder(zapcore.EncoderConfig{MessageKey: "message"}), to, zap.InfoLevel)
}

func TestUnreadLogDropsLinesAndSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		log, queue := newTestLog(w)
		log.Info("first")
		synctest.Wait() // it is being written
		const fit, excess = queueBytes / 1024, 7
		for range fit + excess {
			log.Info(strings.Repeat("x", 1023))
		}
		if err := log.Sync(); err == nil || queue.Dropped() != excess {
			t.Errorf("Sync = %v with %d lines dropped, want an error and %d", err, queue.Dropped(), excess)
		}

		var read bytes.Buffer
		go func() { _, _ = read.ReadFrom(r) }() // it ends when w is closed
		if err := errors.Join(log.Sync(), w.Close()); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		lines := strings.Split(strings.TrimSpace(read.String()), "\n")
		if last := lines[len(lines)-1]; len(lines) != fit+2 || !strings.Contains(last, `"lines": 7`) {
			t.Errorf("the reader gets %d lines that end with %.100q, want %d that end with the count", len(lines), last, fit+2)
		}
	})
}

func TestClosedLogCountsItsLines(t *testing.T) {
	r, w := io.Pipe()
	r.Close()
	log, queue := newTestLog(w)
	log.Info("one")
	log.Info("two")
	if err := log.Sync(); err != nil || queue.Dropped() != 2 {
		t.Errorf("Sync = %v with %d lines dropped, want 2", err, queue.Dropped())
	}
}

func TestBurstOfLinesArrivesInOrder(t *testing.T) {
	var got, want bytes.Buffer
	log, _ := newTestLog(&got)
	for i := range 20_000 {
		line := fmt.Sprintf("%200d", i)
		log.Info(line)
		fmt.Fprintln(&want, line)
	}
	if err := log.Sync(); err != nil || !bytes.Equal(got.Bytes(), want.Bytes()) {
		t.Errorf("Sync = %v, and %d of %d bytes have arrived", err, got.Len(), want.Len())
	}
}
