package explain

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"hearsay/clock"
	"hearsay/node/fault"
	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/store"
)

const ms = time.Millisecond

func version(wall clock.Time) store.Version {
	return store.Version{Timestamp: clock.Timestamp{Wall: wall}}
}

// newStory returns a run in which a client writes k on a at 10 ms. At 100 ms session 7 reads k on b
// and finds nothing.
func newStory() *story {
	return &story{
		failure: &failure{
			violated: "SessionOrder",
			at:       100 * ms,
			began:    100 * ms,
			machine:  1,
			session:  7,
			read:     true,
			missing:  &sim.MissingWrite{Machine: 1, Key: store.Key{Name: "k"}, Version: version(2), Session: 7},
		},
		names:  []string{"a", "b", "c"},
		holds:  make([][]period, 3),
		writes: []write{{machine: 0, at: 10 * ms, version: version(2)}},
	}
}

// The sentence names the cause.
func TestWhy(t *testing.T) {
	cut := sim.Fault{Spec: fault.NetCut{}, At: 5 * ms, For: 50 * ms, From: []int{0}, To: []int{1}}
	// message returns a message from a to b, which is lost if arrives is 0.
	message := func(sent, arrives time.Duration) delivery {
		return delivery{from: 0, to: 1, sent: sent, arrives: arrives}
	}
	inTime := message(11*ms, 40*ms)
	tests := []struct {
		name   string
		change func(*story)
		want   string
	}{{
		name:   "the write is still in transit",
		change: func(s *story) { s.deliveries = []delivery{message(11*ms, 130*ms)} },
		want:   "The newer value was still in transit from a, and arrived 30 ms too late.",
	}, {
		name: "the message is lost in a partition",
		change: func(s *story) {
			s.faults = []sim.Fault{cut}
			s.deliveries = []delivery{message(11*ms, 0)}
		},
		want: `The message with the newer value was lost because of the fault "net.cut" (0.005 s to 0.055 s).`,
	}, {
		name: "the retransmission is too late",
		change: func(s *story) {
			s.deliveries = []delivery{message(11*ms, 0), message(60*ms, 0), message(90*ms, 110*ms)}
		},
		want: "2 messages with the newer value were lost in the network, and the retransmission arrived too late.",
	}, {
		name: "the machine is down when the write arrives",
		change: func(s *story) {
			s.faults = []sim.Fault{{Spec: fault.ProcCrash{}, At: 30 * ms, For: 20 * ms, On: []int{1}}}
			s.deliveries = []delivery{inTime}
		},
		want: `The newer value arrived from a at 0.040 s, during the fault "proc.crash" (0.030 s to 0.050 s).`,
	}, {
		name: "chunks of a large value are missing",
		change: func(s *story) {
			s.chunkCount = 3
			s.deliveries = []delivery{inTime, inTime}
			s.deliveries[0].large = true
			s.deliveries[1].chunk = true
		},
		want: "but only 1 of 3 chunks of this large value had arrived.",
	}, {
		name:   "the write is not synced yet",
		change: func(s *story) { s.deliveries = []delivery{inTime} },
		want:   "a at 0.040 s, only 60 ms before the failure, and was not synced yet.",
	}, {
		name: "the machine does not apply the write",
		change: func(s *story) {
			s.synced = 50 * ms
			s.deliveries = []delivery{inTime}
		},
		want: "but b did not apply it.",
	}, {
		name:   "the machine has the write but does not show it",
		change: func(s *story) { s.holds[1] = []period{{50 * ms, never}} },
		want:   "b had the newer value since 0.050 s but responded without it.",
	}, {
		name:   "the machine loses the write",
		change: func(s *story) { s.holds[1] = []period{{50 * ms, 70 * ms}} },
		want:   "b had the newer value from 0.050 s on and lost it after 20 ms.",
	}, {
		name: "the machine loses the write in a crash",
		change: func(s *story) {
			s.faults = []sim.Fault{{Spec: fault.ProcCrash{}, At: 70 * ms, For: 20 * ms, On: []int{1}}}
			s.holds[1] = []period{{50 * ms, 70 * ms}}
		},
		want: `and lost it after 20 ms because of the fault "proc.crash" (0.070 s to 0.090 s).`,
	}, {
		name:   "the write is never sent",
		change: func(s *story) { s.holds[0] = []period{{12 * ms, never}} },
		want:   "Only a had the newer value, but it had not sent it to b.",
	}, {
		name:   "the write is a deletion",
		change: func(s *story) { s.writes[0].deletes = true },
		want:   "but a client had deleted k on a at 0.010 s. No machine had the deletion by then.",
	}, {
		name: "the session made the write itself",
		change: func(s *story) {
			s.records = []consistency.Op{{Session: 7, Kind: consistency.Put, Key: "k", Version: version(2)}}
		},
		want: "but the session had written k on a at 0.010 s.",
	}, {
		name: "the session had read the write before",
		change: func(s *story) {
			s.records = []consistency.Op{{Session: 7, Node: 2, Kind: consistency.Get, Key: "k", Version: version(2), Returned: 50 * ms}}
		},
		want: "but the session had seen the newer value on c at 0.050 s.",
	}, {
		name: "a write loses to an earlier one",
		change: func(s *story) {
			s.missing.Version = version(1)
			s.missing.Found = version(2)
		},
		want: "the write lost to an older one: a client had written k on a at 0.010 s.",
	}}
	wellFormed := regexp.MustCompile(`^At 0\..*session 7.*\.$`)
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			story := newStory()
			tt.change(story)
			got := story.sentence()
			if !wellFormed.MatchString(got) {
				t.Errorf("got  %s\nwant %s", got, wellFormed)
			}
			if !strings.Contains(got, tt.want) {
				t.Errorf("got  %s\nwant … %s", got, tt.want)
			}
		})
	}
}

// The sentence names the session, not only the machine.
func TestFailureNamesSession(t *testing.T) {
	story := newStory()
	missing := story.missing
	story.failure = &failure{session: consistency.NoSession}
	story.fromViolation(&sim.Violation{Invariant: "SessionOrder", At: 100 * ms, Machine: "b", Missing: missing}, story.names)
	if got, want := story.sentence(), "At 0.100 s session 7 read k on b and found nothing, but "; !strings.HasPrefix(got, want) {
		t.Errorf("got  %s\nwant %s…", got, want)
	}
}
