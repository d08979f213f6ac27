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
			words := wordsInLine(tokens[i:])
			if t.Position.Column != 1 || !directive.MatchString(strings.Join(words, " ")) {
				return nil, errorAtToken(t, "a text that begins with % needs quotes, and a comment begins with #")
			}
			i += len(words) - 1
		case end != nil:
			return nil, errorAtToken(t, "a second YAML document begins here: remove the line "+end.Value+" above it")
		default:
			content = append(content, t)
		}
	}
	return content, nil
}

// directive matches the tokens of the two directives that YAML defines. Neither affects a file
// without tags.
var directive = regexp.MustCompile(`^% (YAML 1\.\d|TAG !\S* \S+)$`)

// wordsInLine returns the values of the tokens that share the line of the first one, up to a
// comment.
func wordsInLine(tokens token.Tokens) (words []string) {
	for _, t := range tokens {
		if t.Position.Line != tokens[0].Position.Line || t.Type == token.CommentType {
			break
		}
		words = append(words, t.Value)
	}
	return words
}
