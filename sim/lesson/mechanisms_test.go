package lesson

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"hearsay/node/testsupport/testenv"
	"hearsay/sim/consistency"
	"hearsay/sim/lesson/play"
)

// The tests in this file check what the texts of the chapter "How it works" claim. They look at the
// messages and the state of the nodes, and compare the results of each topic with those.

// The cluster of the lesson pass-it-on. Nodes are numbered city by city, and node 0 makes the
// write.
const (
	cities   = 5
	perCity  = 4
	allNodes = cities * perCity
	writer   = 0
)

func cityOf(node int) int { return node / perCity }

func TestSeedsOfPassItOn(t *testing.T) {
	testenv.LongOnly(t, "plays every strategy on 20 nodes with ten seeds")
	mean := map[string]play.Millis{} // by setting and cost
	eachSeed(t, "pass-it-on", func(scenes map[string]scene) {
		for id, s := range scenes {
			for _, cost := range s.Costs {
				mean[id+" "+cost.ID] += play.Millis(cost.Value) / play.Millis(*seeds)
			}
			s.claim(s.lastRead().Value == "Snow!", "Ben gets the headline")
			effects := s.claimDeliveries()
			if id == "check" {
				s.claimFrozenRelayIsReplaced()
			} else {
				s.claimAllAreInformed(id, effects)
			}
		}
		for _, fanout := range []int{1, 2, 3, 6} {
			scenes[fmt.Sprint("fanout-", fanout)].claimFanout(fanout)
		}

		s := scenes["fanout-1"]
		s.claim(s.cost("missed") > 0, "the rumour misses some nodes")
		s.claim(len(s.messages(play.Resend)) > 0, "the nodes that the rumour misses fetch the write")

		s = scenes["broadcast"]
		s.claim(len(s.messages(play.Push)) == allNodes-1, "the writer tells everybody")
		s.claim(s.cost("missed") == 0, "the pushes miss no node")
		s.claim(s.cost("far") >= (cities-1)*perCity, "the write travels to each city four times")

		s = scenes["pull"]
		s.claim(len(s.messages(play.Push)) == perCity-1, "no push leaves Virginia")
		s.claim(s.cost("missed") == allNodes-perCity, "all nodes of the other cities fetch the write")

		s = scenes["relay"]
		pushes := s.messages(play.Push)
		atOnce := slices.DeleteFunc(slices.Clone(pushes), func(m play.Message) bool { return m.Sent > pushes[0].Sent })
		s.claim(len(atOnce) == (perCity-1)+(cities-1), "the writer tells its city and one relay in each other")
		s.claim(s.cost("missed") == 0, "the pushes miss no node")
	})

	for claim, holds := range map[string]bool{
		"fanout 2 misses a few":                  1 < mean["fanout-2 missed"] && mean["fanout-2 missed"] < 5,
		"fanout 3 misses hardly anybody":         mean["fanout-3 missed"] < 1.5, // 0.7 ± 0.3 for ten seeds
		"fanout 6 very rarely misses":            mean["fanout-6 missed"] < 0.2,
		"fanout 3 tells most nodes repeatedly":   mean["fanout-3 copies"] > 2*allNodes,
		"fanout 6 is faster than fanout 3":       mean["fanout-6 everywhere"] < mean["fanout-3 everywhere"],
		"fanout 6 mostly travels between cities": mean["fanout-6 far"] > mean["fanout-6 copies"]/2,
		"a broadcast wastes nothing":             mean["broadcast copies"] < allNodes,
		"pulling wastes little":                  mean["pull copies"] < 1.5*allNodes,
		"pulling is slow":                        mean["pull everywhere"] > 2*mean["relay everywhere"],
		"relays enter each city once":            mean["relay far"] < cities-0.5,
		"relays are nearly as fast as broadcast": mean["relay everywhere"] < 1.2*mean["broadcast everywhere"],
	} {
		if !holds {
			t.Errorf("want: %s; the means are %v", claim, mean)
		}
	}
}

