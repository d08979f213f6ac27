// Package profile makes a node show older values than it holds, as Workers KV does.
//
// A profile changes answers, never what the node stores or sends. Read table.go first, then
// reader.go.
package profile

import (
	"errors"
	"slices"
	"time"
)

// A Profile says how soon a node shows a write that it holds. *Profile is a command-line flag.
type Profile uint8

// The profiles. DESIGN.md has their rules.
const (
	Fast        Profile = iota // shows a write at once
	WorkersKV                  // caches reads, delays lists and limits writes, as the service documents
	Adversarial                // freezes a key for most of the propagation bound when it is written
)

// DefaultCacheTTL is how long WorkersKV caches a read that names no cacheTtl.
const DefaultCacheTTL = time.Minute

// Names returns the names of all profiles, in their order.
func Names() []string { return []string{"fast", "workers-kv", "adversarial"} }

// Parse returns the profile with that name. The error lists the names.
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

// Type implements pflag.Value.
func (*Profile) Type() string { return "profile" }

// WriteInterval returns the least time between two writes to a key, 0 for none.
func (p Profile) WriteInterval() time.Duration {
	if p == WorkersKV {
		return time.Second
	}
	return 0
}

// OwnWrites says whether WorkersKV shows the writes of a node's own region at once. *OwnWrites is a
// command-line flag.
type OwnWrites bool

// Workers KV usually behaves like Promised, but documents only Unpromised.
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
	if *o = name == Unpromised.String(); name != o.String() {
		return errors.New("want promised or unpromised")
	}
	return nil
}

// Type implements pflag.Value.
func (*OwnWrites) Type() string { return "string" }

// Config configures the profiles of one node. The zero value is Fast.
type Config struct {
	// Default holds where neither the namespace nor the cluster has a profile; see Settings.
	Default   Profile
	OwnWrites OwnWrites
	Quota     Quota
	// Seed decides for how long each region hides each key.
	Seed uint64
}
