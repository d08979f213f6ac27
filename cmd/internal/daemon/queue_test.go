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

	"hearsay/node/testsupport/bubble"
)

func newTestLog(to io.Writer) (*zap.Logger, *Queue) {
	return NewLog(zapcore.NewConsoleEncoder(zapcore.EncoderConfig{MessageKey: "message"}), to, zap.InfoLevel)
}

func TestUnreadLogDropsLinesAndSaysSo(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		log, queue := newTestLog(w)
		log.Info("first")
		synctest.Wait() // it is being written
		const (
			lineBytes = 1024 // with the newline
			fit       = queueBytes / lineBytes
			excess    = 7
		)
		for range fit + excess {
			log.Info(strings.Repeat("x", lineBytes-1))
		}
		if err := log.Sync(); err == nil {
			t.Error("Sync succeeds although nothing reads the log")
		}
		if got := queue.Dropped(); got != excess {
			t.Errorf("%d lines were dropped, want %d", got, excess)
		}

		var read bytes.Buffer
		go func() { _, _ = read.ReadFrom(r) }() // it ends when w is closed
		if err := errors.Join(log.Sync(), w.Close()); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		lines := strings.Split(strings.TrimSpace(read.String()), "\n")
		if want := fit + 2; len(lines) != want { // with the first line and the count
			t.Errorf("the reader gets %d lines, want %d", len(lines), want)
		}
		if last := lines[len(lines)-1]; !strings.Contains(last, fmt.Sprint(`"lines": `, excess)) {
			t.Errorf("the last line is %.100q, want the number of dropped lines", last)
		}
	})
}

func TestClosedLogCountsItsLines(t *testing.T) {
	r, w := io.Pipe()
	r.Close()
	log, queue := newTestLog(w)
	log.Info("one")
	log.Info("two")
	if err := log.Sync(); err != nil {
		t.Fatal(err)
	}
	if got := queue.Dropped(); got != 2 {
		t.Errorf("%d lines were dropped, want 2", got)
	}
}

func TestBurstOfLinesArrivesInOrder(t *testing.T) {
	var got, want bytes.Buffer
	log, _ := newTestLog(&got)
	for i := range 20_000 { // together the lines just fit into queueBytes
		line := fmt.Sprintf("%200d", i)
		log.Info(line)
		fmt.Fprintln(&want, line)
	}
	if err := log.Sync(); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got.Bytes(), want.Bytes()) {
		t.Errorf("the log differs from what was written, with %d of %d bytes", got.Len(), want.Len())
	}
}
