package scenario

import "strings"

// suggest returns the end of an error about an unknown name: a similar one, or all known ones.
func suggest(name string, known []string) string {
	if text := didYouMean(name, known); text != "" || len(known) == 0 {
		return text
	}
	return ", want " + oneOf(known)
}

// didYouMean suggests a similar name, or returns "".
func didYouMean(name string, known []string) string {
	best, least := "", min(len(name)/2+1, 3)
	for _, word := range known {
		if d := distance(name, word); d < least {
			best, least = word, d
		}
		if strings.HasSuffix(word, "."+name) {
			best, least = word, 0
		}
	}
	if best != "" {
		return ", did you mean " + best + "?"
	}
	return ""
}

// distance returns the Levenshtein distance.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			diagonal, row[j+1] = row[j+1], min(row[j]+1, row[j+1]+1, diagonal+cost)
		}
	}
	return row[len(b)]
}

// oneOf lists words. An empty first word, which means no value, is left out.
func oneOf(words []string) string {
	if words[0] == "" {
		words = words[1:]
	}
	if len(words) == 1 {
		return words[0]
	}
	return strings.Join(words[:len(words)-1], ", ") + " or " + words[len(words)-1]
}
