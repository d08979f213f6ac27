package lesson

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"hearsay/sim/consistency"
	"hearsay/sim/lesson/play"
)

// The tests in this file check what the texts of the chapter "How it works" claim. They look at the
// messages and the state of the nodes, and compare the results of each topic with those.

const virginia, frankfurt, tokyo = 0, 1, 2

// A scene is one run of a lesson.
type scene struct {
	*play.Recording
	t *testing.T
}

// eachSeed plays all settings of a lesson and its last question for every seed. It passes them to
// check by the ID of the setting, or as "check".
func eachSeed(t *testing.T, id string, check func(map[string]scene)) {
	t.Helper()
	t.Parallel()
	l := find(t, id)
	for seed := range *seeds {
		scenes := map[string]scene{}
		for i, q := range requests(l, seed+1) {
			s := scene{Recording: mustPlay(t, l, q), t: t}
			setting, _ := l.Setting(q)
			if i == 0 || q.Check {
				s.claim(s.Answer == setting.Answer, "the answer is %d, but the outcomes are %v", setting.Answer, s.Outcomes)
			}
			s.claim(len(s.Notes) > 0 && s.cost(l.Cost.ID) >= 0, "the run is narrated and has a cost")
			s.claim(slices.Contains(s.Notes, s.Decisive), "the topic chooses the decisive moment, not %v", s.Decisive)
			if q.Check {
				q.Setting = "check"
			}
			scenes[q.Setting] = s
		}
		check(scenes)
	}
}

// claim fails the test unless a claim holds. The format states the claim.
func (s scene) claim(holds bool, format string, args ...any) {
	s.t.Helper()
	if !holds {
		s.t.Errorf("%s: want: %s", s.Commands.Native, fmt.Sprintf(format, args...))
	}
}

func (s scene) cost(id string) play.Millis {
	s.t.Helper()
	i := slices.IndexFunc(s.Costs, func(c play.Cost) bool { return c.ID == id })
	if i < 0 {
		s.t.Fatalf("%s has no cost %q", s.Commands.Native, id)
	}
	return play.Millis(s.Costs[i].Value)
}

// messages returns the messages from time 0 on that have the given kind.
func (s scene) messages(kind play.MessageKind) []play.Message {
	return slices.DeleteFunc(slices.Concat(s.Messages, s.Protocol), func(m play.Message) bool { return m.Kind != kind || m.Sent < 0 })
}

// write returns the index of the put of a value, or of the delete if value is empty.
func (s scene) write(value string) int {
	return slices.IndexFunc(s.Operations, func(op play.Operation) bool { return op.Do.IsWrite() && op.Value == value })
}

// stored returns the entry with which a node stored a write. Its time is infinite if there is none.
func (s scene) stored(node, write int) play.Entry {
	entries := s.NodeStates[node].Entries
	if i := slices.IndexFunc(entries, func(e play.Entry) bool { return e.Write == write }); i >= 0 {
		return entries[i]
	}
	return play.Entry{At: play.Millis(math.Inf(1))}
}

func (s scene) lastRead() play.Operation { return s.Operations[len(s.Operations)-1] }

// says checks that the caption of the decisive moment contains a text.
func (s scene) says(format string, args ...any) {
	s.t.Helper()
	text := fmt.Sprintf(format, args...)
	s.claim(strings.Contains(s.Decisive.Text, text), "%q in the caption %q", text, s.Decisive.Text)
}

// holds returns the write that a node has stored last at the decisive moment, or -1 if it has no entry.
func (s scene) holds(node int) int {
	write := -1
	for _, e := range s.NodeStates[node].Entries {
		if e.At <= s.Decisive.At {
			write = e.Write
		}
	}
	return write
}

// versionVector returns the version vector of one of three nodes at the decisive moment.
func (s scene) versionVector(node int) (v [3]uint64) {
	for _, d := range s.NodeStates[node].Vector {
		if d.At <= s.Decisive.At {
			v[d.Node] = d.Seq
		}
	}
	return v
}

