package diagnosis

import (
	"slices"
	"strings"
	"testing"

	"hearsay/node/client"
)

func TestSaturatedLinksAreSummedByRegion(t *testing.T) {
	status := MergeStatus([]client.Status{
		{ID: "a", Region: "eu", Links: []client.Link{
			{Region: "ap", DeliveryRate: 1e6, Backlog: client.Backlog{Writes: 9}},
			{Region: "us", DeliveryRate: 100_000, Backlog: client.Backlog{Writes: 700}, Saturated: 75.5},
		}},
		{ID: "b", Region: "eu", Links: []client.Link{
			{Region: "us", DeliveryRate: 125_000, WriteRate: 475_000, Backlog: client.Backlog{Writes: 50, Chunks: 2}, Saturated: 9},
		}},
		{ID: "c", Region: "eu", Links: []client.Link{{Region: "us", DeliveryRate: 25_000, WriteRate: 25_000}}},
		{ID: "d", Region: "us", Links: []client.Link{
			{Region: "eu", DeliveryRate: 32_000, Backlog: client.Backlog{Snapshots: 1}, Saturated: 8},
		}},
	})
	want := []string{
		"The link from eu to us has been saturated for 1m15s: it carries 2.0 Mbit/s, with 750 writes and 32 KiB or more of large values " +
			"waiting. Clients write faster than that, at 4.0 Mbit/s: write less, or add bandwidth.",
		"The link from us to eu has been saturated for 8s: it carries 256 kbit/s, with the rest of a snapshot waiting. It is catching up.",
	}
	got := slices.DeleteFunc(status.Problems, func(line string) bool { return !strings.Contains(line, "saturated") })
	if !slices.Equal(got, want) {
		t.Errorf("got\n%q, want\n%q", got, want)
	}
}

func TestOutlookOfSaturatedLink(t *testing.T) {
	for written, want := range map[float64]string{
		85_000:  "It is catching up, because clients write at only 680 kbit/s.",
		95_000:  "not catching up",
		105_000: "not catching up",
		115_000: "Clients write faster than that, at 920 kbit/s",
	} {
		link := regionLink{Link: client.Link{DeliveryRate: 100_000, WriteRate: written, Backlog: client.Backlog{Writes: 1}}}
		if got := link.describe(); !strings.Contains(got, want) {
			t.Errorf("at %v bytes per second: got %q, want it to say %q", written, got, want)
		}
	}
}
