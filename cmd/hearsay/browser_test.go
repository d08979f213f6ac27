package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
)

// browserWait is how long a page may take to show what a test expects.
const browserWait = 20 * time.Second

// A browser is Chromium, controlled by its devtools protocol over two pipes. Messages are JSON with
// a zero byte at the end.
type browser struct {
	to         io.Writer
	from       *bufio.Reader
	session    string // of the open page
	calls      int
	complaints []string // console output and exceptions
}

// startBrowser starts a headless Chromium, and fails the test if there is none.
func startBrowser(t *testing.T) *browser {
	t.Helper()
	var path string
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if found, err := exec.LookPath(name); err == nil {
			path = found
			break
		}
	}
	if path == "" {
		t.Fatal("no chromium in PATH; make test-long installs it")
	}
	in, to := pipe(t)
	from, out := pipe(t)
	ctx, kill := context.WithTimeout(context.Background(), 6*browserWait)
	cmd := exec.CommandContext(ctx, path, "--headless", "--no-sandbox", "--disable-gpu", "--no-first-run",
		"--disable-background-networking", "--disable-component-update", "--disable-sync",
		"--remote-debugging-pipe", "--user-data-dir="+t.TempDir())
	cmd.ExtraFiles = []*os.File{in, out} // its descriptors 3 and 4
	if err := cmd.Start(); err != nil {
		kill()
		t.Fatal(err)
	}
	in.Close()
	out.Close()
	b := &browser{to: to, from: bufio.NewReader(from)}
	t.Cleanup(func() {
		defer kill()
		to.Close() // ends the browser with its children
		if err := cmd.Wait(); err != nil {
			t.Errorf("the browser ended with %v", err)
		}
	})
	return b
}

func pipe(t *testing.T) (r, w *os.File) {
	t.Helper()
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		r.Close()
		w.Close()
	})
	return r, w
}

func (b *browser) open(t *testing.T, url string) {
	t.Helper()
	var target struct {
		ID string `json:"targetId"`
	}
	b.call(t, "Target.createTarget", map[string]any{"url": "about:blank"}, &target)
	var attached struct {
		Session string `json:"sessionId"`
	}
	b.call(t, "Target.attachToTarget", map[string]any{"targetId": target.ID, "flatten": true}, &attached)
	b.session = attached.Session
	b.call(t, "Runtime.enable", nil, nil)
	b.call(t, "Log.enable", nil, nil)
	b.call(t, "Page.navigate", map[string]any{"url": url}, nil)
}

// call decodes the browser's response into result, which may be nil.
func (b *browser) call(t *testing.T, method string, params, result any) {
	t.Helper()
	b.calls++
	request := map[string]any{"id": b.calls, "method": method}
	if params != nil {
		request["params"] = params
	}
	if b.session != "" {
		request["sessionId"] = b.session
	}
	message, err := json.Marshal(request)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := b.to.Write(append(message, 0)); err != nil {
		t.Fatalf("%s: %v", method, err)
	}
	for {
		line, err := b.from.ReadBytes(0)
		if err != nil {
			t.Fatalf("%s: %v", method, err)
		}
		var m struct {
			ID     int             `json:"id"`
			Method string          `json:"method"`
			Params json.RawMessage `json:"params"`
			Result json.RawMessage `json:"result"`
			Error  json.RawMessage `json:"error"`
		}
		if err := json.Unmarshal(line[:len(line)-1], &m); err != nil {
			t.Fatalf("%s: %v", method, err)
		}
		switch m.Method {
		case "Runtime.consoleAPICalled", "Runtime.exceptionThrown", "Log.entryAdded":
			b.complaints = append(b.complaints, string(m.Params))
		}
		if m.ID != b.calls {
			continue
		}
		if m.Error != nil {
			t.Fatalf("%s: %s", method, m.Error)
		}
		if result != nil {
			if err := json.Unmarshal(m.Result, result); err != nil {
				t.Fatalf("%s: %v", method, err)
			}
		}
		return
	}
}

// eval returns the script's value, or that of its promise, if it is a string.
func (b *browser) eval(t *testing.T, script string) string {
	t.Helper()
	var response struct {
		Result struct {
			Value any `json:"value"`
		} `json:"result"`
		Thrown json.RawMessage `json:"exceptionDetails"`
	}
	b.call(t, "Runtime.evaluate", map[string]any{"expression": script, "awaitPromise": true, "returnByValue": true}, &response)
	if response.Thrown != nil {
		t.Fatalf("%s: %s", script, response.Thrown)
	}
	text, _ := response.Result.Value.(string)
	return text
}

// await waits until the element with that id contains want.
func (b *browser) await(t *testing.T, id, want string) {
	t.Helper()
	says := b.eval(t, fmt.Sprintf(`new Promise((resolve) => {
		const end = Date.now() + %d;
		(function look() {
			const says = document.getElementById(%q)?.textContent ?? "";
			if (says.includes(%q) || Date.now() > end) resolve(says);
			else setTimeout(look, 20);
		})();
	})`, browserWait.Milliseconds(), id, want))
	if !strings.Contains(says, want) {
		t.Fatalf("after %v #%s says %q, want %q", browserWait, id, says, want)
	}
}
