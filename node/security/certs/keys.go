package certs

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// The limits of a cluster key file. A receiver may have to try every key, so there are only a few.
const (
	minKeyLength = 32
	maxKeys      = 8
)

const (
	derivedBytes = 32 // the length of a derived key
	idBytes      = 4  // the part of a derived key that identifies its secret
)

// Keys are the secrets in a cluster key file. The first one signs and encrypts, and all of them are
// accepted, so that a key can be replaced one node at a time.
type Keys struct{ lines []keyLine }

type keyLine struct{ secret, comment string }

// ParseKeys parses a cluster key file, which has one to eight keys, each on its own line. A key is
// random text of at least 32 characters, such as the result of secret.New. A comment starts with a
// # that is at the start of a line or follows a space. No error quotes a key.
func ParseKeys(text []byte) (Keys, error) {
	var k Keys
	for i, line := range strings.Split(string(text), "\n") {
		secret, comment, _ := strings.Cut(" "+line, " #")
		secret = strings.TrimSpace(secret)
		if secret == "" {
			continue
		}
		if strings.HasPrefix(secret, "-----") { // this line is not secret, but it would become the first key
			return Keys{}, fmt.Errorf("line %d is from a PEM file; 'hearsay certs key' creates a cluster key", i+1)
		}
		if len(secret) < minKeyLength {
			return Keys{}, fmt.Errorf("the key in line %d has %d characters, want at least %d; 'hearsay certs key' creates a cluster key",
				i+1, len(secret), minKeyLength)
		}
		k.lines = append(k.lines, keyLine{secret: secret, comment: strings.TrimSpace(comment)})
	}
	if len(k.lines) == 0 || len(k.lines) > maxKeys {
		return Keys{}, fmt.Errorf("the file has %d keys, want 1 to %d", len(k.lines), maxKeys)
	}
	return k, nil
}

// Derive returns a 32-byte key for each secret, in the same order. The keys for different purposes
// and clusters are unrelated. The zero Keys derives none.
func (k Keys) Derive(purpose, cluster string) [][]byte {
	var keys [][]byte
	for _, line := range k.lines {
		key, err := hkdf.Key(sha256.New, []byte(line.secret), nil, "hearsay "+purpose+"\x00"+cluster, derivedBytes)
		if err != nil {
			panic(err) // only the length of the result can be wrong
		}
		keys = append(keys, key)
	}
	return keys
}

// IDs returns a short name for each key, which may be logged.
func (k Keys) IDs() []string {
	var ids []string
	for _, key := range k.Derive("key id", "") {
		ids = append(ids, hex.EncodeToString(key[:idBytes]))
	}
	return ids
}

func (k Keys) encode() []byte {
	var text []byte
	for _, line := range k.lines {
		text = append(text, line.secret...)
		if line.comment != "" {
			text = append(text, " # "+line.comment...)
		}
		text = append(text, '\n')
	}
	return text
}
