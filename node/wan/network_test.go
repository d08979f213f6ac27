package wan_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/node/testsupport/bubble"
	"hearsay/node/wan"
)

// constant draws the same bits for every purpose.
func constant(bits uint64) func(string, uint64, uint64) uint64 {
	return func(string, uint64, uint64) uint64 { return bits }
}

// oneWay is the delay from us-east to eu-west.
const oneWay = 34780 * time.Microsecond

func TestAWS(t *testing.T) {
	m := wan.AWS()
	regions := m.Regions()
	want := []string{"us-east", "eu-west", "ap-northeast", "sa-east", "ap-south"}
	if len(regions) != 12 || !slices.Equal(regions[:5], want) {
		t.Fatalf("Regions() = %v, want 12 that begin with %v", regions, want)
	}
	for _, from := range regions {
		for _, to := range regions {
			if from == to {
				continue
			}
			rtt, ok := m.RTT(from, to)
			if !ok {
				t.Errorf("there is no RTT from %s to %s", from, to)
			} else if rtt < 10*time.Millisecond || rtt > 420*time.Millisecond {
				t.Errorf("RTT(%s, %s) = %v, want 10 to 420 ms", from, to, rtt)
			}
		}
	}
	if rtt, _ := m.RTT("us-east", "eu-west"); rtt != 69560*time.Microsecond {
		t.Errorf("RTT(us-east, eu-west) = %v, want 69.56ms", rtt)
	}
}

func TestDelay(t *testing.T) {
	tests := []struct {
		name, from, to string
		bits           uint64
		want           time.Duration
	}{
		{"least jitter", "us-east", "eu-west", 0, oneWay},
		{"median", "us-east", "eu-west", 500_000, oneWay + 50*time.Microsecond},
		{"P95", "us-east", "eu-west", 950_000, oneWay + 290*time.Microsecond},
		{"P99", "us-east", "eu-west", 990_000, oneWay + 940*time.Microsecond},
		{"greatest", "us-east", "eu-west", 999_999, oneWay + 4599*time.Microsecond},
		{"between points", "us-east", "eu-west", 250_000, oneWay + 25*time.Microsecond},
		{"within a region", "us-east", "us-east", 0, 0},
		{"from an unknown region", "moon", "us-east", 0, 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			n := wan.New(wan.AWS(), constant(tt.bits))
			if got := delay(n, at(tt.from), at(tt.to), 1000); got != tt.want {
				t.Errorf("Delay(%s, %s) = %v, want %v", tt.from, tt.to, got, tt.want)
			}
		})
	}
}

// Packets of one direction leave one after the other.
func TestBandwidth(t *testing.T) {
	path := filepath.Join(t.TempDir(), "wan.csv")
	if err := os.WriteFile(path, []byte("from,to,rtt_ms,mbit_s\na,b,10,8\nb,a,10,\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	m, err := wan.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	bubble.Test(t, func(t *testing.T) {
		n := wan.New(m, constant(0))
		const travel = 5 * time.Millisecond
		for _, tt := range []struct {
			from, to string
			bytes    int
			wait     time.Duration // before it is sent
			want     time.Duration
		}{
			{"a", "b", 1000, 0, travel + time.Millisecond},
			{"a", "b", 2000, 0, travel + 3*time.Millisecond},
			{"a", "b", 0, 0, travel + 3*time.Millisecond},
			{"b", "a", 1_000_000, 0, travel},
			{"a", "b", 1000, 2 * time.Millisecond, travel + 2*time.Millisecond},
			{"a", "b", 1000, time.Second, travel + time.Millisecond},
		} {
			<-time.After(tt.wait)
			if got := delay(n, at(tt.from), at(tt.to), tt.bytes); got != tt.want {
				t.Errorf("Delay(%s, %s) of %d bytes = %v, want %v", tt.from, tt.to, tt.bytes, got, tt.want)
			}
		}
	})
}

// Each packet of each direction draws with its own key, so that traffic in one direction does not
// change another.
func TestDelayKeys(t *testing.T) {
	type key struct{ a, b uint64 }
	seen := make(map[key]bool)
	n := wan.New(wan.AWS(), func(_ string, a, b uint64) uint64 {
		seen[key{a, b}] = true
		return 0
	})
	for range 3 {
		delay(n, at("us-east"), at("eu-west"), 1)
		delay(n, at("eu-west"), at("us-east"), 1)
	}
	if len(seen) != 6 {
		t.Errorf("6 packets drew with %d keys: %v", len(seen), seen)
	}
}

