package scenario

import (
	"cmp"
	_ "embed" // the tables
	"encoding/csv"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"hearsay/node/wan/latency"
	"hearsay/sim"
	"hearsay/sim/yamlfile"
)

// cities lists 339 cities that have a point of presence of an edge network. For every N, the first
// N are as far apart as possible. DESIGN.md names the sources.
//
//go:embed cities.csv
var cities string

// inflation has, for each pair of continents, the factor by which real round trips exceed those of
// light in fiber.
//
//go:embed inflation.csv
var inflation string

// A place is the location of a region.
type place struct {
	code, city, continent string
	latitude, longitude   float64
}

// rows returns the rows of an embedded table without the header.
func rows(table string) [][]string {
	all, err := csv.NewReader(strings.NewReader(table)).ReadAll()
	if err != nil {
		panic(err)
	}
	return all[1:]
}

// mustFloat parses a number in an embedded table.
func mustFloat(text string) float64 {
	v, err := strconv.ParseFloat(text, 64)
	if err != nil {
		panic(err)
	}
	return v
}

// allCities returns the rows of cities. The caller must not modify them.
var allCities = sync.OnceValue(func() []place {
	const code, name, continent, latitude, longitude = 0, 1, 3, 4, 5 // columns
	var all []place
	for _, row := range rows(cities) {
		all = append(all, place{
			code:      strings.ToLower(row[code]),
			city:      cityID(row[name]),
			continent: cityID(row[continent]),
			latitude:  mustFloat(row[latitude]),
			longitude: mustFloat(row[longitude]),
		})
	}
	return all
})

var cityAtlas = sync.OnceValue(func() atlas { return newAtlas(allCities()) })

// cityID turns the name of a city or a continent into an id, such as sao-paulo. cities.csv writes
// accents as combining characters, so dropping those leaves the plain letters.
func cityID(name string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == ' ' || r == '-':
			return '-'
		case 'a' <= r && r <= 'z':
			return r
		}
		return -1
	}, strings.ToLower(name))
}

// airports has the entry in cities.csv for a city that the table lists under another name or code,
// and for a name that two cities share.
var airports = map[string]string{"new-york": "ewr", "nyc": "ewr", "lon": "lhr", "san-jose": "sjc"}

// placeNamed returns the place of a region whose id is an airport code, a city, or a region of
// `hearsay dev` by its name, its label or its name at AWS. The code of the result is always id.
func placeNamed(id string) (place, bool) {
	region, _ := latency.Lookup(id)
	name := cmp.Or(strings.ToLower(region.Airport), airports[id], id)
	for _, p := range allCities() {
		if p.code == name || p.city == name {
			p.code = id
			return p, true
		}
	}
	for _, known := range latency.Regions() {
		if region, _ := latency.Lookup(known); id == region.AWS || id == strings.ToLower(region.Label) {
			p, ok := placeNamed(known)
			p.code = id
			return p, ok
		}
	}
	return place{code: id}, false
}

// measuredRegion returns the region of package latency that is in the same city as p, or "" if
// there is none.
func measuredRegion(p place) string {
	const sameCity = 100 // kilometers; Tokyo's airport is 60 km from its center
	return measuredAtlas().closest(p, sameCity).code
}

// measuredAtlas has the regions of package latency.
var measuredAtlas = sync.OnceValue(func() atlas {
	var measured []place
	for _, name := range latency.Regions() {
		region, _ := latency.Lookup(name)
		measured = append(measured, place{code: name, latitude: region.Latitude, longitude: region.Longitude})
	}
	return newAtlas(measured)
})

// placeNames returns the cities and the regions of `hearsay dev`.
func placeNames() []string {
	names := slices.AppendSeq(latency.Regions(), maps.Keys(airports))
	slices.Sort(names)
	for _, p := range allCities() {
		names = append(names, p.city)
	}
	return names
}

// suggestPlace returns the end of an error message about an unknown id, or "". For a region of AWS,
// the most similar name may be far away: ap-southeast-3 is Jakarta, but ap-southeast is Sydney.
func suggestPlace(id string) string {
	if strings.ContainsAny(id, "0123456789") {
		return "" // probably another region of a cloud
	}
	return yamlfile.DidYouMean(id, placeNames())
}

const (
	earthRadius = 6371.0088 // kilometers
	perDegree   = pi / 180
)

// kilometers returns the great-circle distance between two places, by the spherical law of cosines.
func kilometers(a, b place) float64 {
	from, to := float64(a.latitude*perDegree), float64(b.latitude*perDegree)
	apart := float64((a.longitude - b.longitude) * perDegree)
	across := float64(float64(cosine(from)*cosine(to)) * cosine(apart))
	angle := arccosine(float64(sine(from)*sine(to)) + across)
	return float64(earthRadius * angle)
}

