package geo

import (
	_ "embed" // the table
	"sync"
	"time"

	"hearsay/node/wan/latency"
)

// MeasuredRegion returns the region of package latency that is in the same city as p, or "" if
// there is none.
func MeasuredRegion(p Place) string {
	const sameCity = 100 // kilometers; Tokyo's airport is 60 km from its center
	return measuredAtlas().closest(p, sameCity).Code
}

// measuredAtlas has the regions of package latency.
var measuredAtlas = sync.OnceValue(func() atlas {
	var measured []Place
	for _, name := range latency.Regions() {
		region, _ := latency.Lookup(name)
		measured = append(measured, Place{Code: name, Latitude: region.Latitude, Longitude: region.Longitude})
	}
	return newAtlas(measured)
})

// inflation has, for each pair of continents, the factor by which real round trips exceed those of
// light in fiber.
//
//go:embed inflation.csv
var inflation string

// inflationFactors returns the rows of inflation.
var inflationFactors = sync.OnceValue(func() map[[2]string]float64 {
	const a, b, factor = 0, 1, 2 // columns
	factors := map[[2]string]float64{}
	for _, row := range rows(inflation) {
		k := mustFloat(row[factor])
		first, second := cityID(row[a]), cityID(row[b])
		factors[[2]string{first, second}] = k
		factors[[2]string{second, first}] = k
	}
	return factors
})

// Inflation returns the factor by which real round trips between the continents of two places
// exceed those of light in fiber.
func Inflation(a, b Place) float64 { return inflationFactors()[[2]string{a.Continent, b.Continent}] }

// Percentiles describes a distribution of round-trip times.
type Percentiles struct{ P50, P99, P999, Most time.Duration }

// WithinRegion is the distribution of round trips between the zones of a region of AWS in 2013.
var WithinRegion = Percentiles{
	P50:  400 * time.Microsecond,
	P99:  4 * time.Millisecond,
	P999: 15 * time.Millisecond,
	Most: 60 * time.Millisecond,
}

// RoundTrip2013 returns the round trips between the regions of AWS at two places in 2013. It
// returns false if AWS had no region near one of them.
func RoundTrip2013(from, to Place) (Percentiles, bool) {
	const sameSite = 300 // kilometers
	a, b := sites2013.closest(from, sameSite).Code, sites2013.closest(to, sameSite).Code
	for _, row := range aws2013 {
		if (row.a == a && row.b == b) || (row.a == b && row.b == a) {
			ms := func(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
			return Percentiles{P50: ms(row.p50), P99: ms(row.p99), P999: ms(row.p999), Most: ms(row.most)}, true
		}
	}
	return WithinRegion, a != "" && a == b
}

// aws2013 has round trips between AWS regions over a week, in milliseconds: p50, p99, p99.9 and
// p99.999. See Peter Bailis, "Communication costs in real-world networks", 2013.
var aws2013 = []struct {
	a, b                 string
	p50, p99, p999, most int64
}{
	{"virginia", "oregon", 81, 104, 225, 413},
	{"virginia", "california", 84, 105, 174, 253},
	{"virginia", "ireland", 109, 118, 154, 754},
	{"virginia", "singapore", 253, 274, 321, 1018},
	{"virginia", "tokyo", 203, 230, 253, 376},
	{"virginia", "sydney", 269, 318, 363, 430},
	{"virginia", "sao paulo", 147, 239, 246, 836},
	{"oregon", "california", 22, 40, 81, 254},
	{"oregon", "ireland", 169, 194, 217, 716},
	{"oregon", "singapore", 234, 261, 300, 372},
	{"oregon", "tokyo", 130, 172, 258, 399},
	{"oregon", "sydney", 200, 219, 232, 340},
	{"oregon", "sao paulo", 206, 250, 263, 721},
	{"california", "ireland", 169, 190, 239, 449},
	{"california", "singapore", 189, 217, 265, 318},
	{"california", "tokyo", 134, 228, 264, 317},
	{"california", "sydney", 174, 226, 260, 338},
	{"california", "sao paulo", 184, 230, 264, 769},
	{"ireland", "singapore", 202, 301, 601, 655},
	{"ireland", "tokyo", 275, 364, 405, 520},
	{"ireland", "sydney", 349, 371, 402, 490},
	{"ireland", "sao paulo", 239, 261, 292, 1088},
	{"singapore", "tokyo", 90, 127, 154, 240},
	{"singapore", "sydney", 269, 395, 653, 3267},
	{"singapore", "sao paulo", 363, 386, 430, 824},
	{"tokyo", "sydney", 145, 154, 270, 314},
	{"tokyo", "sao paulo", 300, 317, 358, 568},
	{"sydney", "sao paulo", 333, 343, 382, 582},
}

// sites2013 has the places of the regions in aws2013.
var sites2013 = newAtlas([]Place{
	{Code: "virginia", Latitude: 38.9, Longitude: -77.5},
	{Code: "oregon", Latitude: 45.8, Longitude: -119.7},
	{Code: "california", Latitude: 37.4, Longitude: -122},
	{Code: "ireland", Latitude: 53.3, Longitude: -6.3},
	{Code: "singapore", Latitude: 1.3, Longitude: 103.8},
	{Code: "tokyo", Latitude: 35.7, Longitude: 139.7},
	{Code: "sydney", Latitude: -33.9, Longitude: 151.2},
	{Code: "sao paulo", Latitude: -23.5, Longitude: -46.6},
})
