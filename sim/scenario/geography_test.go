package scenario

import "testing"

func TestPlaceNamed(t *testing.T) {
	for id, airport := range map[string]string{
		"sao-paulo": "gru", "montreal": "yul", "dusseldorf": "dus", "chisinau": "kiv", "cacador": "cfc", "tokyo": "nrt", "san-jose": "sjc",
	} {
		got, ok := placeNamed(id)
		want, _ := placeNamed(airport)
		want.code = id
		if !ok || got != want {
			t.Errorf("placeNamed(%q) = %+v, %t; want %+v", id, got, ok, want)
		}
	}
}
