package latency

import (
	"strings"
	"testing"
)

func TestValidRegionNames(t *testing.T) {
	for _, name := range append(Regions(), "a", "dc-2", "a--b-", strings.Repeat("a", maxRegionName)) {
		if err := CheckRegionName(name); err != nil {
			t.Error(err)
		}
	}
}

func TestInvalidRegionNameGetsASuggestion(t *testing.T) {
	longest := strings.Repeat("a", maxRegionName)
	for name, want := range map[string]string{
		"Tokyo":        "tokyo",
		"Paris, FR":    "paris-fr",
		"eu/west":      "eu-west",
		"us_east":      "us-east",
		"../../thesis": "thesis",
		"--data":       "data",
		"2nd":          "nd",
		"a\n":          "a",
		"":             "eu-west",
		"東京":           "eu-west",
		longest + "a":  longest,
	} {
		if err := CheckRegionName(name); err == nil || !strings.HasSuffix(err.Error(), "as in "+want) {
			t.Errorf("%q: got %v, want a refusal that suggests %s", name, err, want)
		}
	}
}

func TestNameWithAnAccentGetsNoBrokenSuggestion(t *testing.T) {
	if err := CheckRegionName("zürich"); err == nil || !strings.HasSuffix(err.Error(), "as in eu-west") {
		t.Errorf("CheckRegionName = %v, want the general example", err)
	}
}