// claimDeliveries compares Recording.Spread with the messages and the replicas, and counts the
// deliveries by their effect.
func (s scene) claimDeliveries() map[play.Effect]int {
	write := s.write("Snow!")
	effects := map[play.Effect]int{}
	for _, d := range s.Spread.Deliveries {
		m := s.Messages[d.Message]
		effects[d.Effect]++
		known := m.To == writer || slices.ContainsFunc(s.Messages, func(other play.Message) bool {
			return other.To == m.To && other.Arrives < m.Arrives && slices.Contains(other.Writes, write)
		})
		s.claim(known == (d.Effect == play.Duplicate), "only the first message to a node is no duplicate: %+v", d)
		if !known {
			s.claim(d.At == s.stored(m.To, write).At, "a node counts as informed when it stores the write: %+v", d)
		}
		switch d.Effect {
		case play.Fetched:
			isCause := func(pull play.Message) bool { return pull.Sent < m.Sent && (pull.From == m.To || pull.From == m.From) }
			s.claim(slices.ContainsFunc(s.messages(play.Pull), isCause), "a fetch follows a pull: %+v", d)
		case play.Pushed:
			s.claim(m.Kind != play.Resend, "the response to a pull is no push: %+v", d)
			s.claim(d.At <= s.Decisive.At, "the pushes are over when playback stops: %+v", d)
		}
	}
	return effects
}

// claimAllAreInformed checks that the write reaches every node under a setting, and that the
// caption says how.
func (s scene) claimAllAreInformed(setting string, effects map[play.Effect]int) {
	s.claim(s.cost("everywhere") < s.lastRead().Invoked, "all nodes have the write in the end")
	s.claim(int(s.cost("copies")) == len(s.Messages), "all %d messages are counted", len(s.Messages))
	s.claim(effects[play.Pushed]+effects[play.Fetched] == allNodes-1, "each node is informed once: %v", effects)
	switch {
	case setting == "pull":
		s.says("No push has left Virginia.")
	case effects[play.Fetched] == 0:
		s.says("all %d nodes. That took %d messages", allNodes, len(s.Messages))
	default:
		s.says("%d of the %d nodes", allNodes-effects[play.Fetched], allNodes)
	}
}

// claimFanout checks that each node which the rumour reaches passes it on once, to fanout others.
func (s scene) claimFanout(fanout int) {
	passedOn := make([]int, allNodes)
	for _, m := range slices.Concat(s.messages(play.Push), s.messages(play.Forward)) {
		passedOn[m.From]++
	}
	// The writer also tells its city. A node there gets only one message, and starts no rumour
	// unless it was chosen.
	told := passedOn[writer]
	s.claim(max(fanout, perCity-1) <= told && told < fanout+perCity, "the writer tells its city and %d nodes, not %d", fanout, told)

	spreaders := 0 // outside the writer's city
	for node, n := range passedOn {
		if node == writer {
			continue
		}
		// A node that pulls the write from another city also forwards it to some of its neighbors.
		pulled := slices.ContainsFunc(s.messages(play.Resend), func(m play.Message) bool {
			return m.To == node && cityOf(m.From) != cityOf(node)
		})
		asExpected := n == 0 || n == fanout || (pulled && n < fanout+perCity)
		s.claim(asExpected, "node %d passes the write on once, not to %d nodes", node, n)
		if n >= fanout && cityOf(node) != cityOf(writer) {
			spreaders++
		}
	}
	reached := allNodes - perCity - int(s.cost("missed"))
	s.claim(spreaders >= reached, "all %d remote nodes that the rumour reaches pass it on: %v", reached, passedOn)
}

func (s scene) claimFrozenRelayIsReplaced() {
	const frozen = tokyo*perCity + 1 // Tokyo 2
	s.says("The relay Tokyo 2 sent no ack")
	s.says("later reads “Snow!”")
	toTokyo := slices.DeleteFunc(s.messages(play.Push), func(m play.Message) bool { return cityOf(m.To) != tokyo })
	if len(toTokyo) < 2 {
		s.t.Fatalf("%s: want two pushes to Tokyo, got %v", s.Commands.Native, toTokyo)
	}
	first, second := toTokyo[0], toTokyo[1]
	s.claim(first.To == frozen, "the first push goes to the frozen relay, not to node %d", first.To)
	s.claim(second.To != frozen, "the second push goes to another relay")
	roundTrip := 2 * (first.Arrives - first.Sent)
	s.claim(second.Sent > first.Sent+roundTrip, "the second relay is tried only when the confirmation is overdue")
}

