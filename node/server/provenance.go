package server

import (
	"errors"
	"fmt"
	"time"

	"hearsay/node"
	"hearsay/node/client"
	"hearsay/node/kv"
	"hearsay/node/kv/profile"
	"hearsay/node/server/api"
	"hearsay/store"
)

// Provenance describes the node's entry for key and how it arrived. A namespace that does not exist
// is not an error.
func (s *Server) Provenance(ns api.Namespace, key string) (client.Provenance, error) {
	v := s.View()
	defer v.Close()
	result := client.Provenance{Node: s.identity.Node, Name: s.identity.Name, Region: s.identity.Region, Key: key}
	id, err := ns(v)
	if e, ok := errors.AsType[*kv.Error](err); ok && e.Code == kv.CodeNamespaceNotFound {
		return result, nil // an unknown namespace has no keys
	}
	if err != nil {
		return result, err
	}
	result.Namespace = id
	if p := s.profiles.Of(id); p != profile.Fast {
		result.Profile = p.String()
	}

	e, err := v.ReadView.Entries.Get(store.Key{Namespace: id, Name: key})
	switch {
	case errors.Is(err, store.ErrNotFound):
		return result, nil
	case err != nil:
		return result, fmt.Errorf("get %q: %w", key, err)
	}
	result.Entry = s.describeEntry(v, e)
	if result.Profile == "" {
		return result, nil
	}

	old, pinned, err := s.profiles.Peek(v.Now, e.Key)
	isLive := func(e *store.Entry) bool { return e != nil && e.Live(v.Wall()) }
	result.Hidden = pinned && e.Supersedes(old) && (isLive(e) || isLive(old))
	if result.Hidden && old != nil {
		result.Shown = s.describeEntry(v, old)
	}
	return result, err
}

func (s *Server) describeEntry(v *kv.View, e *store.Entry) *client.HeldEntry {
	excerpt := node.ExcerptOf(e, node.LongExcerpt)
	held := &client.HeldEntry{
		Write:    s.describeWrite(v, e.Version),
		State:    "live",
		Bytes:    excerpt.Bytes,
		Begins:   excerpt.Prefix,
		Request:  node.RequestID(e),
		Replaced: make([]client.Write, len(e.Context.Versions)),
		Through:  formatTimestamp(e.Context.Through),
		Doubtful: !e.Context.MaybeThrough.IsZero(),
	}
	held.MetadataBytes = len(e.Metadata)
	if e.Restored != nil {
		held.Original = new(s.describeWrite(v, e.Restored.Original))
	}
	if through := e.Context.Through; !through.IsZero() {
		held.ThroughAt = v.Date(through)
	}
	if e.Expires != 0 {
		held.Expires = time.Unix(e.Expires, 0).UTC()
	}
	switch {
	case e.Tombstone:
		held.State = "deleted"
	case !e.Live(v.Wall()):
		held.State = "expired"
	}
	for i, r := range e.Context.Versions {
		held.Replaced[i] = s.describeWrite(v, r)
	}

	if e.Version.Origin.Node == s.identity.Node {
		held.Path = client.WrittenHere
		held.Arrived = held.Write.At
		return held
	}
	if a, known := s.arrivals.Get(e.Key); known && a.Version == e.Version {
		held.Path = string(a.Via.Path)
		held.OutOfOrder = a.Via.OutOfOrder
		held.From = s.names.label(a.Via.From)
		held.Arrived = held.Write.At.Add(a.Age) // the clock may have been wrong at the arrival
	}
	return held
}

func (s *Server) describeWrite(v *kv.View, version store.Version) client.Write {
	writer := s.names.lookup(version.Origin.Node)
	if removal, removed := v.ReadView.Epoch.WasRemoved(writer.ID); removed && writer.Name == "" {
		writer.Name, writer.Region = removal.Name, removal.Region
	}
	return client.Write{
		Version: version.String(),
		Node:    writer.ID,
		Name:    writer.Name,
		Region:  writer.Region,
		At:      v.Date(version.Timestamp),
	}
}

// Conflicts returns the most recent conflicts that the node has detected since it started, oldest
// first. There are at most node.MaxConflicts.
func (s *Server) Conflicts() []client.Conflict {
	v := s.View()
	defer v.Close()
	titles := make(map[string]string) // by namespace ID
	conflicts := make([]client.Conflict, len(v.ReadView.Conflicts))
	for i, c := range v.ReadView.Conflicts {
		title, known := titles[c.Key.Namespace]
		if !known {
			ns, _ := v.Namespace(c.Key.Namespace) // the title is empty if the namespace was deleted
			title = ns.Title
			titles[c.Key.Namespace] = title
		}
		conflicts[i] = client.Conflict{
			Namespace: c.Key.Namespace,
			Title:     title,
			Key:       c.Key.Name,
			Loser:     client.Update{Write: s.describeWrite(v, c.Loser), Excerpt: c.LoserExcerpt},
			Winner:    client.Update{Write: s.describeWrite(v, c.Winner), Excerpt: c.WinnerExcerpt},
			Doubtful:  c.Uncertain,
		}
		if loser, winner := &conflicts[i].Loser, &conflicts[i].Winner; loser.At.After(winner.At) {
			loser.At = winner.At // see client.Conflict
		}
	}
	return conflicts
}
