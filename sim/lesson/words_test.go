package lesson

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"
)

func TestLessonsNameTheirConceptsAndTerms(t *testing.T) {
	definedBy := map[string]string{}
	for _, l := range all(t) {
		if l.Concept == "" {
			t.Errorf("%s has no concept for its subtitle", l.ID)
		}
		if l.Kind == "lesson" && len(l.Terms) == 0 {
			t.Errorf("%s has no terms, so the glossary does not link to it", l.ID)
		}
		for _, term := range l.Terms {
			name := strings.ToLower(term.Name)
			if other, defined := definedBy[name]; defined {
				t.Errorf("both %s and %s define %q; keep one definition", other, l.ID, term.Name)
			}
			definedBy[name] = l.ID
		}
	}
}

func TestSimilarModelsAreToldApart(t *testing.T) {
	definitions := map[string]string{}
	for _, l := range all(t) {
		for _, term := range l.Terms {
			definitions[term.Name] = term.Definition
		}
	}
	confusedWith := map[string]string{
		"Strong consistency":      "linearizability",
		"Sequential consistency":  "linearizability",
		"Causal consistency":      "causal+",
		"Causal+ consistency":     "causal consistency",
		"FIFO consistency (PRAM)": "causal consistency",
		"Propagation bound":       "bounded staleness",
	}
	for name, other := range confusedWith {
		if !strings.Contains(definitions[name], other) {
			t.Errorf("the glossary does not say how %q relates to %s: %q", name, other, definitions[name])
		}
	}
}

func TestLessonsUseTheWordsOfTheExam(t *testing.T) {
	informal := regexp.MustCompile(`(?i)\b(save[ds]?|saving|servers?|copy|copies)\b`)
	for _, l := range all(t) {
		if found := informal.FindAllString(l.Text(), -1); found != nil {
			t.Errorf("%s says %q; use write, node and replica", l.ID, found)
		}
	}
}

// "New, then old" above the question "Which page does Ken see?" would leave nothing to guess.
func TestNoTitleNamesTheAnswer(t *testing.T) {
	for _, l := range all(t) {
		title := strings.FieldsFunc(strings.ToLower(l.Title), func(r rune) bool { return !unicode.IsLetter(r) })
		for _, r := range l.runs() {
			if r.question == nil {
				continue
			}
			for _, outcome := range r.question.Choices[r.Answer].Outcomes {
				if slices.Contains(title, strings.ToLower(outcome)) {
					t.Errorf("the title %q has the answer to %q", l.Title, r.question.Text)
				}
			}
		}
	}
}
