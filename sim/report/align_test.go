package report

import (
	"strings"
	"testing"
)

func TestPaddingIsLimited(t *testing.T) {
	for _, n := range []int{maxColumn, maxColumn + 1} {
		lines := align([][]string{{strings.Repeat("a", n), "1"}, {"b", "2"}})
		if len(lines[0]) != n+columnGap+1 || len(lines[1]) != maxColumn+columnGap+1 {
			t.Errorf("with a cell of %d characters, the lines are %q, want padding up to column %d", n, lines, maxColumn)
		}
	}
}
