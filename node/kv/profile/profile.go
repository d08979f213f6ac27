// Package profile makes a node return stale values on purpose, as Workers KV does.
//
// A profile affects only responses, never what the node stores or replicates. DESIGN.md describes
// the rules. Read table.go first, then reader.go.
package profile

import (
	"errors"
	"slices"
	"time"
)

// A Profile determines how soon reads return a write that the node has received. *Profile
// implements pflag.Value.
type Profile uint8

// The available profiles. DESIGN.md describes their rules.
const (
	Fast        Profile = iota // makes writes visible immediately
	WorkersKV                  // caches reads, delays lists and limits writes, as Cloudflare documents
	Adversarial                // hides remote writes for most of the propagation bound
)

// DefaultCacheTTL is how long WorkersKV caches a read that specifies no cacheTtl.
const DefaultCacheTTL = time.Minute

// Names returns the names of all profiles, indexed by Profile.
func Names() []string { return []string{"fast", "workers-kv", "adversarial"} }

// Parse returns the profile with the given name, or an error that lists the valid names.
func Parse(name string) (Profile, error) {
	i := slices.Index(Names(), name)
	if i < 0 {
		return Fast, errors.New("want fast, workers-kv or adversarial")
	}
	return Profile(i), nil
}

func (p Profile) String() string { return Names()[p] }

// Set implements pflag.Value.
func (p *Profile) Set(name string) (err error) {
	*p, err = Parse(name)
	return err
}

// MarshalText implements encoding.TextMarshaler.
func (p Profile) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *Profile) UnmarshalText(name []byte) error { return p.Set(string(name)) }

// Type implements pflag.Value.
func (*Profile) Type() string { return "profile" }

// WriteInterval returns the minimum time between two writes to a key, or 0 if there is no limit.
func (p Profile) WriteInterval() time.Duration {
	if p == WorkersKV {
		return time.Second
	}
	return 0
}

// OwnWrites specifies whether, under WorkersKV, a write immediately invalidates cached reads in its
// own region. *OwnWrites implements pflag.Value.
type OwnWrites bool

// With Promised, a region reads its own writes immediately. With Unpromised, cached reads stay
// until they expire. Workers KV usually behaves like Promised, but guarantees only Unpromised.
const (
	Promised   OwnWrites = false
	Unpromised OwnWrites = true
)

func (o OwnWrites) String() string {
	if o == Unpromised {
		return "unpromised"
	}
	return "promised"
}

// Set implements pflag.Value.
func (o *OwnWrites) Set(name string) error {
	*o = name == Unpromised.String()
	if name != o.String() {
		return errors.New("want promised or unpromised")
	}
	return nil
}

// Type implements pflag.Value.
func (*OwnWrites) Type() string { return "string" }

// Config configures the profiles of a node. The zero value selects Fast.
type Config struct {
	// Default applies if neither the namespace nor the cluster has a profile set; see Settings.
	Default   Profile
	OwnWrites OwnWrites
	Quota     Quota
	// Seed determines the pseudo-random time for which each region hides each key.
	Seed uint64
	// Unlimited lifts MaxBytes, which protects the memory of a real node and is not part of what a
	// profile models. The simulator sets it.
	Unlimited bool
}
