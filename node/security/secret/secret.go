// Package secret keeps secrets out of the text that hearsay prints.
//
// It knows three forms, each of which announces itself:
//
//   - a private key in PEM format
//   - a token or a cluster key that hearsay has made, which starts with hearsay_
//   - the password in a URL
//
// It does not guess at other forms, because hashes, ids and temporary directories are random too.
// Code that knows that a value may be a secret must therefore still not quote it.
package secret

import (
	"crypto/rand"
	"encoding/base32"
	"io"
	"regexp"
)

const (
	// Hidden stands in for a secret.
	Hidden = "(hidden)"
	// TokenPrefix starts a token's secret, so that people and scanners can recognize a leaked one.
	TokenPrefix = "hearsay_"
	// ClusterKeyPrefix starts a cluster key, which must not be mistaken for a token.
	ClusterKeyPrefix = TokenPrefix + "key_"
)

// New returns a new secret: one of the prefixes, followed by 256 random bits in base32.
func New(prefix string) string {
	var bits [32]byte
	rand.Read(bits[:])
	return prefix + base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(bits[:])
}

// No match includes a quotation mark or splits an escape sequence, so redacted JSON is still valid.
var (
	// In a URL, the spaces of the header are escaped. A key that was cut short ends with its quoted
	// string, or else with the text.
	pemKey   = regexp.MustCompile(`-----BEGIN[A-Z0-9 +%]*PRIVATE(?: |\+|%20)KEY(?:[^"\\]|\\[^"])*?(?:-----END[A-Z0-9 +%]*-----|(\\?")|$)`)
	prefixed = regexp.MustCompile(TokenPrefix + `(?:key_)?[A-Z2-7]{16,}`)
	// People forget to escape passwords, so one may contain @ and /. Digits before a /, ? or # are
	// a port.
	password = regexp.MustCompile(`(:(?://|%2F%2F)[^\s"\\/:\[]*:)\d*(?:[^\s"\\\d/,?#](?:[^\s"\\]|\\[^"])*)?@`)
)

// In reports whether text contains a secret.
func In(text string) bool { return Redact(text) != text }

// Redact replaces the secrets in text by Hidden.
func Redact(text string) string {
	text = pemKey.ReplaceAllString(text, Hidden+"$1")
	text = prefixed.ReplaceAllString(text, Hidden)
	return password.ReplaceAllString(text, "${1}"+Hidden+"@")
}

// A Writer redacts what it passes to To. It examines each Write by itself, which suits a logger.
type Writer struct{ To io.Writer }

func (w Writer) Write(p []byte) (int, error) {
	if _, err := io.WriteString(w.To, Redact(string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}