func delay(n *wan.Network, from, to wan.Node, bytes int) time.Duration {
	a := n.Send(from, to, bytes)
	total := a.Path
	for _, f := range a.Faults {
		total += f.Delay
	}
	return total
}

func at(region string) wan.Node { return wan.Node{Region: region, Name: region + "-1"} }

func TestFaultsAffectOnlyTheNodesThatTheyName(t *testing.T) {
	us := at("us-east")
	eu := at("eu-west")
	second := wan.Node{Region: "us-east", Name: "us-east-2"}
	tests := []struct {
		name     string
		fault    wan.Fault
		from, to wan.Node
		want     bool
	}{
		{"one way", wan.Fault{From: []string{"us-east"}, To: []string{"eu-west"}}, us, eu, true},
		{"the other way", wan.Fault{From: []string{"us-east"}, To: []string{"eu-west"}}, eu, us, false},
		{"one node", wan.Fault{From: []string{"us-east-1"}, To: []string{"eu-west"}}, second, eu, false},
		{"out of a region", wan.Fault{From: []string{"us-east"}}, us, eu, true},
		{"within the region", wan.Fault{From: []string{"us-east"}}, us, second, false},
		{"into a region", wan.Fault{To: []string{"us-east"}}, eu, us, true},
		{"everything", wan.Fault{}, us, second, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			n := wan.New(wan.AWS(), constant(0))
			tt.fault.Cut = true
			n.SetFaults([]wan.Fault{tt.fault})
			if got := n.IsCut(tt.from, tt.to); got != tt.want {
				t.Errorf("IsCut(%v, %v) = %v, want %v", tt.from, tt.to, got, tt.want)
			}
			n.SetFaults(nil)
			if n.IsCut(tt.from, tt.to) {
				t.Error("still cut without faults")
			}
		})
	}
}

func TestFaultsDelay(t *testing.T) {
	us, eu := at("us-east"), at("eu-west")
	tests := []struct {
		name  string
		bits  uint64
		fault wan.Fault
		want  time.Duration
	}{
		{"delay", 0, wan.Fault{Delay: time.Second}, oneWay + time.Second},
		{"least jitter", 0, wan.Fault{Delay: time.Second, Jitter: time.Second}, oneWay},
		{"bandwidth", 0, wan.Fault{Rate: 1000}, oneWay + time.Second},
		// Eight tries, the first after 200 ms, each twice as long and at most 3 s.
		{"all packets lost", 0, wan.Fault{Loss: 1}, oneWay + 15*time.Second},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				n := wan.New(wan.AWS(), constant(tt.bits))
				n.SetFaults([]wan.Fault{tt.fault})
				if got := delay(n, us, eu, 1000); got != tt.want {
					t.Errorf("Delay = %v, want %v", got, tt.want)
				}
			})
		})
	}
}

func TestAwait(t *testing.T) {
	tests := []struct {
		name string
		end  func(*wan.Network, context.CancelCauseFunc)
		want error
	}{
		{"heal", func(n *wan.Network, _ context.CancelCauseFunc) { n.SetFaults(nil) }, nil},
		{"end of context", func(_ *wan.Network, end context.CancelCauseFunc) { end(os.ErrClosed) }, os.ErrClosed},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				n := wan.New(wan.AWS(), constant(0))
				n.SetFaults([]wan.Fault{{Cut: true}})
				ctx, end := context.WithCancelCause(t.Context())
				defer end(nil)
				done := make(chan error, 1)
				go func() { done <- n.Await(ctx, at("us-east"), at("eu-west"), wan.Arrival{}) }()
				n.SetFaults([]wan.Fault{{Cut: true}, {Delay: 1}}) // another change does not open it
				synctest.Wait()
				select {
				case err := <-done:
					t.Fatalf("Await of a cut path returned %v", err)
				default:
				}
				tt.end(n, end)
				if err := <-done; !errors.Is(err, tt.want) {
					t.Errorf("Await = %v, want %v", err, tt.want)
				}
			})
		})
	}
}

