package yamlfile

import (
	"regexp"
	"strings"

	"github.com/goccy/go-yaml/token"
)

// onlyDocument returns the tokens of the one document that has any content, without the markers
// and the directives around it.
//
// The library's parser must see neither. It drops all that follows two lines of --- in a row, as
// around a heading, and skips any line that begins with % and precedes a line of ---.
func onlyDocument(tokens token.Tokens) (token.Tokens, *Error) {
	var content token.Tokens
	var end *token.Token // the latest marker after the content
	for i := 0; i < len(tokens); i++ {
		switch t := tokens[i]; {
		case t.Type == token.CommentType:
		case t.Type == token.DocumentHeaderType, t.Type == token.DocumentEndType:
			if len(content) > 0 {
				end = t
			}
		case t.Type == token.DirectiveType:
			line := tokensInLine(tokens[i:])
			if t.Position.Column != 1 {
				return nil, errorAtToken(t, percentAdvice)
			}
			if !isKnownDirective(line) {
				return nil, errorAtToken(t, "the only directives are %YAML 1.x and %TAG, so remove this one; "+percentAdvice)
			}
			i += len(line) - 1
		case end != nil:
			return nil, errorAtToken(t, secondDocument(end, t))
		default:
			content = append(content, t)
		}
	}
	return content, nil
}

const percentAdvice = "a text that begins with % needs quotes, and a comment begins with #"

// secondDocument returns the message for a token that follows end, the marker after the document.
func secondDocument(end, t *token.Token) string {
	const problem = "a second YAML document begins here: "
	switch {
	case t.Position.Line == end.Position.Line:
		return problem + "remove the " + end.Value + " in this line or, if it is a heading or a note, begin it with #"
	case end.Type == token.DocumentEndType:
		return problem + "remove the line ... above it or, if these are notes, make them comments with #"
	}
	return problem + "remove the line --- above it"
}

// directive matches the tokens of the two directives that YAML defines. Neither affects a file
// without tags.
var directive = regexp.MustCompile(`^%\s*(YAML\s+1\.\d|TAG\s+!\S*\s+\S+)$`)

// isKnownDirective reads the tokens as they were written, because their values may lack tabs.
func isKnownDirective(line token.Tokens) bool {
	var written strings.Builder
	for _, t := range line {
		written.WriteString(t.Origin)
	}
	return directive.MatchString(strings.TrimSpace(written.String()))
}

// tokensInLine returns the tokens that share the line of the first one, up to a comment.
func tokensInLine(tokens token.Tokens) token.Tokens {
	for i, t := range tokens {
		if t.Position.Line != tokens[0].Position.Line || t.Type == token.CommentType {
			return tokens[:i]
		}
	}
	return tokens
}
