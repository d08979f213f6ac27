package scenario

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// checkLimit checks that parsing text(n) gives an error with want if n exceeds limit, but not if n
// equals it.
func checkLimit(t *testing.T, limit int, want string, text func(n int) string) {
	t.Helper()
	if _, err := Parse([]byte(text(limit))); strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("at the limit of %d, Parse = %.200v", limit, err)
	}
	if _, err := Parse([]byte(text(limit + 1))); !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("above the limit of %d, Parse = %.200v, want an error with %q", limit, err, want)
	}
}

func TestSubstitutionIsLimited(t *testing.T) {
	value := strings.Repeat("x", 64<<10)
	checkLimit(t, maxSubstituted/len(value), "4 MiB", func(uses int) string {
		return "scenario: v1\nname: x\nvary: {a: [" + value + "]}\ntime:\n  run: " + strings.Repeat("${a}", uses)
	})
}

func TestVariablesAreLimited(t *testing.T) {
	checkLimit(t, maxVariables, "names, want at most 64", func(variables int) string {
		text := "scenario: v1\nname: x\nvary:\n"
		for i := range variables {
			text += fmt.Sprintf("  v%d: [1]\n", i)
		}
		return text
	})
}

func TestVariablesAreSubstitutedOnce(t *testing.T) {
	_, err := Parse([]byte(`{scenario: v1, name: x, vary: {a: ["{a}{a}$$"]}, time: {run: "${a}{a}"}}`))
	if want := `time.run is "{a}{a}$${a}"`; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("Parse = %v, want %s", err, want)
	}
}

// A generated file may have any amount of punctuation.
func TestFileOfTheLargestSizeIsParsed(t *testing.T) {
	text := "scenario: v1\nname: x\ntopology: {regions: [{id: a, nodes: 3}]}\n# "
	if _, err := Parse([]byte(text + strings.Repeat("-", MaxBytes-len(text)))); err != nil {
		t.Error(err)
	}
}

func TestFileOfAnotherTypeIsNotParsed(t *testing.T) {
	if _, err := Parse([]byte("a.go: OK\n{ this is not YAML")); !strings.Contains(fmt.Sprint(err), wantVersion) {
		t.Errorf("Parse = %v, want %q", err, wantVersion)
	}
}

// An error must not quote a list of mappings, whose text can be quadratic in the size of the file;
// see yamlfile.Describe.
func TestSmallFilesDoNotExpand(t *testing.T) {
	pairs := "[" + strings.Repeat("a: 1,", 100) + "]"
	for text, want := range map[string]string{
		"time: " + pairs: "time is a list, want",
		"vary: " + pairs: "vary is a list, want",
	} {
		if _, err := Parse([]byte("scenario: v1\nname: x\n" + text)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.20q: %.200v, want %q", text, err, want)
		}
	}
}

func TestFileMustBeUTF8(t *testing.T) {
	_, err := Parse([]byte("scenario: v1\nname: x\ndoc: Z\xfcrich\n"))
	if want := "3:1: this line is not UTF-8"; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("Parse = %v, want %s", err, want)
	}
}

func TestZipfTablesAreKeptAndBounded(t *testing.T) {
	var c zipfCache
	large := c.get(100, 990)
	if small := c.get(10, 990); &small[0] != &large[0] || !slices.Equal(small, zipf(10, 990)) {
		t.Errorf("the table for 10 keys is %v, want the beginning of that for 100", small)
	}
	for exponent := range int64(2 * maxZipfTables) {
		if got := c.get(10, exponent); !slices.Equal(got, zipf(10, exponent)) || len(c.tables) > maxZipfTables {
			t.Errorf("the table for %d is %v, and %d are kept", exponent, got, len(c.tables))
		}
	}
}
