package scenario

import (
	"math"
	"testing"
)

func TestMath(t *testing.T) {
	for _, tt := range []struct {
		name      string
		got, want float64
	}{
		{"exp(0)", exp(0), 1},
		{"exp(-3.7)", exp(-3.7), math.Exp(-3.7)},
		{"exp(20)", exp(20), math.Exp(20)},
		{"ln(1)", ln(1), 0},
		{"ln(1e-5)", ln(1e-5), math.Log(1e-5)},
		{"ln(50000)", ln(50000), math.Log(50000)},
		{"cosine(3)", cosine(3), math.Cos(3)},
		{"sine(-1.2)", sine(-1.2), math.Sin(-1.2)},
		{"arccosine(-0.99)", arccosine(-0.99), math.Acos(-0.99)},
		{"arccosine(1)", arccosine(1), 0},
		{"normalQuantile(0.5)", normalQuantile(0.5), 0},
		{"normalQuantile(0.975)", normalQuantile(0.975), 1.959963984540054},
		{"normalQuantile(0.001)", normalQuantile(0.001), -3.090232306167813},
	} {
		if math.Abs(tt.got-tt.want) > 1e-9*max(1, math.Abs(tt.want)) {
			t.Errorf("%s = %v, want %v", tt.name, tt.got, tt.want)
		}
	}
}

func TestPercent(t *testing.T) {
	for value, want := range map[int64]string{
		0: "0.00 %", 19: "0.0019 %", 4499: "0.45 %", 991_071: "99.11 %", 999_990: "99.9990 %", 1_000_000: "100.00 %",
	} {
		if got := percent(value); got != want {
			t.Errorf("percent(%d) = %q, want %q", value, got, want)
		}
	}
}
