package api

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"unicode/utf8"

	"hearsay/node/kv"
	"hearsay/store"
)

// BulkFormat specifies the JSON format of the response to a bulk read.
type BulkFormat struct {
	JSON       bool // embed values as JSON instead of as strings
	Metadata   bool // include each value's metadata
	Expiration bool // include each value's expiration; requires Metadata
}

// Write responds with the results in found as a JSON object, which it encloses
// between the strings before and after. A Worker receives the object as a Map
// in the same order. The output is streamed, because escaping can make it six
// times as long as the values.
func (format BulkFormat) Write(w http.ResponseWriter, before string, found []kv.Found, after string) {
	w.Header().Set("Content-Type", "application/json")
	b := bufio.NewWriter(w)
	defer b.Flush() // only the connection can fail
	b.WriteString(before)
	b.WriteByte('{')
	for i, f := range found {
		if i > 0 {
			b.WriteByte(',')
		}
		writeString(b, []byte(f.Key))
		b.WriteByte(':')
		if f.Entry == nil {
			b.WriteString("null")
			continue
		}
		format.writeValue(b, f.Entry)
	}
	b.WriteByte('}')
	b.WriteString(after)
}

func (format BulkFormat) writeValue(b *bufio.Writer, e *store.Entry) {
	if format.Metadata {
		b.WriteString(`{"value":`)
		defer b.WriteByte('}')
	}
	if format.JSON {
		b.Write(e.Value)
	} else {
		writeString(b, e.Value)
	}
	if !format.Metadata {
		return
	}
	b.WriteString(`,"metadata":`)
	if e.Metadata == nil {
		b.WriteString("null")
	} else {
		b.Write(e.Metadata)
	}
	if format.Expiration && e.Expires != 0 {
		fmt.Fprintf(b, `,"expiration":%d`, e.Expires)
	}
}

func writeString(b *bufio.Writer, s []byte) {
	b.WriteByte('"')
	var piece bytes.Buffer
	enc := json.NewEncoder(&piece)
	enc.SetEscapeHTML(false)
	for len(s) > 0 {
		n := wholeRunes(s, pieceBytes)
		piece.Reset()
		if err := enc.Encode(string(kv.DecodeText(s[:n]))); err != nil {
			panic("api: encode a string as JSON: " + err.Error())
		}
		b.Write(piece.Bytes()[1 : piece.Len()-2]) // strip the quotes and the newline
		s = s[n:]
	}
	b.WriteByte('"')
}

// wholeRunes returns the length of the longest prefix of s that has at most
// limit bytes and does not split a character.
func wholeRunes(s []byte, limit int) int {
	if len(s) <= limit {
		return len(s)
	}
	for n := limit; n > limit-utf8.UTFMax; n-- {
		if utf8.RuneStart(s[n]) {
			return n
		}
	}
	return limit // not UTF-8
}
