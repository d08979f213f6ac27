// Package geo locates regions on the earth, and has what is known about the delays between places.
// Its results are the same on every processor. README.md names the sources of its tables.
package geo

import (
	"cmp"
	_ "embed" // the tables
	"encoding/csv"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"hearsay/node/wan/latency"
)

// cities lists 339 cities that have a point of presence of an edge network. For every N, the first
// N are as far apart as possible.
//
//go:embed cities.csv
var cities string

// A Place is the location of a region.
type Place struct {
	Code, City, Continent string  // ids, such as gru, sao-paulo and south-america
	Latitude, Longitude   float64 // degrees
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

// Cities returns the cities, of which the first are the furthest apart. The caller must not modify
// them.
var Cities = sync.OnceValue(func() []Place {
	const code, name, continent, latitude, longitude = 0, 1, 3, 4, 5 // columns
	var all []Place
	for _, row := range rows(cities) {
		all = append(all, Place{
			Code:      strings.ToLower(row[code]),
			City:      cityID(row[name]),
			Continent: cityID(row[continent]),
			Latitude:  mustFloat(row[latitude]),
			Longitude: mustFloat(row[longitude]),
		})
	}
	return all
})

var cityAtlas = sync.OnceValue(func() atlas { return newAtlas(Cities()) })

// Continent returns the continent of the city that is closest to p.
func Continent(p Place) string {
	const halfOfEquator = 20_038 // kilometers
	return cityAtlas().closest(p, halfOfEquator).Continent
}

// IsAirportCode reports whether a region with this id, which [Named] knows, is named after an
// airport.
func IsAirportCode(id string) bool {
	const length = 3
	return len(id) == length && airports[id] == ""
}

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

// Named returns the place of a region whose id is an airport code, a city, or a region of
// `hearsay dev` by its name, its label or its name at AWS. The code of the result is always id.
func Named(id string) (Place, bool) {
	region, _ := latency.Lookup(id)
	name := cmp.Or(strings.ToLower(region.Airport), airports[id], id)
	for _, p := range Cities() {
		if p.Code == name || p.City == name {
			p.Code = id
			return p, true
		}
	}
	for _, known := range latency.Regions() {
		if region, _ := latency.Lookup(known); id == region.AWS || id == strings.ToLower(region.Label) {
			p, ok := Named(known)
			p.Code = id
			return p, ok
		}
	}
	return Place{Code: id}, false
}

// Names returns the cities and the regions of `hearsay dev`.
func Names() []string {
	names := slices.AppendSeq(latency.Regions(), maps.Keys(airports))
	slices.Sort(names)
	for _, p := range Cities() {
		names = append(names, p.City)
	}
	return names
}
