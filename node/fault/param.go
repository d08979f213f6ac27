package fault

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Fraction is a number from 0 to 1. In text it is written as 5% or 0.05.
type Fraction float64

// Permille returns f in thousandths, rounded down. This is the resolution of the simulator, which
// computes with integers so that a seed gives the same run on every platform.
func (f Fraction) Permille() int { return f.PerMillion() / 1000 }

// PerMillion returns f in millionths, which is the resolution of packet loss.
func (f Fraction) PerMillion() int { return int(math.Round(float64(f) * 1e6)) }

// FromPermille returns n thousandths.
func FromPermille(n int) Fraction { return Fraction(n) / 1000 }

// A Bandwidth is a number of bytes per second. In text it is written in bits per second, as
// 100Mbit.
type Bandwidth int64

// PPM is the error of a clock's rate in parts per million, or microseconds per second.
type PPM float64

// MaxDrift limits the sum of the clock.drift faults that overlap on a machine, so that its clocks
// keep running forwards.
const MaxDrift PPM = 100_000

// PerSecond returns how much time the clock gains in each second.
func (p PPM) PerSecond() time.Duration { return time.Duration(math.Round(float64(p) * 1e3)) }

// Gaining returns the rate error of a clock that gains d in each second.
func Gaining(d time.Duration) PPM { return PPM(d) / 1e3 }

// A Unit is the type of a parameter. Each unit represents its values as integers, so that a value
// survives the round trip through text exactly.
type Unit uint8

// The units, with the Go type of such a parameter and the meaning of its integer value.
const (
	UnitBool      Unit = iota // bool: 0 or 1
	UnitDuration              // time.Duration: nanoseconds
	UnitFraction              // Fraction: millionths
	UnitBandwidth             // Bandwidth: bytes per second
	UnitPPM                   // PPM: parts per billion
)

// A suffix is the unit that follows a number in text, such as "%" or "Mbit". Multiplying the number
// by factor gives the parameter's integer value.
type suffix struct {
	text   string
	factor float64
}

type unitInfo struct {
	goType   reflect.Type
	example  string
	scale    float64  // converts the Go value to the integer value, if it is a float
	suffixes []suffix // Format uses the first suffix, and Parse accepts all
}

func (u Unit) info() unitInfo {
	return [...]unitInfo{
		UnitBool:     {goType: reflect.TypeFor[bool](), example: "true"},
		UnitDuration: {goType: reflect.TypeFor[time.Duration](), example: "50ms"},
		UnitFraction: {
			goType:   reflect.TypeFor[Fraction](),
			example:  "5%",
			scale:    1e6,
			suffixes: []suffix{{"%", 1e4}, {"", 1e6}},
		},
		UnitBandwidth: {
			goType:   reflect.TypeFor[Bandwidth](),
			example:  "10Mbit",
			suffixes: []suffix{{"Mbit", 1e6 / 8}, {"Kbit", 1e3 / 8}, {"kbit", 1e3 / 8}, {"Gbit", 1e9 / 8}},
		},
		UnitPPM: {
			goType:   reflect.TypeFor[PPM](),
			example:  "500",
			scale:    1e3,
			suffixes: []suffix{{"", 1e3}},
		},
	}[u]
}

// unitOf returns the unit of the parameters that have the Go type t. It panics if there is none.
func unitOf(t reflect.Type) Unit {
	u := UnitBool
	for u.info().goType != t {
		u++
	}
	return u
}

// Example returns a typical value as text.
func (u Unit) Example() string { return u.info().example }

// Parse converts text to an integer value. It reports false if the text is not a value of this
// unit.
func (u Unit) Parse(text string) (int64, bool) {
	switch u {
	case UnitBool:
		i := slices.Index([]string{"false", "true"}, text)
		return int64(i), i >= 0
	case UnitDuration:
		d, err := time.ParseDuration(text)
		return int64(d), err == nil
	case UnitBandwidth:
		text = strings.NewReplacer("bit/s", "bit", "bps", "bit").Replace(text)
	}
	for _, s := range u.info().suffixes {
		number, ok := strings.CutSuffix(text, s.text)
		v, err := strconv.ParseFloat(number, 64)
		if ok && err == nil && math.Abs(v*s.factor) < math.MaxInt64 {
			return int64(math.Round(v * s.factor)), true
		}
	}
	return 0, false
}

// Format converts an integer value to text.
func (u Unit) Format(v int64) string {
	switch u {
	case UnitBool:
		return strconv.FormatBool(v != 0)
	case UnitDuration:
		return FormatDuration(time.Duration(v))
	}
	s := u.info().suffixes[0]
	return strconv.FormatFloat(float64(v)/s.factor, 'f', -1, 64) + s.text
}