// A geo derives delays from distances.
type geo struct {
	perMillisecond float64 // kilometers in a millisecond, one way, in fiber
	inflation      float64 // how much longer real routes are than the direct distance; 0 means the factor in inflation.csv
	minDelay       time.Duration
	jitter         sim.Distribution
	factors        map[[2]string]float64 // the inflation for each pair of continents
}

// inflationFactors returns the rows of inflation. The caller must not modify them.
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

// path returns the delays between two places. DESIGN.md has the formula.
func (g *geo) path(a, b place) sim.Path {
	light := kilometers(a, b) / g.perMillisecond // one way, in milliseconds
	k := g.inflation
	if k == 0 {
		k = g.factors[[2]string{a.continent, b.continent}]
	}
	const access = 2.5 // milliseconds that the access networks add, one way
	delay := max(access+float64(k*light), light)
	least := time.Duration(delay*thousand) * time.Microsecond
	return sim.Path{Least: max(least, g.minDelay), Jitter: g.jitter}
}

// Percentiles, as values of sim.Quantile.Below.
const (
	belowP50  = 32768
	belowP95  = 62259
	belowP99  = 64881
	belowP999 = 65470
)

// backbone returns the jitter between regions in a scenario with "noise: true", in thousandths of
// the delay. Up to the 95th percentile it follows the median pair of Azure's regions in 2026, and
// above that it follows AWS in 2013.
func backbone() sim.Distribution {
	return sim.Distribution{
		{Below: 0, Value: 0},
		{Below: belowP50, Value: 10},
		{Below: belowP95, Value: 60},
		{Below: belowP99, Value: 250},
		{Below: belowP999, Value: 1000},
		{Below: sim.Certain, Value: 3000},
	}
}

// percentiles describes a distribution of round-trip times.
type percentiles struct{ p50, p99, p999, most time.Duration }

// path returns the delays in one direction.
func (p percentiles) path() sim.Path {
	if p.p50 == p.p999 {
		return sim.Path{Least: p.p50 / 2, Jitter: constant(0)}
	}
	least := p.p50 / 2 * 98 / 100 // the fastest message takes 2% less than the median
	over := func(rtt time.Duration) int64 { return int64(max(rtt/2-least, 0) * thousand / max(least, 1)) }
	return sim.Path{Least: least, Jitter: sim.Distribution{
		{Below: 0, Value: 0},
		{Below: belowP50, Value: over(p.p50)},
		{Below: belowP99, Value: over(p.p99)},
		{Below: belowP999, Value: over(p.p999)},
		{Below: sim.Certain, Value: over(p.most)},
	}}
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
var sites2013 = newAtlas([]place{
	{code: "virginia", latitude: 38.9, longitude: -77.5},
	{code: "oregon", latitude: 45.8, longitude: -119.7},
	{code: "california", latitude: 37.4, longitude: -122},
	{code: "ireland", latitude: 53.3, longitude: -6.3},
	{code: "singapore", latitude: 1.3, longitude: 103.8},
	{code: "tokyo", latitude: 35.7, longitude: 139.7},
	{code: "sydney", latitude: -33.9, longitude: 151.2},
	{code: "sao paulo", latitude: -23.5, longitude: -46.6},
})

// A vector points from the center of the earth to a place, and has length 1.
type vector struct{ x, y, z float64 }

func vectorOf(p place) vector {
	latitude := float64(p.latitude * perDegree)
	longitude := float64(p.longitude * perDegree)
	fromAxis := cosine(latitude)
	return vector{x: float64(fromAxis * cosine(longitude)), y: float64(fromAxis * sine(longitude)), z: sine(latitude)}
}

// dot returns the cosine of the angle between a and b.
func (a vector) dot(b vector) float64 {
	return float64(a.x*b.x) + float64(a.y*b.y) + float64(a.z*b.z)
}

// An atlas is a list of places that can be searched by location. It compares vectors, because
// kilometers is too slow to call for every city.
type atlas struct {
	places  []place
	vectors []vector
}

func newAtlas(places []place) atlas {
	a := atlas{places: places}
	for _, p := range places {
		a.vectors = append(a.vectors, vectorOf(p))
	}
	return a
}

// closest returns the closest place within the given number of kilometers, or the zero place if
// there is none.
func (a atlas) closest(p place, within float64) (best place) {
	target := vectorOf(p)
	greatest := cosine(within / earthRadius)
	for i, d := range a.vectors {
		if nearness := target.dot(d); nearness > greatest {
			best = a.places[i]
			greatest = nearness
		}
	}
	return best
}
