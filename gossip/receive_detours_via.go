package gossip

import (
	"slices"
	"time"

	"hearsay/store"
)

// This file decides through which peer a detour leads, and which nodes of a region try one.

// nodesPerTry limits the cost of a try. Each node that takes part has at least one message in
// flight from each writer, and six nodes with five writers kept a shared link busy for much longer
// than tryFor.
const nodesPerTry = 2

// chooseVia returns the peer through which the try t should get the oldest missing write of l, or
// nil if no suitable peer is known to have it. A node of this region is the best.
func (ds *detours) chooseVia(now time.Duration, l *lag, t *try) *peer {
	localPeers := peersWhere(ds.peers.Local(), func(p *peer) bool { return !slices.Contains(t.avoided, p.ID) })
	if via := ds.nearestWithOldest(now, l, t, localPeers); via != nil {
		return via
	}
	return ds.chooseRemote(now, l, t)
}

// chooseRemote is like chooseVia, for the peers in other regions.
//
// Only the first of the remoteGroups counts until the write has been late for tryFor. Otherwise the
// writer's region would be chosen just because it has each write first. Few remote peers send this
// node their statuses, so it asks one if it knows of none in a group that has the write.
func (ds *detours) chooseRemote(now time.Duration, l *lag, t *try) *peer {
	if !t.mayCross {
		return nil
	}
	for _, group := range ds.remoteGroups(now, l, t) {
		if via := ds.nearestWithOldest(now, l, t, group); via != nil {
			return via
		}
		ds.statuses.RequestFullNow(now, ds.preferVia(t, group, l.origin))
		if ds.lateFor(now, l) < tryFor {
			break
		}
	}
	return nil
}

// remoteGroups returns the peers in other regions that the try t may use, in groups of which none
// is empty. The less a path shares with the usual one, the earlier is its group:
//
//   - A third region avoids every link between the writer's region and this one.
//   - Another node of the writer's region avoids the writer's own links, and those of this region's
//     fetcher.
//   - The writer avoids only the latter.
//
// Every second turn puts the third regions last, in case their links are slow too. A third
// region that has not answered this node always comes last; see noteQuestion.
//
// The region of a remote source is left out, because this node probably has a single link to all of
// it. The exception is the writer's region, unless this node is backing off, or is telling others
// in its own region what it fetches, so that they can try that region instead.
func (ds *detours) remoteGroups(now time.Duration, l *lag, t *try) [][]*peer {
	writerRegion := ds.regionOf(l.origin)
	var slowRegion string
	if t.source != nil {
		othersTry := now < t.source.sendingUntil && len(ds.peers.Local()) > 0
		if t.source.Region != writerRegion || othersTry || now < l.backoffUntil {
			slowRegion = t.source.Region
		}
	}

	var third, nearWriter, writerItself, silent []*peer
	for _, p := range ds.peers.All() {
		switch {
		case !p.far, p == t.source, p.Region == slowRegion, p.needsSnapshot, now < p.avoidUntil:
		case p.Region == t.silent:
			silent = append(silent, p)
		case p.ID == l.origin.Node:
			writerItself = append(writerItself, p)
		case p.Region == writerRegion:
			nearWriter = append(nearWriter, p)
		default:
			third = append(third, p)
		}
	}
	groups := [][]*peer{third, nearWriter, writerItself, silent}
	if t.turn%2 == 1 {
		groups = [][]*peer{nearWriter, writerItself, third, silent}
	}
	return slices.DeleteFunc(groups, func(group []*peer) bool { return len(group) == 0 })
}

// nearestWithOldest returns one of the candidates that have the oldest missing write of l, or nil.
// It omits those that have failed as a detour lately.
func (ds *detours) nearestWithOldest(now time.Duration, l *lag, t *try, candidates []*peer) *peer {
	holders := peersWhere(candidates, func(p *peer) bool { return now >= p.avoidUntil && ds.hasOldest(l, p) })
	return ds.preferVia(t, holders, l.origin)
}

// preferVia returns the peer that t is using if it is among the candidates, because its congestion
// window has already grown. Otherwise it returns the nearest candidate, or nil.
func (ds *detours) preferVia(t *try, candidates []*peer, origin store.Origin) *peer {
	if via := ds.peers.Get(t.via); slices.Contains(candidates, via) {
		return via
	}
	return ds.peers.Nearest(candidates, origin, "")
}

// hasOldest reports whether p has the oldest large value that this node lacks of l, or the first of
// the oldest rows.
func (ds *detours) hasOldest(l *lag, p *peer) bool {
	applied := ds.applied.Through(l.origin)
	hasRow := applied < l.missing[0].through && p.CanSend(l.origin, applied+1)
	hasValue := ds.have(l) < applied && p.Holds(l.origin, ds.have(l)+1)
	return hasRow || hasValue
}

// hasTurn reports whether this node takes part in the given turn of tries, while its whole region
// is waiting for fetcher. The others get the writes from those that do.
//
// The nodes other than the relay form a ring in the order of their IDs, and each turn passes on to
// the next nodesPerTry. If another node is the fetcher, the relay takes its place, so that the rest
// of the ring does not shift.
func (ds *detours) hasTurn(origin store.Origin, fetcher store.NodeID, turn int) bool {
	relay := ds.routes.RelayOf(origin.Node)
	place := ds.routes.self.ID
	if place == relay {
		place = fetcher
	}
	ring := []store.NodeID{place}
	for _, p := range ds.peers.Local() {
		if p.ID != relay && p.ID != place {
			ring = append(ring, p.ID)
		}
	}
	slices.Sort(ring)
	for i := range nodesPerTry {
		if ring[(turn*nodesPerTry+i)%len(ring)] == place {
			return true
		}
	}
	return false
}
