package main

import (
	"encoding/binary"
	"fmt"
	"os"
	"strings"
	"testing"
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
			must(t, "kv", "export", title, "-n", title)
			if got := readFile(t, title+"/"+title+".json"); got != pairs {
				t.Errorf("%s, saved by %s, writes %s", load, form, got)
			}
		}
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

	r := hearsayIn(t, `[{"key":"a","value":"","expiration":3600},{"key":"b","value":""}]`, "kv", "bulk", "put", "-", "-n", "n", "-o", "json")
	if r.stdout != `{"keys":1,"expired":1}`+"\n" || !strings.Contains(r.stderr, "warning: left out 1 key") {
		t.Errorf("with an expired key: got %+v, want it counted", r)
	}
	hearsayIn(t, `[{"key":"binary","value":"/w==","base64":true}]`, "kv", "bulk", "put", "-", "-n", "n").checkCode(t, exitOK)
	checkContains(t, hearsayIn(t, `["binary","b"]`, "kv", "bulk", "get", "-", "-n", "n").stderr, "warning: 1 value may be binary")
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
