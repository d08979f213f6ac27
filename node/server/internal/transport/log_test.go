package transport

import (
	"fmt"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"
)

func TestMemberlistLog(t *testing.T) {
	tests := []struct {
		line, text string
		level      zapcore.Level
	}{
		{"[DEBUG] memberlist: a", "memberlist: a", zap.DebugLevel},
		{"[INFO] memberlist: a", "memberlist: a", zap.InfoLevel},
		{"[WARN] memberlist: a", "memberlist: a", zap.WarnLevel},
		{"[ERR] memberlist: a", "memberlist: a", zap.WarnLevel},
		{"[ERROR] memberlist: a", "memberlist: a", zap.WarnLevel},
		{"[WARN] memberlist: a from=1.2.3.4:5", "memberlist: a", zap.WarnLevel},
		{"[WARN] memberlist: Refuting a dead message (from: b)", "memberlist: Refuting a dead message (from: b)", zap.InfoLevel},
		{"Err: a [WARN] b", "Err: a [WARN] b", zap.InfoLevel},
	}
	for _, tt := range tests {
		core, logs := observer.New(zap.DebugLevel)
		memberlistLog(zap.New(core)).Printf("%s", tt.line)
		got := logs.All()
		if len(got) != 1 {
			t.Fatalf("%q became %d lines, want 1", tt.line, len(got))
		}
		if line := got[0]; line.Message != tt.text || line.Level != tt.level {
			t.Errorf("%q became %v %q, want %v %q", tt.line, line.Level, line.Message, tt.level, tt.text)
		}
	}
}

func TestMemberlistLogIsBounded(t *testing.T) {
	core, logs := observer.New(zap.DebugLevel)
	l := memberlistLog(zap.New(core))
	for port := range 100 {
		l.Print("[ERR] memberlist: a")
		l.Printf("[ERR] memberlist: b from=1.2.3.4:%d", port)
	}
	if got, want := logs.Len(), 2*sampleFirst; got != want {
		t.Errorf("two errors a hundred times each leave %d lines, want %d", got, want)
	}
}

func TestRandomPacketsLeaveFewLines(t *testing.T) {
	core, logs := observer.New(zap.DebugLevel)
	l := memberlistLog(zap.New(core))
	for i := range 1000 {
		noise := i * 7919 // varies in its hexadecimal letters too
		l.Printf("[ERR] memberlist: discarding packet with unacceptable label %q: from=1.2.3.4:5", fmt.Sprintf("%x", noise))
		l.Printf("[ERR] memberlist: cannot decode label; packet has been truncated at %d from=1.2.3.4:5", i)
		l.Printf("[ERR] memberlist: msg type (%d) not supported from=1.2.3.4:5", i)
		l.Printf("[WARN] memberlist: Got invalid checksum for UDP packet: %x, %x", i, noise)
	}
	l.Print("[WARN] memberlist: something else")
	if got, want := logs.Len(), 4*sampleFirst+1; got != want {
		t.Errorf("four kinds of errors and another line leave %d lines, want %d", got, want)
	}
}
