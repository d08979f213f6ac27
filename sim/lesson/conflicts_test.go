package lesson

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"hearsay/sim/consistency"
	"hearsay/sim/lesson/play"
)

// The tests in this file check what the chapter on conflicts claims. A script has fixed values, so
// they also check that each write is the one that an application would have made after its read.

// happensBefore applies Lamport's definition to the messages of the run. Unlike the topic, it does
// not look at the causal contexts of the entries.
func (s scene) happensBefore(a, b int) bool {
	for via := a; via < b; via++ {
		if !s.Operations[via].Do.IsWrite() {
			continue
		}
		delivers := func(m play.Message) bool {
			return !m.Lost && m.To == s.Operations[b].Node && m.Arrives < s.Operations[b].Invoked && slices.Contains(m.Writes, via)
		}
		direct := s.Operations[via].Node == s.Operations[b].Node || slices.ContainsFunc(s.Messages, delivers)
		if direct && (via == a || s.happensBefore(a, via)) {
			return true
		}
	}
	return false
}

// claimVectors checks the vectors of the writes, and that their order is exactly happens-before.
func (s scene) claimVectors(want string) {
	s.t.Helper()
	var got []any
	for i, b := range s.Graph.Versions {
		got = append(got, b.Vector)
		for j, a := range s.Graph.Versions {
			below := i != j
			for node := range a.Vector {
				below = below && a.Vector[node] <= b.Vector[node]
			}
			truth := s.happensBefore(a.Write, b.Write)
			s.claim(below == truth, "whether %v is below %v is %t", a.Vector, b.Vector, truth)
			s.claim(slices.Contains(b.Seen, j) == truth, "whether %v has seen %v is %t", b.Vector, a.Vector, truth)
		}
	}
	s.claim(fmt.Sprint(got...) == want, "the vectors are %s, not %v", want, got)
}

// readBefore returns what the author of a write had last read.
func (s scene) readBefore(write int) string {
	for _, op := range slices.Backward(s.Operations[:write]) {
		if !op.Do.IsWrite() && op.Person == s.Operations[write].Person {
			return op.Value
		}
	}
	return ""
}

// claimMerge checks Recording.Composite at the decisive moment. Merging its updates must give the
// entries that every node really has, and the updates from time 0 on must add the given amount to a
// counter.
func (s scene) claimMerge(added int64) {
	s.t.Helper()
	winners := map[string]play.Update{}
	for _, u := range s.Composite.Updates {
		s.claim(u.At <= s.Decisive.At, "every update has arrived")
		key := s.Composite.Keys[u.Key]
		if held, ok := winners[key]; !ok || u.Rank > held.Rank {
			winners[key] = u
		}
		if s.Operations[u.Write].Invoked >= 0 {
			added -= u.Adds
		}
	}
	s.claim(added == 0, "the increments are off by %d", added)
	for node, state := range s.NodeStates {
		stored := map[string]int{}
		for _, e := range state.Entries {
			if e.At <= s.Decisive.At {
				stored[e.Key] = e.Write
			}
		}
		isSame := func(u play.Update, write int) bool { return u.Write == write }
		s.claim(maps.EqualFunc(winners, stored, isSame), "node %d has %v, not %v", node, winners, stored)
	}
}

func TestSeedsOfWhoKnewWhat(t *testing.T) {
	eachSeed(t, "who-knew-what", func(scenes map[string]scene) {
		scenes["soon"].claimVectors("[1 0 0] [1 1 0] [1 0 1]")
		scenes["late"].claimVectors("[1 0 0] [1 1 0] [1 1 1]")
		scenes["partitioned"].claimVectors("[1 0 0] [1 1 0] [0 0 1]")
		scenes["check"].claimVectors("[1 0 0] [1 1 0] [1 0 1] [2 1 1]")
		scenes["soon"].says("concurrent")
		scenes["late"].says("“pasta” happens before “sushi”")
		for id, pairs := range map[string]play.Millis{"soon": 1, "late": 0, "partitioned": 2} {
			s := scenes[id]
			s.claim(s.cost("concurrent") == pairs, "%.0f pairs are concurrent", pairs)
			pasta := s.stored(frankfurt, s.write("pasta"))
			sushi := s.stored(tokyo, s.write("sushi"))
			s.claim(pasta.Timestamp.Wall < sushi.Timestamp.Wall, "sushi has the latest timestamp")
		}
		s := scenes["check"]
		merged := func(stamp play.Stamp) bool { return stamp.Node == virginia && stamp.Text == "[1,1,1]" }
		s.claim(slices.ContainsFunc(s.Stamps, merged), "the diagram shows Virginia's maximum")
	})
}

