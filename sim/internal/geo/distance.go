package geo

import (
	"math"

	"hearsay/sim/internal/portablemath"
)

const (
	earthRadius = 6371.0088 // kilometers
	perDegree   = math.Pi / 180
)

// Kilometers returns the great-circle distance between two places, by the spherical law of cosines.
func Kilometers(a, b Place) float64 {
	from, to := float64(a.Latitude*perDegree), float64(b.Latitude*perDegree)
	apart := float64((a.Longitude - b.Longitude) * perDegree)
	across := float64(float64(portablemath.Cos(from)*portablemath.Cos(to)) * portablemath.Cos(apart))
	angle := portablemath.Acos(float64(portablemath.Sin(from)*portablemath.Sin(to)) + across)
	return float64(earthRadius * angle)
}

// A vector points from the center of the earth to a place, and has length 1.
type vector struct{ x, y, z float64 }

func vectorOf(p Place) vector {
	latitude := float64(p.Latitude * perDegree)
	longitude := float64(p.Longitude * perDegree)
	fromAxis := portablemath.Cos(latitude)
	return vector{x: float64(fromAxis * portablemath.Cos(longitude)), y: float64(fromAxis * portablemath.Sin(longitude)), z: portablemath.Sin(latitude)}
}

// dot returns the cosine of the angle between a and b.
func (a vector) dot(b vector) float64 {
	return float64(a.x*b.x) + float64(a.y*b.y) + float64(a.z*b.z)
}

// An atlas is a list of places that can be searched by location. It compares vectors, because
// Kilometers is too slow to call for every city.
type atlas struct {
	places  []Place
	vectors []vector
}

func newAtlas(places []Place) atlas {
	a := atlas{places: places}
	for _, p := range places {
		a.vectors = append(a.vectors, vectorOf(p))
	}
	return a
}

// closest returns the closest place within the given number of kilometers, or the zero place if
// there is none.
func (a atlas) closest(p Place, within float64) (best Place) {
	target := vectorOf(p)
	greatest := portablemath.Cos(within / earthRadius)
	for i, d := range a.vectors {
		if nearness := target.dot(d); nearness > greatest {
			best = a.places[i]
			greatest = nearness
		}
	}
	return best
}
