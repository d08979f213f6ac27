package main

import (
	"bytes"
	"testing"
)

func BenchmarkEscape(b *testing.B) {
	text := bytes.Repeat([]byte(`<p class="note">Most output is ASCII, with a café here and there.</p>`+"\n"), 10_000)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		escape(text)
	}
}
