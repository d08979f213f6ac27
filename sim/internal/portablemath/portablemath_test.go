package portablemath

import (
	"math"
	"testing"
)

func TestMath(t *testing.T) {
	for _, tt := range []struct {
		name      string
		got, want float64
	}{
		{"Exp(0)", Exp(0), 1},
		{"Exp(-3.7)", Exp(-3.7), math.Exp(-3.7)},
		{"Exp(20)", Exp(20), math.Exp(20)},
		{"Log(1)", Log(1), 0},
		{"Log(1e-5)", Log(1e-5), math.Log(1e-5)},
		{"Log(50000)", Log(50000), math.Log(50000)},
		{"Cos(3)", Cos(3), math.Cos(3)},
		{"Sin(-1.2)", Sin(-1.2), math.Sin(-1.2)},
		{"Acos(-0.99)", Acos(-0.99), math.Acos(-0.99)},
		{"Acos(1)", Acos(1), 0},
		{"NormalQuantile(0.5)", NormalQuantile(0.5), 0},
		{"NormalQuantile(0.975)", NormalQuantile(0.975), 1.959963984540054},
		{"NormalQuantile(0.001)", NormalQuantile(0.001), -3.090232306167813},
	} {
		if math.Abs(tt.got-tt.want) > 1e-9*max(1, math.Abs(tt.want)) {
			t.Errorf("%s = %v, want %v", tt.name, tt.got, tt.want)
		}
	}
}