// The caption must not say that no push has left Virginia if a node other than the writer has sent
// one.
func TestRumourThatLeavesItsCityOnTheSecondHop(t *testing.T) {
	const seed = 22 // the writer happens to choose a node of its own city
	s := scene{Recording: mustPlay(t, find(t, "pass-it-on"), play.Request{Seed: seed}), t: t}
	leavesCity := func(m play.Message) bool { return cityOf(m.To) != cityOf(writer) }
	s.claim(!slices.ContainsFunc(s.messages(play.Push), leavesCity), "the writer tells only its own city")
	s.claim(slices.ContainsFunc(s.messages(play.Forward), leavesCity), "another node passes the rumour on to another city")
	s.says("the pushes die out")
}

func TestSeedsOfTheLostMessage(t *testing.T) {
	mean := map[string]play.Millis{} // the time until the repair, by setting
	eachSeed(t, "the-lost-message", func(scenes map[string]scene) {
		for id, s := range scenes {
			mean[id] += s.cost("repaired") / play.Millis(*seeds)
			pull, repaired := s.claimTokyoPulls()
			if id == "check" {
				s.claimLaterWriteRevealsGap(pull, repaired)
				continue
			}
			s.claimStatusRevealsGap(pull)
			if id != "1s" {
				s.claim(pull.Sent < 700, "the loss is noticed within a fraction of a second")
			}
		}

		s := scenes["100ms"]
		s.claim(s.cost("statuses") > 1.7*scenes["200ms"].cost("statuses"), "half the interval costs nearly twice the statuses")
		s.claim(s.cost("statuses") > 6*scenes["1s"].cost("statuses"), "a tenth of the interval costs many times the statuses")
		const trip = 70 // ms from one city to another
		s.claim(s.cost("repaired") > 3*trip, "a repair takes three trips")
	})

	if mean["200ms"] > 0.75*mean["1s"] {
		t.Errorf("the mean times until the repair are %v, want a large gain from 1s to 200ms", mean)
	}
	if ratio := mean["100ms"] / mean["200ms"]; ratio < 0.75 || ratio > 1 {
		t.Errorf("the mean times until the repair are %v, want a small gain from 200ms to 100ms", mean)
	}
}

// claimTokyoPulls checks that Tokyo gets the lost write only by pulling it. It returns the pull,
// and when Tokyo stores the write.
func (s scene) claimTokyoPulls() (pull play.Message, repaired play.Millis) {
	write := s.write("Room 9")
	for _, m := range s.Messages {
		if m.To == tokyo && slices.Contains(m.Writes, write) {
			s.claim(m.Lost == (m.Kind == play.Push), "the push is lost, and only a response to a pull brings the write: %+v", m)
		}
	}
	pulls, resends := s.messages(play.Pull), s.messages(play.Resend)
	if len(pulls) == 0 || len(resends) == 0 {
		s.t.Fatalf("%s: nobody pulls", s.Commands.Native)
	}
	pull = pulls[0]
	repaired = s.stored(tokyo, write).At
	s.claim(pull.From == tokyo, "the pull comes from Tokyo")
	s.claim(pull.Arrives <= resends[0].Sent && resends[0].Arrives <= repaired, "the pull, its response and the repair follow each other")
	s.claim(s.Decisive.At < repaired, "playback stops before the repair")
	s.claim(s.versionVector(tokyo) == [3]uint64{1, 4, 3}, "Tokyo's vector has the gap when playback stops")
	return pull, repaired
}

func (s scene) claimRepairSteps(want ...play.MessageKind) {
	s.t.Helper()
	var got []play.MessageKind
	for _, step := range s.Repair.Steps {
		got = append(got, step.Message.Kind)
	}
	s.claim(slices.Equal(got, want), "the repair has the steps %v, not %v", want, got)
}

