// Package jsonsyntax checks the syntax of a JSON text in memory that does not depend on its length.
//
// The standard library cannot do that. For each syntax error, it builds a path from the names of
// all open objects, even in json.Valid and jsontext.Value.IsValid, which discard the path. With
// long names, that takes more than ten times the size of the text. So check a long text from the
// network here, before encoding/json sees it.
package jsonsyntax

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// maxDepth is the deepest nesting that encoding/json decodes.
const maxDepth = 10_000

// Check returns the first syntax error of text. It accepts the same texts as json.Valid: those of
// RFC 8259, whose strings may also contain invalid UTF-8.
func Check(text []byte) error {
	s := scanner{rest: text}
	for {
		if err := s.descend(); err != nil {
			return err
		}
		if done, err := s.ascend(); done || err != nil {
			return err
		}
	}
}

// A scanner reads a text without recursion, because a deep stack is memory too.
type scanner struct {
	rest    []byte // not read yet
	closers []byte // the closing bracket of each open array and object, innermost last
}

// descend reads a value as far as its first part that has no parts: a string, a number, a literal,
// or an empty array or object.
func (s *scanner) descend() error {
	for {
		if s.inObject() {
			if err := s.name(); err != nil {
				return err
			}
		}
		s.skipSpace()
		var closer byte
		switch {
		case s.accept('['):
			closer = ']'
		case s.accept('{'):
			closer = '}'
		default:
			return s.scalar()
		}
		if len(s.closers) == maxDepth {
			return errors.New("exceeded max depth")
		}
		s.skipSpace()
		if s.accept(closer) {
			return nil
		}
		s.closers = append(s.closers, closer)
	}
}

// ascend reads the closing brackets after a value, up to the next comma or the end of the text.
func (s *scanner) ascend() (done bool, err error) {
	for s.skipSpace(); len(s.closers) > 0; s.skipSpace() {
		last := len(s.closers) - 1
		switch {
		case s.accept(','):
			return false, nil
		case s.accept(s.closers[last]):
			s.closers = s.closers[:last]
		case s.inObject():
			return false, s.unexpected("after object key:value pair")
		default:
			return false, s.unexpected("after array element")
		}
	}
	if len(s.rest) > 0 {
		return false, s.unexpected("after top-level value")
	}
	return true, nil
}

func (s *scanner) inObject() bool { return len(s.closers) > 0 && s.closers[len(s.closers)-1] == '}' }

// name reads the name of an object's member, and its colon.
func (s *scanner) name() error {
	s.skipSpace()
	if !s.accept('"') {
		return s.unexpected("looking for beginning of object key string")
	}
	if err := s.restOfString(); err != nil {
		return err
	}
	s.skipSpace()
	if !s.accept(':') {
		return s.unexpected("after object key")
	}
	return nil
}

func (s *scanner) scalar() error {
	switch {
	case s.accept('"'):
		return s.restOfString()
	case s.peek() == 't':
		return s.literal("true")
	case s.peek() == 'f':
		return s.literal("false")
	case s.peek() == 'n':
		return s.literal("null")
	case s.accept('-'), isDigit(s.peek()):
		return s.unsignedNumber()
	}
	return s.unexpected("looking for beginning of value")
}

func (s *scanner) literal(word string) error {
	for i := range len(word) {
		if !s.accept(word[i]) {
			return s.unexpected(fmt.Sprintf("in literal %s (expecting %q)", word, word[i]))
		}
	}
	return nil
}

func (s *scanner) unsignedNumber() error {
	ok := s.accept('0') || s.digits()
	if ok && s.accept('.') {
		ok = s.digits()
	}
	if ok && s.acceptAny("eE") {
		s.acceptAny("+-")
		ok = s.digits()
	}
	if !ok {
		return s.unexpected("in numeric literal")
	}
	return nil
}

// digits reads all digits that come next, and reports whether there were any.
func (s *scanner) digits() bool {
	before := len(s.rest)
	for isDigit(s.peek()) {
		s.rest = s.rest[1:]
	}
	return len(s.rest) < before
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// restOfString reads a string after its opening quote.
func (s *scanner) restOfString() error {
	for {
		s.rest = s.rest[plainPrefix(s.rest):]
		switch {
		case s.accept('"'):
			return nil
		case !s.accept('\\'):
			return s.unexpected("in string")
		case s.accept('u'):
			for range len("XXXX") {
				if !s.acceptAny("0123456789abcdefABCDEF") {
					return s.unexpected(`in \u escape`)
				}
			}
		case !s.acceptAny(`"\/bfnrt`):
			return s.unexpected("in string escape code")
		}
	}
}

// plainPrefix returns how many bytes at the start of text stand for themselves in a string.
func plainPrefix(text []byte) int {
	for i, c := range text {
		if c == '"' || c == '\\' || c < ' ' {
			return i
		}
	}
	return len(text)
}

func (s *scanner) skipSpace() {
	for c := s.peek(); c == ' ' || c == '\n' || c == '\t' || c == '\r'; c = s.peek() {
		s.rest = s.rest[1:]
	}
}

// peek returns the next byte. At the end it returns 0, which is valid nowhere in JSON.
func (s *scanner) peek() byte {
	if len(s.rest) == 0 {
		return 0
	}
	return s.rest[0]
}

// accept reads the next byte if it is c, and reports whether it was.
func (s *scanner) accept(c byte) bool {
	if s.peek() != c {
		return false
	}
	s.rest = s.rest[1:]
	return true
}

// acceptAny is like accept, for any byte of set.
func (s *scanner) acceptAny(set string) bool {
	return strings.IndexByte(set, s.peek()) >= 0 && s.accept(s.peek())
}

// unexpected returns the error for the next character.
func (s *scanner) unexpected(where string) error {
	if len(s.rest) == 0 {
		return errors.New("unexpected end of JSON input")
	}
	r, _ := utf8.DecodeRune(s.rest)
	return fmt.Errorf("invalid character %q %s", r, where)
}
