package textbook

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The limits of a history bound the time of the search, and the size of its picture.
const (
	maxOperations = 12
	maxClients    = 6
	maxLines      = 20
	maxColumns    = 100
)

// Initial is the Source of a read that returns the value with which its key starts.
const Initial = -1

// bottom is the sign of many papers for the value with which a key starts.
const bottom = "⊥"

// A History is what some clients did and saw.
type History struct {
	Clients    []string    `json:"clients"`
	Operations []Operation `json:"operations"` // in the order of the text
}

// An Operation is a read or a write.
type Operation struct {
	Client int    `json:"client"` // an index into History.Clients
	Write  bool   `json:"write"`
	Key    string `json:"key"`
	Value  string `json:"value"`
	Label  string `json:"label"` // as it was typed, without bars and dashes
	// Source is the index of the write of Value, or Initial. A write is its own source.
	Source int `json:"source"`
	// The operation occupies the columns from From up to but excluding To, counted from 0.
	From int `json:"from"`
	To   int `json:"to"`

	line int // counted from 0
}

// Parse reads a history. An error begins with the line and the column of the mistake, counted from
// 1.
func Parse(text string) (*History, error) {
	h := &History{}
	text = strings.ReplaceAll(text, "\r\n", "\n")
	text = strings.ReplaceAll(text, "\r", "\n")
	for i, line := range strings.SplitN(text, "\n", maxLines+1) {
		s := &scanner{line: i, text: []rune(line)}
		if err := h.addLine(s); err != nil {
			return nil, err
		}
	}
	if len(h.Operations) == 0 {
		return nil, errorAt(0, 0, "write a client and its operations, as in Ann: W(x)1 R(x)1")
	}
	if err := h.findSources(); err != nil {
		return nil, err
	}
	return h, nil
}

func (h *History) addLine(s *scanner) error {
	if s.line == maxLines {
		return s.errorf("a history may have at most %d lines", maxLines)
	}
	if len(s.text) > maxColumns {
		return errorAt(s.line, maxColumns, "a line may have at most %d characters", maxColumns)
	}
	if tab := slices.Index(s.text, '\t'); tab >= 0 {
		return errorAt(s.line, tab, "use spaces instead of a tab, because each column is a moment")
	}
	if !s.more() {
		return nil
	}
	if err := h.addClient(s); err != nil {
		return err
	}
	for s.more() {
		if len(h.Operations) == maxOperations {
			return s.errorf("a history may have at most %d operations", maxOperations)
		}
		op, err := s.operation()
		if err != nil {
			return err
		}
		op.Client = len(h.Clients) - 1
		h.Operations = append(h.Operations, op)
		s.accept(",;")
	}
	return nil
}

func (h *History) addClient(s *scanner) error {
	start := s.column
	name := s.word()
	switch {
	case name == "" || !s.accept(":"):
		return errorAt(s.line, start, "begin the line with a one-word name and a colon, as in Ann: W(x)1")
	case slices.Contains(h.Clients, name):
		return errorAt(s.line, start, "%s already has a line, so add these operations there", name)
	case len(h.Clients) == maxClients:
		return errorAt(s.line, start, "a history may have at most %d clients", maxClients)
	}
	h.Clients = append(h.Clients, name)
	return nil
}

func (h *History) findSources() error {
	for i := range h.Operations {
		op := &h.Operations[i]
		op.Source = h.firstWrite(op.Key, op.Value)
		initial := op.Value == "0" || op.Value == bottom || strings.EqualFold(op.Value, "nil")
		switch {
		case op.Write && initial:
			return errorAt(op.line, op.From, "every key starts at %s, so write another value", op.Value)
		case op.Write && op.Source != i:
			return errorAt(op.line, op.From, "%s is written to %s twice, so give this write another value", op.Value, op.Key)
		case op.Source == Initial && !initial:
			return errorAt(op.line, op.From, "nobody writes %s to %s, so add that write or read the initial value 0", op.Value, op.Key)
		}
	}
	return nil
}

// firstWrite returns the index of the first write of value to key, or Initial if there is none.
func (h *History) firstWrite(key, value string) int {
	for i, op := range h.Operations {
		if op.Write && op.Key == key && op.Value == value {
			return i
		}
	}
	return Initial
}

// A scanner reads one line.
type scanner struct {
	text         []rune
	line, column int // counted from 0
}