func (s scene) claimLaterWriteRevealsGap(pull play.Message, repaired play.Millis) {
	s.says("write #3, but still lacks #2")
	s.says("stays at 1")
	s.claimRepairSteps(play.Push, play.Push, play.Pull, play.Resend)
	third := s.write("Noon")
	s.claim(s.lastStored(tokyo) == third, "Tokyo has #3")
	noticed := s.stored(tokyo, third).At
	s.claim(noticed < repaired, "Tokyo stores #3 above the gap")
	s.claim(pull.Sent < noticed+100, "Tokyo does not wait with its pull")
	for _, d := range s.NodeStates[tokyo].Vector {
		if d.At >= 0 {
			s.claim(d.Seq == 3 && d.At == repaired, "the vector stays at 1 until #2 is there: %+v", d)
		}
	}
}

func (s scene) claimStatusRevealsGap(pull play.Message) {
	s.says("vector [2,4,3]. Tokyo has only [1,4,3]")
	s.says("later reads “Room 9”")
	s.claimRepairSteps(play.Push, play.Status, play.Pull, play.Resend)
	status := s.Repair.Steps[1].Message
	s.claim(s.versionVector(status.From) == [3]uint64{2, 4, 3}, "the sender of the status has the write")
	s.claim(len(s.messages(play.Push)) == 2, "Virginia does not push again")
	informsTokyo := func(m play.Message) bool { return m.To == tokyo && !m.Lost && !m.Routine && m.Arrives <= pull.Sent }
	s.claim(slices.ContainsFunc(s.messages(play.Status), informsTokyo), "a status with news precedes the pull")
	s.claim(slices.Contains(s.Outcomes, "status"), "the outcome is status, not %v", s.Outcomes)
}

// Virginia, whose clock is ahead, stores the proposal “Monday”. Afterwards Frankfurt stores the
// reply “Friday”.
func TestSeedsOfTwoClocks(t *testing.T) {
	eachSeed(t, "two-clocks", func(scenes map[string]scene) {
		for id, s := range scenes {
			seen := s.stored(frankfurt, s.write("Monday")).At < s.stored(frankfurt, s.write("Friday")).At
			s.claim(seen == (id != "check" && id != "overtaken"), "Frankfurt has seen the proposal, unless it is late and in no bookmark")
			if id != "check" && id != "own" {
				s.claim(s.Operations[1].Value == "Monday", "Ben reads the proposal")
			}

			switch id {
			case "50ms":
				s.claimLaterWrite("“Friday”", "“Friday”")
			case "check", "overtaken":
				s.claimLaterWrite("“Monday”", "“Monday”")
			default:
				s.claimLaterWrite("“Friday”", "“Monday”")
			}

			waits := id == "bookmark" || id == "own"
			reply := s.Ordering.Writes[1]
			s.claim(waits == strings.Contains(s.Decisive.Text, "bookmark"), "only a wait is put down to a bookmark: %s", s.Decisive.Text)
			if waits {
				s.claim(s.cost("wait") > 80 && reply.At > 280, "the reply waits for the proposal")
			}
			s.claim(math.Abs(float64(reply.Wall-reply.At)) < 0.01, "Frankfurt's wall clock is drawn at the true time: %+v", reply)
		}
	})
}

// claimLaterWrite checks the timestamps of the two writes, given the later write according to each
// kind of clock.
func (s scene) claimLaterWrite(byHybrid, byWall string) {
	monday := s.stored(virginia, s.write("Monday")).Timestamp
	friday := s.stored(frankfurt, s.write("Friday")).Timestamp
	if byHybrid == byWall {
		s.claim(friday.Logical == 0, "the reply is stamped by the wall clock: %v", friday)
		s.claim(s.cost("lead") == 0, "no timestamp is ahead of its node's clock")
	} else {
		s.claim(friday.Wall == monday.Wall, "the reply reuses the time of %v: %v", monday, friday)
		s.claim(friday.Logical > monday.Logical, "the reply raises the counter of %v: %v", monday, friday)
		s.claim(s.cost("lead") > 0, "a timestamp is ahead of its node's clock")
	}

	want := []string{"Later", "“Friday”", byHybrid, byWall} // by true time, Friday is always later
	s.claim(slices.Equal(s.Table.Result, want), "the table ends in %v, not %v", want, s.Table.Result)
	s.claim("“"+s.lastRead().Value+"”" == byHybrid, "%s stays", byHybrid)
	s.says("%s stays", byHybrid)
	s.says("%v", friday)
	for node := range s.NodeStates {
		s.claim(s.lastStored(node) == s.Ordering.Winner, "node %d has the winner when playback stops", node)
	}
	var stamps []string
	for _, stamp := range s.Stamps {
		stamps = append(stamps, stamp.Text)
	}
	s.claim(slices.Equal(stamps, []string{monday.String(), friday.String()}), "the diagram has both timestamps, not %v", stamps)
}

