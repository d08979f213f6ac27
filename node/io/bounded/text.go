package bounded

import (
	"bytes"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Text normalizes the content of a text file that may come from Windows. It removes a byte order
// mark, decodes UTF-16 if there is such a mark, and replaces CRLF by LF. Other content is returned
// as it is.
func Text(content []byte) []byte {
	content, _, _ = transform.Bytes(decoder(), content) // it replaces invalid input instead of failing
	if bytes.Contains(content, []byte("\r\n")) {
		content = bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n"))
	}
	return content
}

// TextReader is like Text for a stream, but keeps CRLF. It suits JSON, in which that is white
// space.
func TextReader(r io.Reader) io.Reader { return transform.NewReader(r, decoder()) }

func decoder() transform.Transformer { return unicode.BOMOverride(transform.Nop) }

// ReadText is like ReadFile, but passes the content through Text. Use it for every file that a
// person may have edited.
func ReadText(path string, limit int64) ([]byte, error) {
	content, err := ReadFile(path, limit)
	return Text(content), err
}

// ReadRegularText is like ReadRegular, but passes the content through Text.
func ReadRegularText(path string, limit int64) ([]byte, error) {
	content, err := ReadRegular(path, limit)
	return Text(content), err
}
