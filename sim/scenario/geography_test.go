package scenario

import (
	"strings"
	"testing"

	"hearsay/node/wan/latency"
)

// The place of such a region is its airport, which must be near enough.
func TestMeasuredRegionsKeepTheirRoundTrips(t *testing.T) {
	for _, name := range latency.Regions() {
		if p, _ := placeNamed(name); measuredRegion(p) != name {
			t.Errorf("%s has the round trips of %q", name, measuredRegion(p))
		}
	}
}

func TestClosestAgreesWithDistances(t *testing.T) {
	const within = 3000 // kilometers
	for _, city := range allCities() {
		var want place
		least := float64(within)
		for _, site := range sites2013.places {
			if d := kilometers(city, site); d < least {
				want = site
				least = d
			}
		}
		if got := sites2013.closest(city, within); got != want {
			t.Errorf("the closest site to %s is %q, want %q", city.city, got.code, want.code)
		}
	}
}

func TestPlaceNamed(t *testing.T) {
	for id, airport := range map[string]string{
		"sao-paulo": "gru", "montreal": "yul", "dusseldorf": "dus", "chisinau": "kiv", "cacador": "cfc", "tokyo": "nrt", "san-jose": "sjc",
		"ap-southeast-1": "sin", "ap-southeast-2": "syd", "us-west-2": "pdx", "virginia": "iad", "ireland": "dub",
	} {
		got, ok := placeNamed(id)
		want, _ := placeNamed(airport)
		want.code = id
		if !ok || got != want {
			t.Errorf("placeNamed(%q) = %+v, %t; want %+v", id, got, ok, want)
		}
	}
}

func TestSuggestedPlaceIsTheSameCity(t *testing.T) {
	for id, want := range map[string]string{
		"ap-southeast-3": "", // Jakarta
		"singapur":       "singapore?",
	} {
		_, err := Parse([]byte("scenario: v1\nname: places\ntopology: {regions: [fra, " + id + "]}"))
		if err == nil {
			t.Fatalf("%s is accepted", id)
		}
		if _, got, _ := strings.Cut(err.Error(), "did you mean "); got != want {
			t.Errorf("the suggestion for %s is %q, want %q", id, got, want)
		}
	}
}
