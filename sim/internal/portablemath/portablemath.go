// Package portablemath has functions that, unlike those of the standard library, return the same
// bits on every processor. Converting each product to float64 prevents the compiler from fusing a
// multiplication with an addition.
package portablemath

import "math"

const (
	ln2         = 0.6931471805599453
	sqrt2Pi     = 2.5066282746310002
	seriesTerms = 24 // enough for arguments up to pi
	bisections  = 60 // enough for the precision of a float64
)

// Exp returns e to the power of x, for |x| up to 700.
func Exp(x float64) float64 {
	squarings := 0
	for ; x > 0.5 || x < -0.5; squarings++ {
		x /= 2
	}
	sum, term := 1.0, 1.0
	for n := 1; n < seriesTerms; n++ {
		term = float64(term*x) / float64(n)
		sum += term
	}
	for range squarings {
		sum = float64(sum * sum)
	}
	return sum
}

// Log returns the natural logarithm of a positive x.
func Log(x float64) float64 {
	doublings := 0
	for ; x > 2; doublings++ {
		x /= 2
	}
	for ; x < 1; doublings-- {
		x = float64(x * 2)
	}
	t := (x - 1) / (x + 1)
	square := float64(t * t)
	sum, power := 0.0, t
	for n := 1; n < 2*seriesTerms; n += 2 {
		sum += power / float64(n)
		power = float64(power * square)
	}
	return float64(2*sum) + float64(ln2*float64(doublings))
}

// Cos returns the cosine of x, which must be between -2π and 2π.
func Cos(x float64) float64 {
	square := float64(x * x)
	sum, term := 1.0, 1.0
	for n := 2; n < 2*seriesTerms; n += 2 {
		term = -float64(term*square) / float64(n*(n-1))
		sum += term
	}
	return sum
}

// Sin returns the sine of x, which must be between -3π/2 and 2π.
func Sin(x float64) float64 { return Cos(x - math.Pi/2) }

// Acos returns an angle from 0 to pi. It sums the series of the arctangent for a sixteenth of
// that angle, whose tangent is below 0.2. A square root has the same bits on every processor.
func Acos(x float64) float64 {
	x = min(max(x, -1), 1)
	t := math.Sqrt((1-x)/2) / (1 + math.Sqrt((1+x)/2)) // the tangent of a quarter of the angle
	for range 2 {
		t /= 1 + math.Sqrt(1+float64(t*t))
	}
	square := float64(t * t)
	sum, power := 0.0, t
	for n := 1; n < 2*seriesTerms; n += 2 {
		sum += power / float64(n)
		power = -float64(power * square)
	}
	return float64(16 * sum)
}

// NormalQuantile is the quantile function of the standard normal distribution.
func NormalQuantile(u float64) float64 {
	low, high := -6.0, 6.0 // standard deviations
	for range bisections {
		middle := (low + high) / 2
		if normalCDF(middle) < u {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// normalCDF is the distribution function of the standard normal distribution (Marsaglia,
// "Evaluating the Normal Distribution", 2004).
func normalCDF(x float64) float64 {
	square := float64(x * x)
	const maxTerms = 100
	sum, term := x, x
	for n := 3; n < 2*maxTerms && sum+term != sum; n += 2 {
		term = float64(term*square) / float64(n)
		sum += term
	}
	return 0.5 + float64(sum*Exp(-square/2))/sqrt2Pi
}
