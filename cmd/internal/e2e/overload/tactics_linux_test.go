package overload

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"
)

// A tactic is what an attacker does with a connection. It returns an error if the node cuts it
// short.
type tactic func(*conn) error

// then returns a tactic that continues with next.
func (t tactic) then(next tactic) tactic {
	return func(c *conn) error {
		if err := t(c); err != nil {
			return err
		}
		return next(c)
	}
}

// ask sends one of the requests, and waits for the status of the response.
func ask(requests ...request) tactic {
	return func(c *conn) error {
		r := pick(requests, request{})
		return c.ask(r.head(c.token), r.body)
	}
}

// unread sends r count times without a pause, and leaves the responses unread.
func unread(count int, r request) tactic {
	return tactic(func(c *conn) error {
		return c.ask(slices.Repeat([]string{r.head(c.token), r.body}, count)...)
	}).then(hold)
}

// readSlowly reads rate bytes per second.
func readSlowly(rate int64) tactic {
	return func(c *conn) error {
		return c.repeat(func() error {
			_, err := io.CopyN(io.Discard, c.tls, rate)
			return err
		})
	}
}

// trickle sends r, and then the missing part of its body at rate bytes per second.
func trickle(rate int, r request) tactic {
	piece := strings.Repeat(" ", rate)
	return func(c *conn) error {
		if err := write(c.tls, r.head(c.token), r.body); err != nil {
			return err
		}
		go func() { _ = c.repeat(func() error { return write(c.tls, piece) }) }() // the read fails too
		return c.readStatus()
	}
}

// unfinishedHeader sends r without the empty line that ends its header.
func unfinishedHeader(r request) tactic {
	return func(c *conn) error { return c.ask(strings.TrimSuffix(r.head(c.token), "\r\n")) }
}

// Types of records and of handshake messages; see RFC 8446, sections 5.1 and 4.
const (
	handshakeRecord = 22
	encryptedRecord = 23
	clientHello     = 1
	certificate     = 11
)

// maxRecord is the most bytes of content in a TLS record.
const maxRecord = 16 << 10

// recordHeader returns the header of a TLS record. The bytes 3, 3 are the version that TLS 1.3
// requires there.
func recordHeader(kind byte, size int) []byte { return []byte{kind, 3, 3, byte(size >> 8), byte(size)} }

// unfinishedMessage returns a handshake message that lacks its last byte.
func unfinishedMessage(kind byte, size int) []byte {
	return append([]byte{kind, byte(size >> 16), byte(size >> 8), byte(size)}, make([]byte, size-1)...)
}

// unfinishedHello sends most of a large ClientHello.
func unfinishedHello(c *conn) error {
	for piece := range slices.Chunk(unfinishedMessage(clientHello, 30<<10), maxRecord) {
		if _, err := c.Write(append(recordHeader(handshakeRecord, len(piece)), piece...)); err != nil {
			return err
		}
	}
	return hold(c)
}

// unfinishedHandshake sends a valid ClientHello, and ignores the answer.
func unfinishedHandshake(c *conn) error {
	if err := c.SetReadDeadline(time.Now()); err != nil {
		return err
	}
	if err := c.tls.Handshake(); !errors.Is(err, os.ErrDeadlineExceeded) {
		return err
	}
	return hold(c)
}

// lateCertificate makes a request, and then sends most of the largest handshake message, which
// crypto/tls buffers before it checks whether the message is allowed. It assumes
// TLS_AES_128_GCM_SHA256, which Go chooses on processors with AES instructions.
func lateCertificate(c *conn) error {
	if err := c.ask(get("/").head(c.token)); err != nil { // this is record 0
		return err
	}
	var sequence byte
	for piece := range slices.Chunk(unfinishedMessage(certificate, 256<<10), maxRecord) {
		sequence++
		record, err := c.secret.seal(sequence, append(piece, handshakeRecord))
		if err != nil {
			return err
		}
		if _, err := c.Write(record); err != nil {
			return err
		}
	}
	return hold(c)
}

// A trafficSecret lets a client encrypt records that crypto/tls would never send.
type trafficSecret []byte

// Write takes the secret from a line of the TLS key log.
func (s *trafficSecret) Write(line []byte) (int, error) {
	var random string
	_, _ = fmt.Sscanf(string(line), "CLIENT_TRAFFIC_SECRET_0 %s %x", &random, (*[]byte)(s)) // other lines do not match
	return len(line), nil
}

// derive is HKDF-Expand-Label of RFC 8446, section 7.1, with an empty context.
func (s trafficSecret) derive(label string, size int) ([]byte, error) {
	label = "tls13 " + label
	return hkdf.Expand(sha256.New, s, fmt.Sprintf("\x00%c%c%s\x00", size, len(label), label), size)
}

// seal returns the encrypted record with the given sequence number.
func (s trafficSecret) seal(sequence byte, content []byte) ([]byte, error) {
	const keyBytes, nonceBytes = 16, 12 // of AES-128-GCM
	key, keyErr := s.derive("key", keyBytes)
	nonce, nonceErr := s.derive("iv", nonceBytes)
	block, err := aes.NewCipher(key)
	if err := errors.Join(keyErr, nonceErr, err); err != nil {
		return nil, err
	}
	gcm, err := cipher.NewGCM(block)
	if err != nil {
		return nil, err
	}
	nonce[len(nonce)-1] ^= sequence
	header := recordHeader(encryptedRecord, len(content)+gcm.Overhead())
	return append(header, gcm.Seal(nil, nonce, content, header)...), nil
}
