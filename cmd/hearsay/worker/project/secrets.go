package project

import (
	"regexp"
	"strings"
)

const quotes = "\"'`"

// assignment matches a line up to its value.
var assignment = regexp.MustCompile(`(?m)^[ \t]*(?:export[ \t]+)?([\w.-]+)(?:[ \t]*=|:[ \t])[ \t]*`)

// parseSecrets reads a .dev.vars or .env file. Go's dotenv libraries would expand a $ in a password.
func parseSecrets(text string) map[string]any {
	secrets := make(map[string]any)
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.TrimPrefix(text, "\ufeff"))
	for {
		at := assignment.FindStringSubmatchIndex(text)
		if at == nil {
			return secrets
		}
		name, rest := text[at[2]:at[3]], text[at[1]:]
		value := rest[:quotedLength(rest)]
		if value == "" {
			value = restOfLine(rest)
		}
		_, text, _ = strings.Cut(rest[len(value):], "\n")
		if strings.HasPrefix(value, `"`) {
			value = strings.NewReplacer(`\n`, "\n", `\r`, "\r").Replace(value)
		}
		if last := len(value) - 1; last > 0 && value[0] == value[last] && strings.Contains(quotes, value[:1]) {
			value = value[1:last]
		}
		secrets[name] = value
	}
}

// quotedLength returns the length of the quoted value that begins text, or 0. A closing quote ends
// its line. A quote after a backslash closes the value only if no later one does.
func quotedLength(text string) (n int) {
	if text == "" || !strings.Contains(quotes, text[:1]) {
		return 0
	}
	for i := 1; i < len(text); i++ {
		if text[i] != text[0] {
			continue
		}
		if restOfLine(text[i+1:]) == "" {
			n = i + 1
		}
		if text[i-1] != '\\' {
			break
		}
	}
	return n
}

// restOfLine leaves out a comment, and spaces at the end.
func restOfLine(text string) string {
	if end := strings.IndexAny(text, "#\n"); end >= 0 {
		text = text[:end]
	}
	return strings.TrimRight(text, " \t")
}
