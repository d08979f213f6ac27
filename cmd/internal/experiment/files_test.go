package experiment

import (
	"strings"
	"testing"
)

func TestFileName(t *testing.T) {
	for _, tt := range []struct {
		parts []string
		want  string
	}{
		{parts: []string{"Übung 1", "10%"}, want: "Übung 1-10%"},
		{parts: []string{"rates", "50/s"}, want: "rates-50-s"},
		{parts: []string{"a", "/../../b"}, want: "a--..-..-b"},
		{parts: []string{".."}, want: "_.."},
		{parts: []string{""}, want: "_"},
		{parts: []string{"a\x00b\nc\x1b"}, want: "a-b-c-"},
		{parts: []string{strings.Repeat("a", maxFileName)}, want: strings.Repeat("a", maxFileName)},
		{parts: []string{strings.Repeat("a", maxFileName-1) + "é"}, want: strings.Repeat("a", maxFileName-1)},
	} {
		if got := fileName(tt.parts[0], tt.parts[1:]...); got != tt.want {
			t.Errorf("fileName(%q) = %q, want %q", tt.parts, got, tt.want)
		}
	}
}