// checkDeliveries compares the curve of informed nodes with the messages and the replicas, and counts the effects.
func (s scene) checkDeliveries() map[play.Effect]int {
	write := s.write("Snow!")
	effects := map[play.Effect]int{}
	for _, d := range s.Spread.Deliveries {
		m := s.Messages[d.Message]
		effects[d.Effect]++
		known := m.To == 0 || slices.ContainsFunc(s.Messages, func(other play.Message) bool {
			return other.To == m.To && other.Arrives < m.Arrives && slices.Contains(other.Writes, write)
		})
		s.claim(known == (d.Effect == play.Duplicate), "only the first message to a node is no duplicate: %+v", d)
		s.claim(known || d.At == s.stored(m.To, write).At, "the curve rises when the node stores the write: %+v", d)
		pulled := slices.ContainsFunc(s.messages(play.Pull), func(pull play.Message) bool {
			return pull.Sent < m.Sent && (pull.From == m.To || pull.From == m.From)
		})
		s.claim(d.Effect != play.Fetched || pulled, "a fetch follows a pull: %+v", d)
		s.claim(d.Effect != play.Pushed || (m.Kind != play.Resend && d.At <= s.Decisive.At), "the pushes are over: %+v", d)
	}
	return effects
}

func TestSeedsOfPassItOn(t *testing.T) {
	if testing.Short() {
		t.Skip("plays every strategy on 20 nodes with ten seeds")
	}
	const nodes, perCity, cities = 20, 4, 5
	mean := map[string]play.Millis{} // by setting and cost
	eachSeed(t, "pass-it-on", func(scenes map[string]scene) {
		for id, s := range scenes {
			for _, cost := range s.Costs {
				mean[id+" "+cost.ID] += play.Millis(cost.Value) / play.Millis(*seeds)
			}
			s.claim(s.lastRead().Value == "Snow!", "Ben gets the headline")
			s.claim(id == "check" || s.cost("everywhere") < s.lastRead().Invoked, "all nodes have the write in the end")
			s.claim(id == "check" || int(s.cost("copies")) == len(s.Messages), "all %d messages are counted", len(s.Messages))
			effects := s.checkDeliveries()
			s.claim(id == "check" || effects[play.Pushed]+effects[play.Fetched] == nodes-1, "each node is informed once: %v", effects)
			switch {
			case id == "check":
				s.says("The relay Tokyo 2 sent no ack")
				s.says("later reads “Snow!”")
			case id == "pull":
				s.says("No push has left Virginia.")
			case effects[play.Fetched] == 0:
				s.says("all %d nodes. That took %d messages", nodes, len(s.Messages))
			default:
				s.says("%d of the %d nodes", nodes-effects[play.Fetched], nodes)
			}
		}

		for _, fanout := range []int{1, 2, 3, 6} {
			s := scenes[fmt.Sprint("fanout-", fanout)]
			reached := nodes - perCity - int(s.cost("missed"))
			passedOn := make([]int, nodes)
			for _, m := range slices.Concat(s.messages(play.Push), s.messages(play.Forward)) {
				passedOn[m.From]++
			}
			// The writer also tells its city. A node there gets only one message, and starts no rumour unless it was chosen.
			s.claim(max(fanout, perCity-1) <= passedOn[0] && passedOn[0] < fanout+perCity, "the writer tells %d nodes", passedOn[0])
			passedOn[0] = fanout
			spreaders := 0
			for node, n := range passedOn {
				// A node that pulls the write from another city also forwards it to some of its neighbors.
				pulled := slices.ContainsFunc(s.messages(play.Resend), func(m play.Message) bool {
					return m.To == node && m.From/perCity != node/perCity
				})
				asExpected := n == 0 || n == fanout || (pulled && n < fanout+perCity)
				s.claim(asExpected, "node %d passes the write on once, not to %d nodes", node, n)
				if n >= fanout && node >= perCity {
					spreaders++
				}
			}
			s.claim(spreaders >= reached, "all %d remote nodes that the rumour reaches pass it on: %v", reached, passedOn)
		}

		s := scenes["fanout-1"]
		s.claim(s.cost("missed") > 0 && len(s.messages(play.Resend)) > 0, "the nodes that the rumour misses fetch the write")

		s = scenes["broadcast"]
		s.claim(len(s.messages(play.Push)) == nodes-1 && s.cost("missed") == 0, "the writer tells everybody")
		s.claim(s.cost("far") >= (cities-1)*perCity, "the write travels to each city four times")

		s = scenes["pull"]
		s.claim(len(s.messages(play.Push)) == perCity-1 && s.cost("missed") == nodes-perCity, "no push leaves Virginia")

		s = scenes["relay"]
		pushes := s.messages(play.Push)
		atOnce := slices.DeleteFunc(slices.Clone(pushes), func(m play.Message) bool { return m.Sent > pushes[0].Sent })
		s.claim(len(atOnce) == perCity-1+cities-1 && s.cost("missed") == 0, "the writer tells its city and one relay in each other")

		s = scenes["check"]
		const frozen = 9
		toTokyo := slices.DeleteFunc(s.messages(play.Push), func(m play.Message) bool { return m.To/perCity != tokyo })
		if len(toTokyo) < 2 || toTokyo[0].To != frozen || toTokyo[1].To == frozen {
			t.Fatalf("%s: want a push to the frozen relay and then to another, got %v", s.Commands.Native, toTokyo)
		}
		s.claim(toTokyo[1].Sent > 2*toTokyo[0].Arrives-toTokyo[0].Sent, "the second relay is tried only when the confirmation is overdue")
	})

	for claim, holds := range map[string]bool{
		"fanout 2 misses a few":                  1 < mean["fanout-2 missed"] && mean["fanout-2 missed"] < 5,
		"fanout 3 misses hardly anybody":         mean["fanout-3 missed"] < 1.5, // 0.7 ± 0.3 for ten seeds
		"fanout 6 very rarely misses":            mean["fanout-6 missed"] < 0.2,
		"fanout 3 tells most nodes repeatedly":   mean["fanout-3 copies"] > 2*nodes,
		"fanout 6 is faster than fanout 3":       mean["fanout-6 everywhere"] < mean["fanout-3 everywhere"],
		"fanout 6 mostly travels between cities": mean["fanout-6 far"] > mean["fanout-6 copies"]/2,
		"a broadcast wastes nothing":             mean["broadcast copies"] < nodes,
		"pulling wastes little":                  mean["pull copies"] < 1.5*nodes,
		"pulling is slow":                        mean["pull everywhere"] > 2*mean["relay everywhere"],
		"relays enter each city once":            mean["relay far"] < cities-0.5,
		"relays are nearly as fast as broadcast": mean["relay everywhere"] < 1.2*mean["broadcast everywhere"],
	} {
		if !holds {
			t.Errorf("want: %s; the means are %v", claim, mean)
		}
	}
}

