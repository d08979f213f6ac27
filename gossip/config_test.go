package gossip_test

import (
	"reflect"
	"strings"
	"testing"

	"hearsay/gossip"
)

func TestConfigValidate(t *testing.T) {
	if err := gossip.DefaultConfig().Validate(); err != nil {
		t.Errorf("DefaultConfig: %v", err)
	}
	for i := range reflect.TypeFor[gossip.Config]().NumField() {
		bad := gossip.DefaultConfig()
		field := reflect.ValueOf(&bad).Elem().Field(i)
		name := reflect.TypeFor[gossip.Config]().Field(i).Name
		if !field.CanInt() {
			continue // it has its own test
		}
		field.SetInt(0)
		if name == "ExchangeInterval" {
			field.SetInt(int64(gossip.MaxExchangeInterval + 1))
		}
		if err := bad.Validate(); err == nil || !strings.Contains(err.Error(), "gossip: "+name+" is ") {
			t.Errorf("Validate with %s = %d: %v, want an error that names the field", name, field.Int(), err)
		}
	}
}
