package main

import (
	"encoding/binary"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"hearsay/node/testsupport/testenv"
)

// savedForms returns a JSON text as people and their programs save it. The text has a line for each
// item, and no line break in a string.
func savedForms(text string) map[string]string {
	utf16Of := func(order binary.AppendByteOrder) (encoded []byte) {
		for _, unit := range utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"))) {
			encoded = order.AppendUint16(encoded, unit)
		}
		return encoded
	}
	return map[string]string{
		"clean":         text,
		"Notepad":       "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"),
		"PowerShell":    string(utf16Of(binary.LittleEndian)),
		"big-endian":    string(utf16Of(binary.BigEndian)),
		"one line":      strings.ReplaceAll(text, "\n", ""),
		"padded":        "\n\t" + strings.NewReplacer(`":`, `" :  `, "\n", " \n\n").Replace(text),
		"Python":        strings.NewReplacer("é", `\u00e9`, "😀", `\ud83d\ude00`).Replace(text),
		"PHP and Go":    strings.NewReplacer("/", `\/`, "<", `\u003c`).Replace(text),
		"pandas":        strings.NewReplacer("4102444800", "4102444800.0", `"2"}`, `"2","expiration":null,"metadata":null,"base64":null}`).Replace(text),
		"Java":          strings.ReplaceAll(text, "4102444800", "4.1024448E9"),
		"a spreadsheet": strings.ReplaceAll(text, "4102444800", `"4102444800"`),
	}
}

func TestEveryFormOfAFileGivesTheSameResult(t *testing.T) {
	t.Setenv("HEARSAY_API", startDev(t, 1, 1).Nodes()[0].APIAddr())
	t.Chdir(t.TempDir())
	const (
		pairs  = "[\n" + `{"key":"a/é","value":"<😀>","expiration":4102444800,"metadata":{"m":"<é"}},` + "\n" + `{"key":"b","value":"2"}` + "\n]\n"
		keys   = "[\n" + `{"name":"a/é","expiration":4102444800,"metadata":{"m":"<é"}},` + "\n" + `{"name":"b"}` + "\n]\n"
		values = "{\n" + `  "a/é": "<😀>",` + "\n" + `  "b": "2"` + "\n}\n"
	)
	loads := make(map[string]string) // by the title of their namespace
	for form := range savedForms("") {
		for name, text := range map[string]string{"pairs": pairs, "keys": keys, "values": strings.ReplaceAll(values, `"2"`, `"2" `)} {
			writeFile(t, name+".json", savedForms(text)[form])
		}
		for i, load := range []string{"bulk put pairs.json -n", "bulk put - -n", "import pairs.json --as", "import - --as", "import values.json --keys-file keys.json --as"} {
			title := fmt.Sprint(form, i)
			must(t, "kv", "namespace", "create", title)
			if r := hearsayIn(t, savedForms(pairs)[form], append(strings.Fields("kv "+load), title)...); r.code != exitOK {
				t.Fatalf("%s, saved by %s: %+v", load, form, r)
			}
			loads[title] = load + ", saved by " + form
		}
	}
	must(t, "kv", "export", "dump")
	for title, load := range loads {
		if got := readFile(t, "dump/"+title+".json"); got != pairs {
			t.Errorf("%s, writes %s", load, got)
		}
	}
	for form, text := range savedForms(keys) {
		writeFile(t, "keys.json", text)
		if got := must(t, "kv", "bulk", "get", "keys.json", "-n", form+"0"); got != values {
			t.Errorf("bulk get, saved by %s, prints %s", form, got)
		}
		must(t, "kv", "bulk", "delete", "keys.json", "--force", "-n", form+"0")
		if got := must(t, "kv", "key", "list", "-n", form+"0"); got != "[]\n" {
			t.Errorf("bulk delete, saved by %s, leaves %s", form, got)
		}
	}
}

