package secret

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
)

const header = "-----BEGIN EC PRIVATE KEY-----"

var redactions = map[string]string{
	"open " + header + "\nAAAA\n-----END EC PRIVATE KEY-----: no such file": "open (hidden): no such file",

	`"` + header + `\nAAAA" is too long`:               `"(hidden)" is too long`,
	"1 | " + header + "\n2 | AAAA":                     "1 | (hidden)",
	"no token " + New(TokenPrefix):                     "no token (hidden)",
	"key " + New(ClusterKeyPrefix) + " # next":         "key (hidden) # next",
	"https://u:1234@host/a":                            "https://u:(hidden)@host/a",
	"/values/-----BEGIN%20PRIVATE%20KEY-----%0AAAAA%2": "/values/(hidden)",
	"redis://:p@ss/w#rd@host":                          "redis://:(hidden)@host",
}

func TestRedact(t *testing.T) {
	for text, want := range redactions {
		if got := Redact(text); got != want {
			t.Errorf("Redact(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestOrdinaryTextIsNotRedacted(t *testing.T) {
	for _, text := range []string{
		"/tmp/TestAVeryLongNameWithManyWordsInIt2718281828/001/certs/node.key",
		"/var/lib/docker/volumes/" + strings.Repeat("0f", 32) + "/_data",
		"/home/somebody/experiments/results/december/nodes=5",
		"http://127.0.0.1:8701/values/user:ann@example.com",
		"http://[::1]:5173/@vite/client",
		"hearsay_tls_certificate_expiry_timestamp_seconds",
		"LPJNul+wow4m6DsqxbninhsWHlwfp0JecwQzYpOLmCQ=", // a SHA-256 hash
		"team:ops@prod",
		"https://shop.example:8443?owner=ann@example.com",
	} {
		if In(text) {
			t.Errorf("Redact(%q) = %q, want no change", text, Redact(text))
		}
	}
}

func TestRedactedJSONIsValid(t *testing.T) {
	texts := []string{header + `\`, "\x1b" + New(TokenPrefix), "http://u:p"}
	for _, text := range slices.AppendSeq(texts, maps.Keys(redactions)) {
		// A match that ran past the end of the first string could take the @ for the end of a
		// password.
		line, _ := json.Marshal([]string{text, "@next"})
		var got []string
		redacted := Redact(string(line))
		if err := json.Unmarshal([]byte(redacted), &got); err != nil {
			t.Errorf("%s became %s, which is not valid: %v", line, redacted, err)
		} else if len(got) != 2 || got[1] != "@next" {
			t.Errorf("%s became %s, want the second string unchanged", line, redacted)
		}
	}
}
