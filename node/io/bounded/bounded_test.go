package bounded

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/node/testsupport/bubble"
)

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("the error is %v, want %q", err, text)
	}
}

func TestSizeLimit(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	if err := os.WriteFile(path, []byte("abc"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, read := range map[string]func(int64) ([]byte, error){
		"ReadAll":     func(limit int64) ([]byte, error) { return ReadAll(strings.NewReader("abc"), limit) },
		"ReadRegular": func(limit int64) ([]byte, error) { return ReadRegular(path, limit) },
	} {
		if got, err := read(3); string(got) != "abc" || err != nil {
			t.Errorf("%s at the limit = %q, %v", name, got, err)
		}
		_, err := read(2)
		wantError(t, err, "limit of 2 bytes")
	}
	_, err := ReadFile("/dev/zero", 2*MaxConfig)
	wantError(t, err, "read /dev/zero: the input exceeds the limit of 4 MiB")
}

func TestNamedPipe(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := OpenRegular(path)
	wantError(t, err, "not a regular file")
	_, err = ReadRegular(path, 3)
	wantError(t, err, "not a regular file")

	in, err := Open(path) // must not wait for a writer
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	if _, ok := in.(idleReader); !ok {
		t.Error("the pipe has no time limit")
	}
	if err := os.WriteFile(path, []byte("abc"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := ReadAll(in, 3); string(got) != "abc" || err != nil {
		t.Errorf("ReadAll = %q, %v", got, err)
	}
}

func TestTimeLimits(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		go func() {
			for range 3 {
				<-time.After(MaxSilence - 1)
				fmt.Fprint(w, "a")
			}
		}()
		got, err := ReadAll(WithIdleTimeout(r, MaxSilence), 10)
		if string(got) != "aaa" {
			t.Errorf("read %q before the silence, want aaa", got)
		}
		wantError(t, err, "time limit of 10s")
	})
}

func TestElementLimit(t *testing.T) {
	// The commas in the object and in its string must not count.
	elements := strings.Repeat("0,", MaxElements) + `{"a":"\"[,,","b":1}`
	if err := CheckJSON([]byte("[" + elements + "]")); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	wantError(t, Unmarshal([]byte("["+elements+",0]"), new(any)), "500000 elements")
}

func TestLimitOfFieldsAndBrackets(t *testing.T) {
	// Each repetition has three parts: a field, an array and an object. The outer object and its
	// last field are two more. The colon in the name of that field must not count.
	fields := strings.Repeat(`"":[{}],`, (maxParts-2)/3)
	if err := CheckJSON([]byte("{" + fields + `":":0}`)); err != nil {
		t.Errorf("at the limit: %v", err)
	}
	wantError(t, CheckJSON([]byte("{"+fields+`":":[]}`)), "2000000 JSON fields")
}

func TestIndentLimit(t *testing.T) {
	for depth, want := range map[int]int{maxIndent: 2 * maxIndent, maxIndent + 1: 0} {
		text := strings.Repeat("[", depth) + `"["` + strings.Repeat("]", depth)
		if got := strings.Count(string(Indent([]byte(text))), "\n"); got != want {
			t.Errorf("%d levels have %d line breaks, want %d", depth, got, want)
		}
	}
}
