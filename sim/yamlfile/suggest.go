package yamlfile

import (
	"fmt"
	"strings"

	"github.com/dustin/go-humanize/english"
)

// Suggest returns the end of an error message about an unknown name. It suggests a similar name, or
// lists all known names if none is similar.
func Suggest(name string, known []string) string {
	if text := DidYouMean(name, known); text != "" || len(known) == 0 {
		return text
	}
	return ", want " + OneOf(known)
}

// DidYouMean suggests a similar name, or returns "".
func DidYouMean(name string, known []string) string {
	const maxEdits = 2
	best := ""
	least := min(len(name)/3, maxEdits) + 1 // allows one edit for every three letters
	for _, word := range known {
		// With two edits and a different first letter it is probably another word, such as session
		// and lesson.
		if d := distance(name, word); d < least && (d < 2 || name[0] == word[0]) {
			best = word
			least = d
		}
		if strings.HasSuffix(word, "."+name) {
			best = word
			least = 0
		}
	}
	if best != "" {
		return ", did you mean " + best + "?"
	}
	return ""
}

// distance returns the edit distance, in which swapping two adjacent letters counts as one edit.
func distance(a, b string) int {
	// Only the last three rows of the table of distances between prefixes are kept.
	older := make([]int, len(b)+1)
	last := make([]int, len(b)+1)
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		older, last, row = last, row, older
		row[0] = i + 1
		for j := range len(b) {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			row[j+1] = min(row[j]+1, last[j+1]+1, last[j]+cost)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], older[j-1]+1)
			}
		}
	}
	return row[len(b)]
}

// OneOf lists words. An empty first word, which means no value, is left out.
func OneOf(words []string) string {
	if words[0] == "" {
		words = words[1:]
	}
	const mostListed, examples = 60, 8 // the names of all events, faults or metrics fit, but not those of hundreds of regions
	if len(words) > mostListed {
		return fmt.Sprintf("%s or one of %d more", strings.Join(words[:examples], ", "), len(words)-examples)
	}
	return english.WordSeries(words, "or")
}