func TestBulkChecksAllOfItsInputFirst(t *testing.T) {
	t.Setenv("HEARSAY_API", startDev(t, 1, 1).Nodes()[0].APIAddr())
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	must(t, "kv", "namespace", "create", "n")
	must(t, "kv", "key", "put", "k", "old", "-n", "n")
	const valid = 2500 // several parts
	for command, item := range map[string]string{"put": `{"key":"k","value":"new"}`, "delete --force": `"k"`} {
		input := "[" + strings.Repeat(item+",\n", valid) + strings.Replace(item, `"k"`, `".."`, 1) + "]"
		r := hearsayIn(t, input, strings.Fields("kv bulk "+command+" - -n n")...)
		if !r.exited(exitFailed, fmt.Sprintf(`standard input:%d:1: key ".." is not allowed`, valid+1)) {
			t.Errorf("bulk %s: got %+v, want an error with the last line", command, r)
		}
	}
	if got := must(t, "kv", "key", "get", "k", "-n", "n"); got != "old" {
		t.Errorf("the key has the value %q, although the input was invalid", got)
	}
	if left, err := os.ReadDir(temporary); err != nil || len(left) > 0 {
		t.Errorf("the copies of standard input are left: %v, %v", left, err)
	}
}

func TestBulkPutLeavesOutNothing(t *testing.T) {
	t.Setenv("HEARSAY_API", startDev(t, 1, 1).Nodes()[0].APIAddr())
	must(t, "kv", "namespace", "create", "n")
	put := func(expiration int64) result {
		pairs := fmt.Sprintf(`[{"key":"a","value":"1"},`+"\n"+`{"key":"b","value":"2","expiration":%d}]`, expiration)
		return hearsayIn(t, pairs, "kv", "bulk", "put", "-", "-n", "n", "-o", "json")
	}
	for _, expiration := range []int64{3600, time.Now().Unix() + 59} {
		if r := put(expiration); !r.exited(exitFailed, `standard input:2:1: key "b"`) || !strings.Contains(r.stderr, "hearsay kv import") {
			t.Errorf("with the expiration %d: got %+v, want an error that names the line and 'kv import'", expiration, r)
		}
	}
	if got := must(t, "kv", "key", "list", "-n", "n"); got != "[]\n" {
		t.Errorf("the invalid files have written %s", got)
	}
	// An import would leave this key out. A slow machine may fail to write it in time.
	if r := put(time.Now().Unix() + 69); r.code == exitOK && r.stdout != `{"keys":2}`+"\n" {
		t.Errorf("with a key that expires soon: got %+v, want both keys written", r)
	}
}

func TestBulkGet(t *testing.T) {
	t.Setenv("HEARSAY_API", startDev(t, 1, 1).Nodes()[0].APIAddr())
	must(t, "kv", "namespace", "create", "n")
	const pairs = `[{"key":"binary","value":"/w==","base64":true},{"key":"text","value":"\ufffd"},{"key":"b","value":""}]`
	hearsayIn(t, pairs, "kv", "bulk", "put", "-", "-n", "n").checkCode(t, exitOK)
	hearsayIn(t, `["text"]`, "kv", "bulk", "get", "-", "-n", "n").checkCode(t, exitOK)
	r := hearsayIn(t, `["text","binary","b"]`, "kv", "bulk", "get", "-", "-n", "n", "-o", "json")
	if !r.exited(exitFailed, "damages binary values") || !strings.Contains(r.stdout, `"b":""}`) {
		t.Errorf("with a binary value: got %+v, want all keys and an error", r)
	}
	for input, want := range map[string]string{`[]`: "{}\n", `["b","a"]`: `{"b":"","a":null}` + "\n"} {
		if r := hearsayIn(t, input, "kv", "bulk", "get", "-", "-n", "n", "-o", "json"); r.stdout != want {
			t.Errorf("bulk get of %s: got %+v, want %s", input, r, want)
		}
	}
}

func TestBulkSplitsLargeValues(t *testing.T) {
	testenv.LongOnly(t, "writes and reads more than one request can carry")
	t.Setenv("HEARSAY_API", startDev(t, 1, 1).Nodes()[0].APIAddr())
	must(t, "kv", "namespace", "create", "n")
	value := strings.Repeat("é", 500_000)
	var pairs, keys []string
	for i := range 110 {
		pairs = append(pairs, fmt.Sprintf(`{"key":"%d","value":"%s"}`, i, value))
		keys = append(keys, fmt.Sprintf(`"%d"`, i))
	}
	hearsayIn(t, "["+strings.Join(pairs, ",")+"]", "kv", "bulk", "put", "-", "-n", "n").checkCode(t, exitOK)
	r := hearsayIn(t, "["+strings.Join(keys, ",")+"]", "kv", "bulk", "get", "-", "-n", "n")
	if got := strings.Count(r.stdout, `"`+value+`"`); got != len(keys) {
		t.Errorf("bulk get returns %d of %d values: %s", got, len(keys), r.stderr)
	}
}