func TestRumourThatLeavesItsCityOnTheSecondHop(t *testing.T) {
	s := scene{Recording: mustPlay(t, find(t, "pass-it-on"), play.Request{Seed: 22}), t: t}
	s.says("the pushes die out")
}

func TestSeedsOfTheLostMessage(t *testing.T) {
	mean := map[string]play.Millis{}
	eachSeed(t, "the-lost-message", func(scenes map[string]scene) {
		for id, s := range scenes {
			write := s.write("Room 9")
			for _, m := range s.Messages {
				if m.To == tokyo && slices.Contains(m.Writes, write) {
					s.claim(m.Lost == (m.Kind == play.Push), "the push is lost, and only a response to a pull brings the write: %+v", m)
				}
			}
			pulls := s.messages(play.Pull)
			resends := s.messages(play.Resend)
			if len(pulls) == 0 || len(resends) == 0 {
				t.Fatalf("%s: nobody pulls", s.Commands.Native)
			}
			pull := pulls[0]
			repaired := s.stored(tokyo, write).At
			s.claim(pull.From == tokyo && pull.Arrives <= resends[0].Sent && resends[0].Arrives <= repaired, "Tokyo pulls the write")
			mean[id] += s.cost("repaired") / play.Millis(*seeds)
			s.claim(s.versionVector(tokyo) == [3]uint64{1, 4, 3} && s.Decisive.At < repaired, "playback stops while Tokyo has the gap")

			var steps []play.MessageKind
			for _, step := range s.Repair.Steps {
				steps = append(steps, step.Message.Kind)
			}
			if id == "check" {
				s.says("write #3, but still lacks #2")
				s.says("stays at 1")
				s.claim(s.holds(tokyo) == s.write("Noon"), "Tokyo has #3")
				s.claim(slices.Equal(steps, []play.MessageKind{play.Push, play.Push, play.Pull, play.Resend}), "other steps than %v", steps)
				third := s.stored(tokyo, s.write("Noon")).At
				s.claim(third < repaired && pull.Sent < third+100, "Tokyo stores #3 above the gap, and does not wait with its pull")
				for _, d := range s.NodeStates[tokyo].Vector {
					s.claim(d.At < 0 || (d.Seq == 3 && d.At == repaired), "the vector stays at 1 until #2 is there: %+v", d)
				}
				continue
			}

			s.says("vector [2,4,3]. Tokyo has only [1,4,3]")
			s.says("later reads “Room 9”")
			s.claim(s.versionVector(s.Repair.Steps[1].Message.From) == [3]uint64{2, 4, 3}, "the sender of the status has the write")
			s.claim(slices.Equal(steps, []play.MessageKind{play.Push, play.Status, play.Pull, play.Resend}), "other steps than %v", steps)
			s.claim(len(s.messages(play.Push)) == 2, "Virginia does not push again")
			told := func(m play.Message) bool { return m.To == tokyo && !m.Lost && !m.Routine && m.Arrives <= pull.Sent }
			s.claim(slices.ContainsFunc(s.messages(play.Status), told) && slices.Contains(s.Outcomes, "status"), "a status causes the pull")
			s.claim(id == "1s" || pull.Sent < 700, "the loss is noticed within a fraction of a second")
		}

		s := scenes["100ms"]
		statuses := s.cost("statuses")
		s.claim(statuses > 1.7*scenes["200ms"].cost("statuses") && statuses > 6*scenes["1s"].cost("statuses"),
			"a shorter interval costs statuses")
		const trip = 70 // ms from one city to another
		s.claim(s.cost("repaired") > 3*trip, "a repair takes three trips")
	})
	if mean["200ms"] > 0.75*mean["1s"] || mean["100ms"] < 0.75*mean["200ms"] || mean["100ms"] > mean["200ms"] {
		t.Errorf("the mean times until the repair are %v, want a large gain at 200ms and a small one at 100ms", mean)
	}
}

