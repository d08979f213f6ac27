package profile

import (
	"fmt"
	"strings"

	"hearsay/node"
	"hearsay/store"
)

// systemProfiles is the system namespace that maps each scope to the name of its profile. The
// settings are ordinary entries, so they are replicated and survive restarts.
const systemProfiles = store.SystemPrefix + "profiles"

// Cluster is the scope that applies to all namespaces without their own setting. Every other scope
// is a namespace ID.
const Cluster = "cluster"

// Set returns the write that sets the profile of scope to p.
func Set(scope string, p Profile) node.Write {
	return node.Write{Key: store.Key{Namespace: systemProfiles, Name: scope}, Value: []byte(p.String())}
}

// Unset returns the write that removes the setting of scope.
func Unset(scope string) node.Write {
	return node.Write{Key: store.Key{Namespace: systemProfiles, Name: scope}, Delete: true}
}

// Settings maps namespaces to their profiles. It is immutable, and therefore safe for concurrent
// use.
type Settings struct {
	Config
	scopes map[string]Profile
}

// Of returns the profile of scope, falling back to the cluster's profile and then to the default.
// System namespaces always use Fast.
func (s *Settings) Of(scope string) Profile {
	if strings.HasPrefix(scope, store.SystemPrefix) {
		return Fast
	}
	if p, ok := s.scopes[scope]; ok {
		return p
	}
	if p, ok := s.scopes[Cluster]; ok {
		return p
	}
	return s.Default
}

func loadSettings(cfg Config, view *node.ReadView) (*Settings, error) {
	s := &Settings{Config: cfg, scopes: make(map[string]Profile)}
	next := store.Key{Namespace: systemProfiles}
	end := store.Key{Namespace: systemProfiles, Name: "\xff"}
	for next != (store.Key{}) {
		live, after, err := node.Scan(view.Clock, view, next, end, pageSize)
		if err != nil {
			return nil, fmt.Errorf("load profiles: %w", err)
		}
		for _, e := range live {
			// Ignore unknown profiles, which a node with a later release may have set.
			if p, err := Parse(string(e.Value)); err == nil {
				s.scopes[e.Key.Name] = p
			}
		}
		next = after
	}
	return s, nil
}
