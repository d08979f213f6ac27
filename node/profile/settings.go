package profile

import (
	"fmt"
	"strings"

	"hearsay/node"
	"hearsay/store"
)

// systemProfiles has the name of a profile for each scope. Settings are ordinary entries, so they
// reach every node and survive restarts.
const systemProfiles = store.SystemPrefix + "profiles"

// Cluster is the scope of all namespaces without a setting. Any other scope is a namespace's id.
const Cluster = "cluster"

// Set returns the write that gives scope the profile p.
func Set(scope string, p Profile) node.Write {
	return node.Write{Key: store.Key{Namespace: systemProfiles, Name: scope}, Value: []byte(p.String())}
}

// Unset returns the write that removes the setting of scope.
func Unset(scope string) node.Write {
	return node.Write{Key: store.Key{Namespace: systemProfiles, Name: scope}, Delete: true}
}

// Settings say which profile each namespace has. They never change, so any goroutine may use them.
type Settings struct {
	Config
	scopes map[string]Profile
}

// Of returns the profile of scope: its own, else the cluster's, else the default. The cluster's own
// records are always Fast.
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
	s := &Settings{cfg, make(map[string]Profile)}
	next, end := store.Key{Namespace: systemProfiles}, store.Key{Namespace: systemProfiles, Name: "\xff"}
	for next != (store.Key{}) {
		live, after, err := node.Scan(view.Clock, view, next, end, pageSize)
		if err != nil {
			return nil, fmt.Errorf("load profiles: %w", err)
		}
		for _, e := range live {
			// A later release may know more profiles. They must not stop this node.
			if p, err := Parse(string(e.Value)); err == nil {
				s.scopes[e.Key.Name] = p
			}
		}
		next = after
	}
	return s, nil
}
