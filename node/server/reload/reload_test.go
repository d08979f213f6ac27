package reload

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"hearsay/node/io/bounded"
)

func number(contents [][]byte) (int, error) { return strconv.Atoi(string(contents[0])) }

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestPoll(t *testing.T) {
	path := filepath.Join(t.TempDir(), "number")
	write(t, path, "1")
	v, err := Open(number, path)
	if err != nil {
		t.Fatal(err)
	}
	const removed = "removed"
	for i, step := range []struct {
		file   string
		want   int
		report string // part of the reported error, "ok" for nil, or empty for no report
	}{
		{"1", 1, ""},
		{"1", 1, ""},
		{"2", 1, ""}, // half of the new contents
		{"23", 1, ""},
		{"23", 23, "ok"},
		{"x", 23, ""},
		{"x", 23, "invalid syntax"},
		{"x", 23, ""},
		{removed, 23, ""},
		{removed, 23, "no such file"},
		{"23", 23, ""},
		{"23", 23, "ok"},
	} {
		if step.file == removed {
			os.Remove(path)
		} else {
			write(t, path, step.file)
		}
		report := ""
		v.poll(func(err error) {
			report = "ok"
			if err != nil {
				report = err.Error()
			}
			if v.Failing() != (err != nil) {
				t.Errorf("poll %d: Failing is %v after %q", i, v.Failing(), report)
			}
		})
		if got := v.Get(); got != step.want {
			t.Errorf("poll %d: Get = %d, want %d", i, got, step.want)
		}
		if step.report == "" && report != "" {
			t.Errorf("poll %d reports %q, want nothing", i, report)
		}
		if !strings.Contains(report, step.report) {
			t.Errorf("poll %d reports %q, want %q", i, report, step.report)
		}
	}
}

func TestMaxSize(t *testing.T) {
	path := filepath.Join(t.TempDir(), "number")
	write(t, path, strings.Repeat("0", bounded.MaxConfig))
	if _, err := Open(number, path); err != nil {
		t.Errorf("a file at the limit: %v", err)
	}
	write(t, path, strings.Repeat("0", bounded.MaxConfig+1))
	if _, err := Open(number, path); err == nil {
		t.Error("a file above the limit was accepted")
	}
}
