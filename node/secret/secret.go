// Package secret recognizes secrets in text, so that they stay out of errors and logs.
//
// It knows these forms:
//
//   - a private key in PEM format, even if its line breaks are escaped or its header is missing
//   - the secret of a token from 'hearsay token create'
//   - padded base64 of at least 32 bytes, which is the form of a cluster key
//   - the password in a URL
//   - any of the above in base64, as a Kubernetes Secret has them, or escaped as in the path of a URL
//
// It does not guess from the entropy of a word, because ids and temporary directories are random too.
// Code that knows that a value may be secret must therefore still not quote it.
package secret

import (
	"encoding/base64"
	"io"
	"net/url"
	"regexp"
	"strings"
)

const (
	// Hidden stands in for a secret.
	Hidden = "(hidden)"
	// TokenPrefix starts the secret of a token, so that people and scanners can recognize a leaked one.
	TokenPrefix = "hearsay_"
)

// No match includes a quotation mark or splits an escape sequence, so redacted JSON is still valid.
var (
	// A key that was cut short ends with its quoted string, or else with the text.
	pemKey = regexp.MustCompile(`-----BEGIN [A-Z ]*PRIVATE KEY(?:[^"\\]|\\[^"])*?(?:-----END [A-Z ]*-----|(\\?")|$)`)
	token  = regexp.MustCompile(TokenPrefix + `[A-Z2-7]{16,}`)
	// People forget to escape passwords, so one may contain @ and /. Digits before a / are a port.
	password = regexp.MustCompile(`(://[^\s"\\/:\[]*:)\d*(?:[^\s"\\\d/,](?:[^\s"\\]|\\[^"])*)?@`)
	// encoded matches base64, which may be wrapped. It also matches escape sequences, in order to skip them.
	encoded = regexp.MustCompile(`\\u\w{4}|\\.|(?:[A-Za-z0-9+/]{64,}(?:\s|\\+[nr])+)+[A-Za-z0-9+/]*=*\w?|[A-Za-z0-9+/]{40,}=*\w?`)
	// escaped matches a word with percent escapes, and skips escape sequences as encoded does.
	escaped = regexp.MustCompile(`\\u\w{4}|\\.|[\w+=.:@-]*%[\w+=.:@%-]+`)
	// derKey matches the start of a private key in DER: a sequence whose first element is the version 0 or 1.
	derKey = regexp.MustCompile(`(?s)^\x30.{1,3}\x02\x01[\x00\x01]`)
)

// In reports whether text contains a secret.
func In(text string) bool { return Redact(text) != text }

// Redact replaces the secrets in text by Hidden.
func Redact(text string) string {
	if strings.Contains(text, "%") {
		text = escaped.ReplaceAllStringFunc(text, func(word string) string {
			plain, _ := url.PathUnescape(strings.TrimRight(word, "%0123456789.")) // the word may have been cut inside an escape
			if redactPlain(plain) != plain {
				return Hidden
			}
			return word
		})
	}
	return redactPlain(text)
}

func redactPlain(text string) string {
	text = pemKey.ReplaceAllString(text, Hidden+"$1")
	text = token.ReplaceAllString(text, Hidden)
	text = password.ReplaceAllString(text, "${1}"+Hidden+"@")
	return encoded.ReplaceAllStringFunc(text, func(word string) string {
		if isEncodedSecret(word) {
			return Hidden
		}
		return word
	})
}

func isEncodedSecret(word string) bool {
	const clusterKeyLength = 44
	if len(word) < clusterKeyLength {
		return false
	}
	if strings.HasSuffix(word, "=") {
		return true
	}
	start, _ := base64.StdEncoding.DecodeString(word) // what precedes an error is enough
	return derKey.Match(start) || In(string(start))
}

// A Writer redacts what it passes to To. It examines each Write by itself, which suits a logger.
type Writer struct{ To io.Writer }

func (w Writer) Write(p []byte) (int, error) {
	if _, err := io.WriteString(w.To, Redact(string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}
