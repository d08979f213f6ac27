package latency

import (
	_ "embed" // regions.json
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// A Region is one of the places that have a built-in name.
type Region struct {
	Name    string // as in flags and scenarios
	Label   string // as on maps
	AWS     string // the region whose round trips were measured
	Airport string // the IATA code of the nearest point of presence

	// The remaining fields describe the city of that point of presence.
	Latitude, Longitude                float64
	City, State, StateCode, PostalCode string
	Country, Continent, Timezone       string
	InEU                               bool
}

// The table is JSON because the web UI imports it too.
//
//go:embed regions.json
var regionsJSON string

var regions = parseRegions()

func parseRegions() (all []Region) {
	if err := json.Unmarshal([]byte(regionsJSON), &all); err != nil {
		panic(err)
	}
	return all
}

// Regions returns the names of the regions. A cluster of n regions uses the first n by default.
func Regions() (names []string) {
	for _, r := range regions {
		names = append(names, r.Name)
	}
	return names
}

// Lookup returns the region with that name, or false if there is none.
func Lookup(name string) (Region, bool) {
	if i := indexOf(name); i >= 0 {
		return regions[i], true
	}
	return Region{}, false
}

func indexOf(name string) int {
	return slices.IndexFunc(regions, func(r Region) bool { return r.Name == name })
}

// maxRegionName is the length of the longest name of a region, in bytes.
const maxRegionName = 32

// CheckRegionName returns an error unless a scenario, a plan, a lesson or a matrix of delays may
// give a region this name. A name has 1 to 32 characters from a-z, 0-9 and -, and starts with a
// letter.
//
// The rule is strict because such a file may come from a stranger, and the name becomes part of
// paths, command lines, CSV files and environment variables.
func CheckRegionName(name string) error {
	valid := ClosestRegionName(name)
	if name == valid && name != "" {
		return nil
	}
	if valid == "" || strings.ContainsFunc(name, func(r rune) bool { return r > unicode.MaxASCII }) { // not z-rich
		valid = "eu-west"
	}
	return fmt.Errorf("invalid region name %.40q; use up to %d characters from a-z, 0-9 and -, starting with a letter, as in %s",
		name, maxRegionName, valid)
}

// ClosestRegionName returns a valid name that resembles name, such as paris-fr for "Paris, FR", or
// "" if name has no letter. A valid name is returned unchanged.
func ClosestRegionName(name string) string {
	isSeparator := func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') && r != '-' }
	words := strings.FieldsFunc(strings.ToLower(name), isSeparator)
	name = strings.TrimLeft(strings.Join(words, "-"), "0123456789-")
	return name[:min(len(name), maxRegionName)]
}