// operation reads an operation with the dashes after it, or between bars as in |--Wx1--|.
func (s *scanner) operation() (op Operation, err error) {
	op = Operation{From: s.column, line: s.line}
	hasBars := s.accept("|")
	if hasBars {
		s.take(isDash)
	}

	start := s.column
	op.Write = s.accept("Ww")
	if !op.Write && !s.accept("Rr") {
		if slices.Contains(s.text, '|') {
			return op, s.errorf("expected an operation between two bars of its own and without spaces, as in |--Wx1--| |--Rx1--|")
		}
		return op, s.errorf("expected a write such as W(x)1, or a read such as R(x)1")
	}
	s.skipClientIndex()
	if s.accept("(") {
		op.Key, op.Value, err = s.arguments()
	} else {
		op.Key, op.Value, err = s.shortArguments()
	}
	if err != nil {
		return op, err
	}
	op.Label = string(s.text[start:s.column])

	s.take(isDash)
	if hasBars && !s.accept("|") {
		return op, s.errorf("expected a closing bar, as in |--Wx1--|")
	}
	op.To = s.column
	return op, nil
}

// skipClientIndex skips the 2 of W2(x)1, W_2(x)1 or W₂(x)1. The line already names the client.
func (s *scanner) skipClientIndex() {
	start := s.column
	s.accept("_")
	if s.take(unicode.IsNumber) == "" || !s.isAt("(") {
		s.column = start
	}
}

// skipArrow skips the sign between R(x) and its value, if there is one, and the spaces around it.
func (s *scanner) skipArrow() {
	start := s.column
	s.take(unicode.IsSpace)
	for _, arrow := range []string{"->", "–>", "→", "=>", "⇒", "<-", "←", ":=", "=", ":"} {
		if s.isAt(arrow) {
			s.column += utf8.RuneCountInString(arrow)
			s.take(unicode.IsSpace)
			return
		}
	}
	s.column = start
}

// arguments reads what follows the opening parenthesis of W(x)1, W(x)=1, R(x)->1 or W(x,1).
func (s *scanner) arguments() (key, value string, err error) {
	key = s.word()
	if key == "" {
		return "", "", s.errorf("expected a key, such as the x in W(x)1")
	}
	valueInside := s.accept(",")
	switch {
	case valueInside:
		s.take(unicode.IsSpace)
	case s.accept(")"):
		s.skipArrow()
	default:
		return "", "", s.errorf("expected a closing parenthesis, as in W(x)1")
	}

	if value = s.word(); value == "" && s.accept(bottom) {
		value = bottom
	}
	switch {
	case value == "":
		return "", "", s.errorf("expected a value, such as the 1 in W(x)1, without a space before it")
	case valueInside && !s.accept(")"):
		return "", "", s.errorf("expected a closing parenthesis, as in W(x,1)")
	case !valueInside && s.accept("("): // the value has swallowed the letter of the next operation
		return "", "", errorAt(s.line, s.column-len("W("), "put a space between two operations")
	}
	return key, value, nil
}

// shortArguments reads the x1 of Wx1. The key is one letter and the value a number, so that a word
// such as Write1 is refused.
func (s *scanner) shortArguments() (key, value string, err error) {
	start := s.column
	key = s.take(unicode.IsLetter)
	if value = s.take(unicode.IsDigit); value == "" && s.accept(bottom) {
		value = bottom
	}
	if utf8.RuneCountInString(key) != 1 || value == "" {
		return "", "", errorAt(s.line, start, "expected an opening parenthesis as in W(x)1, or one letter and a number as in Wx1")
	}
	return key, value, nil
}

// isDash includes the long dashes into which phones and word processors turn two hyphens.
func isDash(r rune) bool { return strings.ContainsRune("-–—", r) }

// more skips spaces, and reports whether anything follows them.
func (s *scanner) more() bool {
	s.take(unicode.IsSpace)
	return s.column < len(s.text)
}

// accept consumes the next character if it is one of the given ones.
func (s *scanner) accept(characters string) bool {
	if s.column == len(s.text) || !strings.ContainsRune(characters, s.text[s.column]) {
		return false
	}
	s.column++
	return true
}

// isAt reports whether the rest of the line begins with text.
func (s *scanner) isAt(text string) bool { return strings.HasPrefix(string(s.text[s.column:]), text) }

func (s *scanner) word() string {
	return s.take(func(r rune) bool { return unicode.IsLetter(r) || unicode.IsMark(r) || unicode.IsDigit(r) || r == '_' })
}

// take consumes characters as long as they match, and returns them.
func (s *scanner) take(matches func(rune) bool) string {
	start := s.column
	for s.column < len(s.text) && matches(s.text[s.column]) {
		s.column++
	}
	return string(s.text[start:s.column])
}

func (s *scanner) errorf(format string, args ...any) error {
	return errorAt(s.line, s.column, format, args...)
}

func errorAt(line, column int, format string, args ...any) error {
	return fmt.Errorf("line %d, column %d: %s", line+1, column+1, fmt.Sprintf(format, args...))
}
