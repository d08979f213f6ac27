package generate_test

import (
	"reflect"
	"testing"
	"time"

	"hearsay/node"
	"hearsay/sim"
	"hearsay/sim/generate"
)

func TestZeroSettingsAreThoseOfRealNodes(t *testing.T) {
	for seed := range uint64(20) {
		cfg := sim.Config{Seed: seed, Noise: true}.Complete()
		if got, want := cfg.NodeConfig(), node.DefaultConfig(); !reflect.DeepEqual(got, want) {
			t.Errorf("seed %d gives the nodes %+v, want %+v", seed, got, want)
		}
	}
}

// A field that nothing applies would be drawn in vain.
func TestEveryTuningReachesTheNodes(t *testing.T) {
	plain := sim.Config{}.Complete()
	for field := range reflect.TypeFor[sim.Tuning]().Fields() {
		if field.Name == "MaxInline" || field.Name == "ChunkBytes" { // the engine reads them
			continue
		}
		cfg := plain
		switch value := reflect.ValueOf(&cfg.Tuning).Elem().FieldByIndex(field.Index); {
		case value.CanInt():
			value.SetInt(12345)
		case value.CanUint():
			value.SetUint(12345)
		default:
			value.SetBool(true)
		}
		if reflect.DeepEqual(cfg.NodeConfig(), plain.NodeConfig()) && cfg.ProfileConfig() == plain.ProfileConfig() {
			t.Errorf("Tuning.%s has no effect", field.Name)
		}
	}
}

// A plan may restate what its seed has chosen. That must not change any other choice.
func TestRestatingAChoiceChangesNothing(t *testing.T) {
	for seed := range uint64(40) {
		want := generate.Random(sim.Config{Seed: seed, For: 2 * time.Second})
		restate := func(name string, fieldOf func(*sim.Config) reflect.Value) {
			cfg := sim.Config{Seed: seed, For: 2 * time.Second}
			fieldOf(&cfg).Set(fieldOf(&want))
			if got := generate.Random(cfg); !reflect.DeepEqual(got, want) {
				t.Errorf("seed %d with its own %s gives %+v, want %+v", seed, name, got, want)
			}
		}
		for field := range reflect.TypeFor[sim.Config]().Fields() {
			if field.Name != "Topology" && field.Name != "Network" { // neither is valid alone
				restate(field.Name, func(cfg *sim.Config) reflect.Value { return reflect.ValueOf(cfg).Elem().FieldByName(field.Name) })
			}
		}
		for field := range reflect.TypeFor[sim.Tuning]().Fields() {
			restate(field.Name, func(cfg *sim.Config) reflect.Value {
				return reflect.ValueOf(&cfg.Tuning).Elem().FieldByName(field.Name)
			})
		}
	}
}

// Real nodes align their periodic timers, so the random runs must try that too.
func TestSomeSeedsAlignTheirTimers(t *testing.T) {
	const seeds = 20
	aligned := 0
	for seed := range uint64(seeds) {
		if generate.Random(sim.Config{Seed: seed}).Tuning.AlignTimers {
			aligned++
		}
	}
	if aligned == 0 || aligned == seeds {
		t.Errorf("%d of %d random runs align their timers, want some but not all", aligned, seeds)
	}
}