func TestSeedsOfTwoClocks(t *testing.T) {
	eachSeed(t, "two-clocks", func(scenes map[string]scene) {
		for id, s := range scenes {
			monday := s.stored(virginia, s.write("Monday")).Timestamp
			friday := s.stored(frankfurt, s.write("Friday"))
			seen := s.stored(frankfurt, s.write("Monday")).At < friday.At
			s.claim(seen == (id != "check" && id != "overtaken"), "Frankfurt has seen the proposal, unless it is late and in no bookmark")
			s.claim(id == "check" || id == "own" || s.Operations[1].Value == "Monday", "Ben reads the proposal")

			byHybrid, byWall := "“Friday”", "“Monday”" // the later write according to each clock
			switch id {
			case "50ms":
				byWall = "“Friday”"
			case "check", "overtaken":
				byHybrid = "“Monday”"
			}
			if byHybrid == byWall {
				s.claim(friday.Timestamp.Logical == 0 && s.cost("lead") == 0,
					"the reply is stamped by the wall clock: %v", friday.Timestamp)
			} else {
				counted := friday.Timestamp.Wall == monday.Wall && friday.Timestamp.Logical > monday.Logical
				s.claim(counted && s.cost("lead") > 0, "the reply reuses the time %v and raises the counter: %v", monday, friday.Timestamp)
			}
			want := []string{"Later", "“Friday”", byHybrid, byWall} // by true time, Friday is always later
			s.claim(slices.Equal(s.Table.Result, want), "the table ends in %v, not %v", want, s.Table.Result)
			s.claim("“"+s.lastRead().Value+"”" == byHybrid, "%s stays", byHybrid)
			s.says("%s stays", byHybrid)
			s.says("%v", friday.Timestamp)
			for node := range s.NodeStates {
				s.claim(s.holds(node) == s.Ordering.Winner, "node %d has the winner when playback stops", node)
			}

			waits := id == "bookmark" || id == "own"
			reply := s.Ordering.Writes[1]
			s.claim(waits == strings.Contains(s.Decisive.Text, "bookmark"), "only a wait is put down to a bookmark: %s", s.Decisive.Text)
			s.claim(!waits || (s.cost("wait") > 80 && reply.At > 280), "the reply waits for the proposal")
			s.claim(math.Abs(float64(reply.Wall-reply.At)) < 0.01, "Frankfurt's wall clock is drawn at the true time: %+v", reply)
			s.claim(len(s.Stamps) == 2 && s.Stamps[0].Text == monday.String() && s.Stamps[1].Text == friday.Timestamp.String(),
				"the diagram has both timestamps: %v", s.Stamps)
		}
	})
}

