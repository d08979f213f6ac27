package suite

import (
	"regexp"
	"strings"

	"github.com/tidwall/match"
)

// matches reports whether text matches a glob, in which * stands for any text. No other character
// is special.
func matches(glob, text string) bool { return match.Match(text, globEscaper.Replace(glob)) }

var (
	globEscaper = strings.NewReplacer(`\`, `\\`, `?`, `\?`)

	// segment matches one part of a key such as "user:42:name", with the separator after it.
	segment = regexp.MustCompile(`[^:/|]*[:/|]|[^:/|]+`)
	// word matches a segment that a programmer has probably written, as opposed to an id, an
	// address or a time.
	word = regexp.MustCompile(`^([A-Za-z]{0,16}[-_.])*([A-Za-z]{0,20}|v\d|2fa|oauth2)[:/|]?$`)
	// leadingWords matches the constant beginning of a segment such as "session_8f3a". Each word
	// needs a letter after f, so that the first group of a UUID is not taken for one.
	leadingWords = regexp.MustCompile(`^([a-z]*[g-z][a-z]+[-_.]|[a-z]+[g-z][-_.])+`)
)

// keyPrefix returns the beginning of a key that says what kind of key it is, such as "session:", or
// "".
func keyPrefix(key string) string {
	if first := segment.FindString(key); first != key && word.MatchString(first) {
		return first
	}
	return ""
}

// proposeGlob returns a glob for the keys of the same kind as key, such as "user:*:cart" for
// "user:ann:cart". twin is the corresponding key of another run, and siblings has other keys that
// the same line of code has read. A segment becomes * if it is not a word, if it differs in twin,
// or if it is the first in which a sibling differs.
func proposeGlob(key, twin string, siblings []string) string {
	segments := segment.FindAllString(key, -1)
	twins := segment.FindAllString(twin, -1)
	constant := make([]int, len(segments)) // the length of each segment's constant beginning
	for i, s := range segments {
		constant[i] = len(s)
		if !word.MatchString(s) {
			constant[i] = len(leadingWords.FindString(s))
		}
		if i < len(twins) && s != twins[i] {
			constant[i] = len(leadingWords.FindString(commonPrefix(s, twins[i])))
		}
	}

	for _, sibling := range siblings {
		others := segment.FindAllString(sibling, -1)
		if len(others) != len(segments) || keyPrefix(sibling) != keyPrefix(key) {
			continue
		}
		for i, s := range segments {
			if s != others[i] {
				constant[i] = min(constant[i], len(leadingWords.FindString(commonPrefix(s, others[i]))))
				break
			}
		}
	}

	var glob strings.Builder
	for i, s := range segments {
		glob.WriteString(s[:constant[i]])
		if constant[i] < len(s) {
			separator := s[len(strings.TrimRight(s, ":/|")):]
			glob.WriteString("*" + separator)
		}
	}
	return glob.String()
}

// proposeRoute returns a glob for a request's label, given the label of its twin.
func proposeRoute(label, twin string) string {
	method, path, isHTTP := strings.Cut(label, " /")
	if !isHTTP {
		return label
	}
	return method + " /" + proposeGlob(path, strings.TrimPrefix(twin, method+" /"), nil)
}

func commonPrefix(a, b string) string {
	for i, letter := range a {
		if !strings.HasPrefix(b[min(i, len(b)):], string(letter)) {
			return a[:i]
		}
	}
	return a
}
