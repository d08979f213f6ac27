package server

import (
	"slices"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"hearsay/gossip"
	"hearsay/node/client"
)

func TestLinkSaturation(t *testing.T) {
	// Each character is one second: '.' is idle, '-' delivers without a backlog, '#' delivers with
	// one, and 'x' has a backlog and delivers nothing. 'S' marks the seconds in which the link
	// counts as saturated.
	for _, tt := range []struct{ name, link, want string }{
		{
			name: "a link that keeps up",
			link: ".------------",
			want: ".............",
		}, {
			name: "short bursts",
			link: ".#######-#######.",
			want: ".................",
		}, {
			name: "a lasting backlog",
			link: "......###########-.",
			want: "..............SSS..",
		}, {
			name: "large entries on a thin link",
			link: ".#xxx#xxx#xxx#",
			want: ".........SSSSS",
		}, {
			name: "a dead link that recovers",
			link: "---#xxxxxxxxxxxx##########",
			want: "........................SS",
		}, {
			name: "a saturated link that dies",
			link: ".#########xxxxxxx",
			want: ".........SSSSS...",
		},
	} {
		for _, backlog := range []gossip.Backlog{{Writes: 1}, {Chunks: 1}, {Snapshot: true}} {
			var meter linkMeter
			link := gossip.Link{Peer: "a"}
			names := newNodeNames()
			got := ""
			for i, state := range tt.link {
				link.Backlog = gossip.Backlog{}
				if state == '#' || state == 'x' {
					link.Backlog = backlog
				}
				if state == '#' || state == '-' {
					link.Delivered += 1000
				}
				if meter.observe(time.Duration(i)*time.Second, []gossip.Link{link}, 0, names)[0].Saturated > 0 {
					got += "S"
				} else {
					got += "."
				}
			}
			if got != tt.want {
				t.Errorf("%s with %+v:\nlink %s\n got %s\nwant %s", tt.name, backlog, tt.link, got, tt.want)
			}
		}
	}
}

func TestLinksAreCombinedByRegion(t *testing.T) {
	names := newNodeNames()
	for _, p := range []gossip.Peer{{ID: "a", Region: "us"}, {ID: "b", Region: "us"}, {ID: "c", Region: "ap"}} {
		names.add(p)
	}
	var meter linkMeter
	var got []client.Link
	// For a minute, the node writes 3000 bytes per second. In each second, a receives 100 bytes and
	// b 2000.
	for i := range uint64(61) {
		got = meter.observe(time.Duration(i)*time.Second, []gossip.Link{
			{Peer: "a", Window: 9000, Delivered: (i%7 + 1) * 100, Backlog: gossip.Backlog{Writes: 1}}, // reconnects every 7 s
			{Peer: "b", Window: 5000, QueueDelay: time.Second / 5, Delivered: i * 2000, Backlog: gossip.Backlog{Writes: 2, Chunks: 4}},
			{Peer: "c", Window: 7000, Delivered: min(i, 50) * 500}, // idle for longer than linkPeriod at the end
		}, i*3000, names)
	}
	want := []client.Link{
		{Region: "ap", Window: 7000, WriteRate: 3000},
		{
			Region: "us", Window: 5000, QueueDelay: 0.2, DeliveryRate: 2100, WriteRate: 3000,
			Backlog: client.Backlog{Writes: 3, Chunks: 4}, Saturated: 60,
		},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%+v, want\n%+v", got, want)
	}
	if got := meter.observe(time.Hour, nil, 0, names); len(got)+len(meter.regions)+len(meter.delivered) > 0 {
		t.Errorf("without peers, the meter reports %+v and keeps %+v", got, meter)
	}
}

func TestSaturationIsLoggedOnce(t *testing.T) {
	idle := []client.Link{{Region: "us"}}
	waiting := []client.Link{{Region: "us", Backlog: client.Backlog{Writes: 1}}}
	saturated := []client.Link{{Region: "us", Backlog: client.Backlog{Writes: 1}, Saturated: 9}}
	for name, end := range map[string][]client.Link{"drained": idle, "silent": waiting, "disconnected": nil} {
		core, logs := observer.New(zap.InfoLevel)
		var before []client.Link
		for _, after := range [][]client.Link{idle, waiting, saturated, saturated, end, end} {
			logSaturation(zap.New(core), before, after)
			before = after
		}
		got := logs.All()
		if len(got) != 2 {
			t.Fatalf("%s: the log has %v, want one line for the beginning and one for the end", name, got)
		}
		began, ended := got[0], got[1]
		if began.Level != zap.WarnLevel {
			t.Errorf("%s: the beginning is logged at %v, want a warning", name, began.Level)
		}
		if drained, want := ended.ContextMap()["drained"], name == "drained"; drained != want {
			t.Errorf("%s: the end is logged with drained = %v, want %v", name, drained, want)
		}
	}
}