// The settings are named after the age at which a tombstone may be collected.
func TestSeedsOfTheDeletedPost(t *testing.T) {
	captions := map[string]string{
		"4s":    "reached Tokyo too, and is over 4 s old",
		"100ms": "reached Tokyo too, and is over 100 ms old",
		"10m":   "until it is 10 min old",
		"check": "has not reached Tokyo",
	}
	eachSeed(t, "the-deleted-post", func(scenes map[string]scene) {
		for id, s := range scenes {
			read := s.lastRead()
			s.claim(read.Do == consistency.Get && read.Value == "", "Ben finds nothing")
			s.claim(!read.Stale && s.Breach("linearizable") == nil, "finding nothing is no anomaly")
			s.says("%s", captions[id])
			oldEnough := s.Deletion.OldEnough <= s.Decisive.At
			s.claim(oldEnough == (id != "10m"), "the tombstone is old enough, unless that takes 10 minutes")
			inTokyo := s.stored(tokyo, s.write("")).At
			s.claim(min(s.Deletion.Everywhere, s.Duration) == min(inTokyo, s.Duration), "Tokyo is the last to get the tombstone")
			if id == "check" {
				s.claim(len(s.NodeStates[tokyo].Entries) == 0, "Tokyo never gets the post")
				s.claim(s.cost("left") == 2, "the others keep their tombstones")
			} else {
				s.claimTombstonesWaitForTokyo(id, inTokyo)
			}
		}
	})
}

// claimTombstonesWaitForTokyo checks that no node collects its tombstone before the time inTokyo,
// when Tokyo stores the deletion.
func (s scene) claimTombstonesWaitForTokyo(setting string, inTokyo play.Millis) {
	read := s.lastRead()
	s.claim(s.stored(tokyo, s.write("I quit!")).At < 0, "Tokyo has the post from the start")
	s.claim(1500 < inTokyo && inTokyo < read.Invoked, "Tokyo gets the deletion when the cable works again, not at %v", inTokyo)
	s.claim(slices.Contains(s.Outcomes, "would return"), "without the tombstone the post would return: %v", s.Table)
	for node, state := range s.NodeStates {
		s.claim(s.stored(node, s.write("")).Tombstone, "node %d stores a tombstone", node)
		last := state.Entries[len(state.Entries)-1]
		if setting == "10m" {
			s.claim(last.Tombstone, "node %d keeps its tombstone", node)
			continue
		}
		s.claim(last.Write < 0, "node %d removes its tombstone", node)
		s.claim(inTokyo < last.At && last.At < read.Invoked, "node %d does that after Tokyo has it, and before the read", node)
		s.claim(s.lastStored(node) < 0, "node %d has no entry when playback stops", node)
		if setting == "4s" {
			s.claim(last.At > 4020, "node %d waits for 4 seconds", node)
		}
	}
}

