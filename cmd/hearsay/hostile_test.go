package main

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// hostileText sets the title of a terminal, returns to the start of the line, clears the screen,
// and ends with DEL.
const hostileText = "a\x1b]0;title\a\r\u009b2J\x7f"

func TestEscape(t *testing.T) {
	for text, want := range map[string]string{
		hostileText:       `a\u001b]0;title\u0007\u000d\u009b2J\u007f`,
		"\x9b2J":          `\x9b2J`,
		"é\t\ufffd\r\n\n": "é\t\ufffd\r\n\n",
	} {
		if got := string(escape([]byte(text))); got != want {
			t.Errorf("escape(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestValuesAreEscapedOnATerminal(t *testing.T) {
	terminal, err := os.Open(os.DevNull) // a character device, like a terminal
	if err != nil {
		t.Fatal(err)
	}
	defer terminal.Close()
	if _, ok := binaryOutput(escaper{to: terminal}).(escaper); !ok {
		t.Error("values reach a terminal without escaping")
	}
}

func TestDataCannotControlTheTerminal(t *testing.T) {
	t.Setenv("HEARSAY_API", startDev(t, 1, 1).Endpoints().Regions[0].Nodes[0].API)
	t.Setenv("HEARSAY_NAMESPACE", "notes")
	must(t, "kv", "namespace", "create", "notes")
	must(t, "kv", "key", "put", hostileText, hostileText+"\xff")
	listing := must(t, "kv", "key", "list")
	asTable := must(t, "kv", "key", "list", "-o", "text")
	errorText := hearsay(t, "sim", "run", hostileText).stderr
	for _, text := range []string{listing, asTable, errorText} {
		checkContains(t, text, "title")
		checkLacks(t, text, "\x1b", "\a", "\r", "\u009b", "\x7f")
	}

	var keys listedKeys
	decode(t, listing, &keys)
	if len(keys) != 1 || keys[0].Name != hostileText {
		t.Errorf("the JSON has %+v, want the exact key", keys)
	}
	if got := must(t, "kv", "key", "get", hostileText); got != hostileText+"\xff" {
		t.Errorf("the value is %q, want its exact bytes", got)
	}
}

func TestEndlessFilesNameTheLimit(t *testing.T) {
	t.Chdir(t.TempDir())
	for command, want := range map[string]string{
		"sim run":                        "1 MiB",
		"sim lesson":                     "1 MiB",
		"sim merge":                      "10 MiB",
		"token list --tokens-file":       "4 MiB",
		"kv namespace list --token-file": "4 MiB",
		"kv bulk put --namespace n":      "/dev/zero:1:1: this is not valid JSON",
		"kv import --as n":               "/dev/zero:1:1: this is not valid JSON",
	} {
		if r := hearsay(t, append(strings.Fields(command), "/dev/zero")...); r.code == exitOK || !strings.Contains(r.stderr, want) {
			t.Errorf("%s /dev/zero = %+v, want an error with %q", command, r, want)
		}
	}
}

func TestNestedJSONIsNotIndented(t *testing.T) {
	nested := json.RawMessage(strings.Repeat("[", 500) + strings.Repeat("]", 500))
	var listing strings.Builder
	cmd := &cobra.Command{}
	addOutput(cmd, "text", "json")
	cmd.SetOut(&listing)
	if err := printListing(cmd, listedKeys{{Name: "a", Metadata: nested}}); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(listing.String(), string(nested)) {
		t.Errorf("%d bytes of JSON became %d", len(nested), listing.Len())
	}
}

func TestCellsCannotDistortATable(t *testing.T) {
	long := strings.Repeat("a", maxAligned)
	for cell, want := range map[string]string{
		long:         long + "  1\nb" + strings.Repeat(" ", maxAligned) + " 2",
		long + "a":   long + "a  1\nb  2",
		"\t\n\v\xff": `\t\n\u000b\xff  1` + "\nb               2",
	} {
		if got := table([]string{row(cell, 1), row("b", 2)}); got != want {
			t.Errorf("the table is %q, want %q", got, want)
		}
	}
}