// A Param describes one parameter of a fault.
type Param struct {
	Name     string
	Help     string
	Unit     Unit
	Required bool
	// Default, Min and Max are in the scale that Unit defines, such as nanoseconds for a duration.
	// A required parameter has no default.
	Default, Min, Max int64

	field int // index of the parameter's field in the Spec struct
}

// Params returns the parameters that specs of the same type as s have.
func Params(s Spec) []Param {
	var params []Param
	t := reflect.TypeOf(s)
	for i := range t.NumField() {
		field := t.Field(i)
		p := Param{Name: field.Tag.Get("param"), Help: field.Tag.Get("help"), Unit: unitOf(field.Type), field: i}
		if p.Unit == UnitBool {
			p.Max = 1
		} else {
			least, most, _ := strings.Cut(field.Tag.Get("range"), "..")
			p.Min, _ = p.Unit.Parse(least)
			p.Max, _ = p.Unit.Parse(most)
			var hasDefault bool
			p.Default, hasDefault = p.Unit.Parse(field.Tag.Get("default"))
			p.Required = !hasDefault
		}
		params = append(params, p)
	}
	return params
}

// Get returns the integer value of the parameter in s.
func (p Param) Get(s Spec) int64 {
	switch v := reflect.ValueOf(s).Field(p.field); {
	case v.CanInt():
		return v.Int()
	case v.CanFloat():
		return int64(math.Round(v.Float() * p.Unit.info().scale))
	case v.Bool():
		return 1
	}
	return 0
}

// With returns a copy of s in which the parameter has the given integer value.
func (p Param) With(s Spec, value int64) Spec {
	spec := reflect.New(reflect.TypeOf(s)).Elem()
	spec.Set(reflect.ValueOf(s))
	switch v := spec.Field(p.field); {
	case v.CanInt():
		v.SetInt(value)
	case v.CanFloat():
		v.SetFloat(float64(value) / p.Unit.info().scale)
	default:
		v.SetBool(value != 0)
	}
	return spec.Interface().(Spec)
}

// Range returns the limits of the parameter as text, such as "0.1% to 100%".
func (p Param) Range() string { return p.Unit.Format(p.Min) + " to " + p.Unit.Format(p.Max) }

// New returns the fault with the given name. It reads the parameters from values, which maps their
// names to text, and uses the defaults for the others. It returns an error if the fault or a
// parameter is unknown, if a required parameter is missing, or if a value is malformed or out of
// range.
func New(name string, values map[string]string) (Spec, error) {
	s := Lookup(name)
	if s == nil {
		return nil, fmt.Errorf("unknown fault %q; the faults are %s", name, strings.Join(Names(), ", "))
	}
	params := Params(s)
	for _, given := range slices.Sorted(maps.Keys(values)) {
		if !slices.ContainsFunc(params, func(p Param) bool { return p.Name == given }) {
			return nil, fmt.Errorf("%s has no parameter %q", name, given)
		}
	}
	for _, p := range params {
		text, given := values[p.Name]
		if !given && p.Required {
			return nil, fmt.Errorf("%s needs the parameter %s, for example %s", name, p.Name, p.Unit.Example())
		}
		value, ok := p.Unit.Parse(cmp.Or(text, p.Unit.Format(p.Default)))
		if !ok {
			return nil, fmt.Errorf("%s: %s is %q, want a value like %s", name, p.Name, text, p.Unit.Example())
		}
		s = p.With(s, value)
	}
	return s, checkRanges(s)
}

func checkRanges(s Spec) error {
	for _, p := range Params(s) {
		if v := p.Get(s); v < p.Min || v > p.Max {
			return fmt.Errorf("%s: %s is %s, want %s", s.Kind().Name, p.Name, p.Unit.Format(v), p.Range())
		}
	}
	return nil
}

// Args returns the parameters of s as text, such as "p=5%". It omits a parameter if both its value
// in s and its default are zero.
func Args(s Spec) []string {
	var args []string
	for _, f := range paramFields(s) {
		args = append(args, f.Name+"="+f.Text)
	}
	return args
}

// Describe returns the name of s followed by its [Args], such as "net.loss p=5%". It accepts nil.
func Describe(s Spec) string {
	if s == nil {
		return "<no spec>"
	}
	return strings.Join(append([]string{s.Kind().Name}, Args(s)...), " ")
}

func paramFields(s Spec) []Field {
	var fields []Field
	for _, p := range Params(s) {
		if v := p.Get(s); v != 0 || p.Default != 0 || p.Required {
			fields = append(fields, Field{Name: p.Name, Text: p.Unit.Format(v)})
		}
	}
	return fields
}

// FormatDuration is like d.String, but omits trailing units that are zero: it returns "24h" instead
// of "24h0m0s".
func FormatDuration(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}