// The delay of a fault ends with it. That of the path stays.
func TestFaultDelayEndsWithFault(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := wan.New(wan.AWS(), constant(0))
		us, eu := at("us-east"), at("eu-west")
		n.SetFaults([]wan.Fault{{Rate: 1000}})
		sent := time.Now()
		arrivals := []wan.Arrival{n.Send(us, eu, 1<<20), n.Send(us, eu, 1)} // after 17 minutes
		heal := time.AfterFunc(time.Minute, func() { n.SetFaults([]wan.Fault{{From: []string{"elsewhere"}, Delay: time.Hour}}) })
		defer heal.Stop()
		for _, a := range arrivals {
			if err := n.Await(t.Context(), us, eu, a); err != nil {
				t.Fatal(err)
			}
			if took := time.Since(sent); took != time.Minute {
				t.Errorf("arrived after %v, want at the end of the fault, after 1m", took)
			}
		}
		sent = time.Now()
		if err := n.Await(t.Context(), us, eu, n.Send(us, eu, 1)); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(sent); took != oneWay {
			t.Errorf("without a fault a message takes %v, want %v", took, oneWay)
		}
	})
}

func TestOtherFaultOnTheLinkKeepsOnlyItsOwnDelay(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		n := wan.New(wan.AWS(), constant(0))
		us, eu := at("us-east"), at("eu-west")
		lasting := wan.Fault{ID: "lasting", Delay: 3 * time.Second}
		n.SetFaults([]wan.Fault{lasting, {ID: "ending", Delay: time.Hour}})
		sent := time.Now()
		time.AfterFunc(time.Second, func() { n.SetFaults([]wan.Fault{lasting}) })
		if err := n.Await(t.Context(), us, eu, n.Send(us, eu, 1)); err != nil {
			t.Fatal(err)
		}
		if took, want := time.Since(sent), oneWay+lasting.Delay; took != want {
			t.Errorf("the message took %v, want %v", took, want)
		}
	})
}

func TestPacketDelay(t *testing.T) {
	tests := []struct {
		name    string
		bits    uint64
		fault   wan.Fault
		want    time.Duration
		arrives bool
	}{
		{"a fault on another path", 0, wan.Fault{From: []string{"elsewhere"}, Cut: true}, oneWay, true},
		{"cut", 0, wan.Fault{Cut: true}, 0, false},
		{"lost", 0, wan.Fault{Loss: 0.01}, 0, false},
		{"not lost, so not sent again either", 1 << 63, wan.Fault{Loss: 0.4}, oneWay, true},
		{"the longest delay", 0, wan.Fault{Delay: 5*time.Second - oneWay}, 5 * time.Second, true},
		{"a longer queue", 0, wan.Fault{Rate: 1000, Delay: 4 * time.Second}, oneWay + 5*time.Second, false},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			n := wan.New(wan.AWS(), constant(tt.bits))
			n.SetFaults([]wan.Fault{tt.fault})
			d, arrives := n.PacketDelay(at("us-east"), at("eu-west"), 1000)
			if arrives != tt.arrives {
				t.Fatalf("the packet arrives: %t, want %t", arrives, tt.arrives)
			}
			if arrives && d.Round(time.Millisecond) != tt.want.Round(time.Millisecond) {
				t.Errorf("PacketDelay = %v, want %v", d, tt.want)
			}
		})
	}
}

func TestLinks(t *testing.T) {
	n := wan.New(wan.AWS(), constant(0))
	n.Add("127.0.0.1:1", at("us-east"))
	n.Add("127.0.0.1:2", at("eu-west"))
	n.Add("127.0.0.1:3", wan.Node{Region: "us-east", Name: "us-east-2"})
	if node, ok := n.NodeAt("127.0.0.1:2"); !ok || node != at("eu-west") {
		t.Errorf("NodeAt = %v, %v, want the one of eu-west", node, ok)
	}
	n.SetFaults([]wan.Fault{{ID: "out", From: []string{"eu-west"}, Cut: true}})
	want := []wan.Link{
		{From: "eu-west", To: "us-east", Delay: delay(n, at("eu-west"), at("us-east"), 1), CutBy: []string{"out"}},
		{From: "us-east", To: "eu-west", Delay: delay(n, at("us-east"), at("eu-west"), 1)},
	}
	if got := n.Links(); !reflect.DeepEqual(got, want) {
		t.Errorf("Links() = %v, want %v", got, want)
	}

	n.SetFaults([]wan.Fault{
		{ID: "out", To: []string{"us-east-1", "us-east-2"}, Cut: true},
		{ID: "one node", From: []string{"us-east-1"}, Cut: true},
	})
	if got := n.Links(); !reflect.DeepEqual(got, want) {
		t.Errorf("with faults that name nodes, as those of a scenario do, Links() = %v, want %v", got, want)
	}
}
