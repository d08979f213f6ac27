package geo

import (
	"testing"

	"hearsay/node/wan/latency"
)

// The place of such a region is its airport, which must be near enough.
func TestMeasuredRegionsKeepTheirRoundTrips(t *testing.T) {
	for _, name := range latency.Regions() {
		if p, _ := Named(name); MeasuredRegion(p) != name {
			t.Errorf("%s has the round trips of %q", name, MeasuredRegion(p))
		}
	}
}

func TestClosestAgreesWithDistances(t *testing.T) {
	const within = 3000 // kilometers
	for _, city := range Cities() {
		var want Place
		least := float64(within)
		for _, site := range sites2013.places {
			if d := Kilometers(city, site); d < least {
				want = site
				least = d
			}
		}
		if got := sites2013.closest(city, within); got != want {
			t.Errorf("the closest site to %s is %q, want %q", city.City, got.Code, want.Code)
		}
	}
}

func TestNamed(t *testing.T) {
	for id, airport := range map[string]string{
		"sao-paulo": "gru", "montreal": "yul", "dusseldorf": "dus", "chisinau": "kiv", "cacador": "cfc", "tokyo": "nrt", "san-jose": "sjc",
		"ap-southeast-1": "sin", "ap-southeast-2": "syd", "us-west-2": "pdx", "virginia": "iad", "ireland": "dub",
	} {
		got, ok := Named(id)
		want, _ := Named(airport)
		want.Code = id
		if !ok || got != want {
			t.Errorf("Named(%q) = %+v, %t; want %+v", id, got, ok, want)
		}
	}
}
