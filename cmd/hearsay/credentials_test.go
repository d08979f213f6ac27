package main

import "testing"

func TestTokenLeavesTheMachineEncryptedByDefault(t *testing.T) {
	for _, tt := range []struct{ token, address, want string }{
		{"secret", "10.0.0.1:8703", "https://10.0.0.1:8703"},
		{"secret", "kv.example.com", "https://kv.example.com"},
		{"secret", "localhost.example.com:8703", "https://localhost.example.com:8703"},
		{"secret", "http://10.0.0.1:8703", "http://10.0.0.1:8703"},
		{"secret", "127.0.0.1:8703", "http://127.0.0.1:8703"},
		{"secret", "[::1]:8703", "http://[::1]:8703"},
		{"secret", "localhost:8703", "http://localhost:8703"},
		{"", "10.0.0.1:8703", "http://10.0.0.1:8703"},
	} {
		if got := (&credentials{token: tt.token}).url(tt.address); got != tt.want {
			t.Errorf("with the token %q, %s means %s, want %s", tt.token, tt.address, got, tt.want)
		}
	}
}
