package scenario

import (
	"errors"
	"math"
	"strconv"
	"strings"
	"time"

	"hearsay/node/fault"
)

// A unit converts between text and an integer.
type unit struct {
	want  string // describes the format in error messages
	plain string // the unit of a number that has no suffix, unless it is a count
	read  func(text string) (int64, error)
	write func(int64) string
}

// unbounded is an upper limit that is so high that error messages omit it.
const unbounded = 1 << 50

// called returns u with a name for its numbers without a suffix.
func (u unit) called(name string) unit {
	u.plain = name
	return u
}

func (u unit) bounds(least, most int64) string {
	if most >= unbounded {
		return "at least " + u.write(least)
	}
	return u.write(least) + " to " + u.write(most)
}

var (
	// whole is the unit of integers.
	whole = unit{
		want:  "a whole number",
		read:  func(text string) (int64, error) { return strconv.ParseInt(text, 10, 64) },
		write: func(v int64) string { return strconv.FormatInt(v, 10) },
	}

	// nanoseconds is the unit of durations.
	nanoseconds = unit{
		want: "a time like 200ms, 1.5s or 10m",
		read: func(text string) (int64, error) {
			d, err := time.ParseDuration(text)
			return int64(d), err
		},
		write: func(v int64) string { return fault.FormatDuration(time.Duration(v)) },
	}

	// thousandths is the unit of numbers with three decimal places.
	thousandths = scaled("a number", suffix{name: "", factor: 1e3})

	// milliseconds reads a plain number of milliseconds as microseconds.
	milliseconds = thousandths.called("ms")

	// millionths is the unit of fractions.
	millionths = scaled("a fraction like 0.5%", suffix{name: "%", factor: 1e4}, suffix{name: "", factor: 1e6}).called("fraction")

	// quantiles reads a fraction in millionths, or the name that quantileName gives it.
	quantiles = unit{
		want:  "a quantile like p50, 99.9% or max",
		plain: millionths.plain,
		read: func(text string) (int64, error) {
			if text == "max" {
				return million, nil
			}
			if percent, ok := strings.CutPrefix(text, "p"); ok {
				text = percent + "%"
			}
			return millionths.read(text)
		},
		write: millionths.write,
	}

	// size reads a size in bytes.
	size = scaled("a size like 256KiB or 4kB",
		suffix{name: "KiB", factor: 1 << 10},
		suffix{name: "MiB", factor: 1 << 20},
		suffix{name: "GiB", factor: 1 << 30},
		suffix{name: "kB", factor: 1e3},
		suffix{name: "KB", factor: 1e3},
		suffix{name: "MB", factor: 1e6},
		suffix{name: "B", factor: 1},
		suffix{name: "", factor: 1},
	).called("bytes")

	// rate reads a bandwidth in bytes per second.
	rate = unit{
		want: "a bandwidth like 100Mbit or 500kbit",
		read: func(text string) (int64, error) {
			if v, ok := fault.UnitBandwidth.Parse(text); ok {
				return v, nil
			}
			return 0, strconv.ErrSyntax
		},
		write: fault.UnitBandwidth.Format,
	}

	// frequency reads a rate of events.
	frequency = scaled("a rate like 100/s or 5/min",
		suffix{name: "/s", factor: perSecond},
		suffix{name: "/min", factor: perMinute},
		suffix{name: "", factor: perSecond},
	).called("per second")
)

// A frequency counts thousandths of events per minute, so that 1/min is exact.
const (
	perMinute = thousand
	perSecond = 60 * perMinute
)

// Magnitudes returns the sizes of values that are all numbers of one kind, such as durations, and
// the name of their unit, which is empty for plain numbers. It returns nil for any other values.
func Magnitudes(values []string) (sizes []float64, unitName string) {
	for _, kind := range []struct {
		unit
		name  string
		parts float64 // of unit in one of name
	}{
		{scaled("", suffix{factor: million}), "", million},
		{millionths, "fraction", million},
		{nanoseconds, "s", float64(time.Second)},
		{size, "bytes", 1},
		{rate, "bytes_per_s", 1},
		{frequency, "per_s", perSecond},
	} {
		sizes = nil
		for _, text := range values {
			if v, err := kind.read(text); err == nil {
				sizes = append(sizes, float64(v)/kind.parts)
			}
		}
		if len(sizes) == len(values) {
			return sizes, kind.name
		}
	}
	return nil, ""
}

// A suffix is the name of a unit in a file. A number that has it is multiplied by factor.
type suffix struct {
	name   string
	factor float64
}

// scaled returns a unit for decimal numbers that end in one of the suffixes. It formats numbers
// with the first suffix.
func scaled(want string, suffixes ...suffix) unit {
	read := func(text string) (int64, error) {
		for _, s := range suffixes {
			number, ok := strings.CutSuffix(text, s.name)
			if v, err := strconv.ParseFloat(number, 64); ok && err == nil && math.Abs(v*s.factor) < math.MaxInt64 {
				return int64(math.Round(v * s.factor)), nil
			}
		}
		return 0, errors.New("want " + want)
	}
	return unit{want: want, read: read, write: func(v int64) string {
		return strconv.FormatFloat(float64(v)/suffixes[0].factor, 'f', -1, 64) + suffixes[0].name
	}}
}
