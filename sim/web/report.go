package web

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"errors"
	"fmt"
)

// Report returns a self-contained HTML file that displays data, the JSON of a report from package
// sim/report. The file works offline. The data is embedded deflated and base64-encoded, which keeps
// the file small and prevents any text in it from being interpreted as markup.
func Report(data []byte) ([]byte, error) {
	template, err := embedded.ReadFile("dist/report.html")
	if err != nil {
		return nil, err
	}
	var packed bytes.Buffer
	w, err := flate.NewWriter(&packed, flate.DefaultCompression)
	if err == nil {
		_, err = w.Write(data)
		err = errors.Join(err, w.Close())
	}
	if err != nil {
		return nil, fmt.Errorf("compress the report: %w", err)
	}
	return bytes.Replace(template, []byte("REPORT_DATA"), base64.StdEncoding.AppendEncode(nil, packed.Bytes()), 1), nil
}

// IsReport reports whether a file that starts with head is a result of [Report]. The first kilobyte
// of the file is enough.
func IsReport(head []byte) bool {
	return bytes.Contains(head, []byte("<title>hearsay</title>")) &&
		bytes.Contains(head, []byte(`<script type="application/octet-stream" id="data">`))
}