func TestSeedsOfTwoPeopleOneCart(t *testing.T) {
	eachSeed(t, "two-people-one-cart", func(scenes map[string]scene) {
		for id, s := range scenes {
			const annsCart, kensCart = 1, 2 // indexes into Graph.Versions, after the initial cart
			ann, ken := s.Graph.Versions[annsCart].Write, s.Graph.Versions[kensCart].Write
			s.claim(s.readBefore(ann) == "tea", "Ann sees tea")
			s.claim(s.Operations[ken].Value == "eggs, "+s.readBefore(ken), "Ken adds eggs to what he has read")
			s.claim(s.Graph.Winner == kensCart, "Ken's cart wins")
			s.claim(s.lastRead().Value == s.Operations[ken].Value, "the last read returns Ken's cart")
			s.claim(s.Graph.Merged == "eggs, milk, tea", "the union has all three items")
			lost := s.Breach(string(consistency.NoLostUpdates)) != nil
			if id == "in-turn" {
				s.claimVectors("[1 0 0] [2 0 0] [2 0 1]")
				s.claim(!lost, "no update is lost")
				s.claim(slices.Equal(s.Graph.Siblings, []int{kensCart}), "a store with siblings would keep only Ken's cart too")
			} else {
				s.claimVectors("[1 0 0] [2 0 0] [1 0 1]")
				s.says("would return both, and the application would merge them")
				s.claim(lost, "an update is lost")
				s.claim(slices.Equal(s.Graph.Siblings, []int{annsCart, kensCart}), "the lost update would be a sibling")
			}
		}
	})
}

func TestSeedsOfTheLikeButton(t *testing.T) {
	eachSeed(t, "the-like-button", func(scenes map[string]scene) {
		for _, s := range []scene{scenes["one-key"], scenes["key-per-node"]} {
			s.claimIncrements()
		}
		for id, read := range map[string]string{"one-key": "11", "key-per-node": "5, 7", "check": "5, 9"} {
			scenes[id].claim(scenes[id].lastRead().Value == read, "Ben reads %s", read)
		}
		scenes["one-key"].claimMerge(2)
		scenes["key-per-node"].claimMerge(2)
		scenes["check"].claimMerge(4)
		scenes["one-key"].says("Ann’s update is lost")
		scenes["key-per-node"].says("7 + 5 = 12. No update is lost")
	})
}

func (s scene) claimIncrements() {
	s.t.Helper()
	for i, op := range s.Operations {
		if op.Do.IsWrite() && op.Invoked >= 0 {
			read, err := strconv.Atoi(s.readBefore(i))
			s.claim(err == nil && op.Value == strconv.Itoa(read+1), "%s is one more than its author read", op.Value)
		}
	}
}

func TestSeedsOfTheShoppingList(t *testing.T) {
	eachSeed(t, "the-shopping-list", func(scenes map[string]scene) {
		for id, s := range scenes {
			addition := slices.IndexFunc(s.Operations, func(op play.Operation) bool { return op.Do == consistency.Put && op.Invoked >= 0 })
			removal := s.write("")
			s.claim(s.happensBefore(addition, removal) == (id == "check"), "only in the last question has Ken seen the addition")
			deletes := slices.DeleteFunc(slices.Clone(s.Operations), func(op play.Operation) bool { return op.Do != consistency.Delete })
			s.claim(len(deletes) == strings.Count(s.readBefore(removal), "milk"), "Ken deletes the keys that he has observed")
			s.claim(slices.Contains(s.Outcomes, "{"+s.lastRead().Value+"}"), "the set is what Ann lists")
			s.claimMerge(0)
			knew := s.Composite.Updates[len(s.Composite.Updates)-1].Knew
			s.claim(strings.HasPrefix(knew, "unaware") == (id != "check"), "the picture says that Ken deletes %s", knew)
		}
		scenes["key-per-item"].says("dropped one by Ann")
		s := scenes["key-per-addition"]
		s.says("No update is lost")
		s.claim(s.cost("keys") > scenes["key-per-item"].cost("keys"), "the tags cost keys")
	})
}