func TestSeedsOfTheDeletedPost(t *testing.T) {
	eachSeed(t, "the-deleted-post", func(scenes map[string]scene) {
		for id, s := range scenes {
			deletion := s.write("")
			inTokyo := s.stored(tokyo, deletion).At
			read := s.lastRead()
			findsNothing := read.Do == consistency.Get && read.Value == ""
			s.claim(findsNothing && !read.Stale && s.Breach("linearizable") == nil, "Ben finds nothing, and that is no anomaly")
			drawn := s.Deletion
			s.says("%s", map[string]string{
				"4s":    "reached Tokyo too, and is over 4 s old",
				"100ms": "reached Tokyo too, and is over 100 ms old",
				"10m":   "until it is 10 min old",
				"check": "has not reached Tokyo",
			}[id])
			s.claim((drawn.OldEnough <= s.Decisive.At) == (id != "10m"), "the tombstone is old enough, unless that takes 10 minutes")
			s.claim(min(drawn.Everywhere, s.Duration) == min(inTokyo, s.Duration), "Tokyo is the last to get the tombstone")
			if id == "check" {
				s.claim(len(s.NodeStates[tokyo].Entries) == 0 && s.cost("left") == 2,
					"Tokyo never gets the post, and the others keep their tombstones")
				continue
			}

			s.claim(s.stored(tokyo, s.write("I quit!")).At < 0 && 1500 < inTokyo && inTokyo < read.Invoked,
				"Tokyo has the post until the cable works again")
			s.claim(slices.Contains(s.Outcomes, "would return"), "without the tombstone the post would return: %v", s.Table)
			for node, inside := range s.NodeStates {
				s.claim(s.stored(node, deletion).Tombstone, "node %d stores a tombstone", node)
				last := inside.Entries[len(inside.Entries)-1]
				if id == "10m" {
					s.claim(last.Tombstone, "node %d keeps its tombstone", node)
					continue
				}
				s.claim(last.Write < 0 && inTokyo < last.At && last.At < read.Invoked,
					"node %d removes its tombstone only after Tokyo has it", node)
				s.claim(s.holds(node) < 0, "node %d has no entry when playback stops", node)
				s.claim(id != "4s" || last.At > 4020, "node %d waits for 4 seconds", node)
			}
		}
	})
}

func TestSeedsOfNoNews(t *testing.T) {
	eachSeed(t, "no-news", func(scenes map[string]scene) {
		for id, s := range scenes {
			read := s.lastRead()
			s.claim(strings.Contains(s.Decisive.Text, "lacks no write") == (id != "writing"), "the caption tells the truth")
			s.claim((read.Value == "€1.08") == (id != "healed") && read.Returned == read.Invoked, "Frankfurt responds at once")
			var heard []*play.Millis
			for _, reading := range s.NodeStates[frankfurt].Readings {
				if reading.At <= read.Returned {
					heard = reading.Heard
				}
			}

			stated := s.cost("stated")
			oldest := min(*heard[virginia], *heard[frankfurt], *heard[tokyo])
			s.claim(read.Returned-oldest+500 == stated, "%v is the age of the oldest promise, %v, plus 500 ms", stated, oldest)
			s.claim(stated > s.cost("actual") && (s.cost("actual") > 0) == (id == "writing"),
				"Frankfurt lacks a write only if Tokyo makes one, and never understates")
			s.says("at most %.0f ms stale", stated)
			s.says("until %.0f ms ago", read.Returned-oldest)
			s.claim(s.Decisive.At == read.Returned, "playback stops at the read")

			var peak play.Millis
			for _, reading := range s.NodeStates[frankfurt].Readings {
				peak = max(peak, *reading.Staleness)
				for _, lag := range s.Bound.Lags {
					s.claim(reading.At >= lag.To || reading.At-lag.From < *reading.Staleness,
						"the bound is above the staleness at %v", reading.At)
				}
			}
			s.claim(id != "healed" || (peak > 2000 && stated < 1200), "the bound grows to %v, and shrinks to %v", peak, stated)
			cutOff := id == "idle" || id == "writing"
			s.claim(cutOff == (*heard[tokyo] <= 300), "promises from Tokyo stop only if it is cut off")
			s.claim(cutOff == (stated > 2000), "the staleness exceeds 2 s only if Tokyo is cut off")
		}
		s := scenes["writing"]
		s.claim(s.cost("stated") == scenes["idle"].cost("stated"), "Frankfurt states the same as when Tokyo is idle")
		s.claim(s.cost("silence") < s.cost("actual")/2, "the time since any message is far too small")

		s = scenes["check"]
		for _, m := range s.Protocol {
			s.claim(m.From != tokyo || m.To != frankfurt || m.Sent < 300 || m.Lost, "Tokyo's promises come only through Virginia")
		}
		s.claim(s.cost("stated") < 1500, "Frankfurt states about a second, not %v", s.cost("stated"))
	})
}