// A node's promise is its closed timestamp, which is what Reading.Heard has.
func TestSeedsOfNoNews(t *testing.T) {
	const (
		cutAt   = 300 // ms
		maxSkew = 500 // ms
	)
	eachSeed(t, "no-news", func(scenes map[string]scene) {
		for id, s := range scenes {
			read := s.lastRead()
			s.claim((read.Value == "€1.08") == (id != "healed"), "the read returns €1.08, unless the partition has healed")
			s.claim(read.Returned == read.Invoked, "Frankfurt responds at once")
			s.claim(s.Decisive.At == read.Returned, "playback stops at the read")

			heard := s.heardBy(frankfurt, read.Returned)
			age := read.Returned - min(*heard[virginia], *heard[frankfurt], *heard[tokyo])
			stated, actual := s.cost("stated"), s.cost("actual")
			s.claim(stated == age+maxSkew, "%v is the age of the oldest promise, %v, plus the maximum skew", stated, age)
			s.claim(stated > actual, "Frankfurt never understates its staleness")
			s.claim((actual > 0) == (id == "writing"), "Frankfurt lacks a write only if Tokyo makes one")
			s.claim(strings.Contains(s.Decisive.Text, "lacks no write") == (id != "writing"), "the caption says whether a write is lacking")
			s.says("at most %.0f ms stale", stated)
			s.says("until %.0f ms ago", age)

			peak := s.claimBoundCoversLags(frankfurt)
			if id == "healed" {
				s.claim(peak > 2000 && stated < 1200, "the bound grows beyond 2 s and shrinks again, not %v and %v", peak, stated)
			}
			cutOff := id == "idle" || id == "writing"
			s.claim(cutOff == (*heard[tokyo] <= cutAt), "promises from Tokyo stop only if it is cut off")
			s.claim(cutOff == (stated > 2000), "the staleness exceeds 2 s only if Tokyo is cut off")
		}

		s := scenes["writing"]
		s.claim(s.cost("stated") == scenes["idle"].cost("stated"), "Frankfurt states the same as when Tokyo is idle")
		s.claim(s.cost("silence") < s.cost("actual")/2, "the time since any message is far too small")

		s = scenes["check"]
		for _, m := range s.Protocol {
			if m.From == tokyo && m.To == frankfurt && m.Sent >= cutAt {
				s.claim(m.Lost, "Tokyo's promises come only through Virginia")
			}
		}
		s.claim(s.cost("stated") < 1500, "Frankfurt states about a second, not %v", s.cost("stated"))
	})
}

// heardBy returns Reading.Heard of a node at a time.
func (s scene) heardBy(node int, at play.Millis) (heard []*play.Millis) {
	for _, reading := range s.NodeStates[node].Readings {
		if reading.At <= at {
			heard = reading.Heard
		}
	}
	return heard
}

// claimBoundCoversLags checks that the staleness which node would state always exceeds the real
// one, and returns its maximum.
func (s scene) claimBoundCoversLags(node int) (peak play.Millis) {
	for _, reading := range s.NodeStates[node].Readings {
		peak = max(peak, *reading.Staleness)
		for _, lag := range s.Bound.Lags {
			if reading.At < lag.To {
				s.claim(reading.At-lag.From < *reading.Staleness, "the bound is above the staleness at %v", reading.At)
			}
		}
	}
	return peak
}

func TestSeedsOfTheAuction(t *testing.T) {
	const reader = 1 // Tokyo, in a lesson without Frankfurt
	eachSeed(t, "the-auction", func(scenes map[string]scene) {
		var shorter scene
		for i, seconds := range []play.Millis{4, 20, 40, 60} {
			s := scenes[fmt.Sprintf("%.0fs", seconds)]
			interval := 1000 * seconds / 4
			s.claim(slices.Contains(s.Outcomes, "on time") && len(s.Propagation.Alarms) == 0, "the promise holds")
			s.claim(interval/2 < s.cost("delay") && s.cost("delay") < interval+500, "a bid waits for at most one batch")
			s.claim(s.Propagation.Transits[4].Arrives == s.stored(reader, s.write("$15")).At, "a bid arrives when it is stored")
			for _, op := range s.Operations {
				s.claim(op.Returned-op.Invoked < 150, "nobody waits for a round trip: %s", op.Text)
			}
			if i > 0 {
				s.claim(s.cost("stale") >= shorter.cost("stale"), "a longer bound has no fewer stale reads")
				s.claim(s.cost("messages") < shorter.cost("messages"), "a longer bound has fewer messages")
			}
			shorter = s
		}
		scenes["40s"].claim(scenes["40s"].cost("stale") >= 3, "most reads are stale")
		scenes["60s"].says("One batch brings Tokyo up to date with 5 writes")
		scenes["60s"].says("5 were stale")

		s := scenes["check"]
		deadline := s.Operations[s.write("$11")].Returned + 4000
		alarms := s.Propagation.Alarms
		s.claim(len(alarms) == 1 && alarms[0].From <= deadline && alarms[0].To > 12_000, "the alarm covers the delay: %v", alarms)
		s.claim(s.lastRead().Value == "$10", "Tokyo keeps serving reads")
	})
}
