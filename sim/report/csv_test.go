package report

import "testing"

func TestCSVHasNoFormulas(t *testing.T) {
	for cell, want := range map[string]string{
		"=1+1":     "'=1+1",
		"@A1":      "'@A1",
		"+A1":      "'+A1",
		"-1+A1":    "'-1+A1",
		"\t=1":     "' =1",
		"a;=1":     "a;'=1",
		"a\x1bb":   "a b",
		"-1.5":     "-1.5",
		"-1e-06":   "-1e-06",
		"+Inf":     "+Inf",
		"skew=-1s": "skew=-1s",
	} {
		table := Table{Rows: [][]string{{cell}}}
		if got := string(table.CSV()); got != want+"\n" {
			t.Errorf("the cell %q is written as %q, want %q", cell, got, want)
		}
	}
}
