package server

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"hearsay/gossip"
	"hearsay/node"
	"hearsay/node/testsupport/bubble"
)

func TestVisibilityByRegion(t *testing.T) {
	registry := prometheus.NewRegistry()
	v := newVisibility(promauto.With(registry))
	arrive := func(region string, path gossip.Path, written time.Duration) {
		const at = 11 * time.Second
		v.add(node.Arrival{Wall: int64(at), Age: at - written, Via: gossip.Via{Path: path}}, region)
	}
	arrive("eu", gossip.PathFresh, 8*time.Second)
	arrive("eu", gossip.PathPull, 11*time.Second) // the clock is then set back
	arrive("eu", gossip.PathSnapshot, 0)
	arrive("\xff", gossip.PathRelay, 9*time.Second)
	arrive("", gossip.PathRelay, 9*time.Second)
	for i := range maxSourceRegions { // two of these are beyond the limit
		arrive(fmt.Sprint(i), gossip.PathRelay, 9*time.Second)
	}
	v.published(int64(10 * time.Second))
	v.published(int64(20 * time.Second)) // a step without arrivals

	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	got := make(map[string]string)
	for _, m := range families[0].GetMetric() {
		got[m.GetLabel()[0].GetValue()] = fmt.Sprintf("%d writes, %gs", m.GetHistogram().GetSampleCount(), m.GetHistogram().GetSampleSum())
	}
	if len(got) != maxSourceRegions+1 {
		t.Errorf("there are %d histograms, want %d and one for the others", len(got), maxSourceRegions)
	}
	for region, want := range map[string]string{"eu": "2 writes, 2s", "\uFFFD": "1 writes, 1s", "other": "3 writes, 3s"} {
		if got[region] != want {
			t.Errorf("the histogram of %q has %s, want %s", region, got[region], want)
		}
	}
}

func TestSamplerDoesNotWaitForAStuckRead(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		values := make(chan int, 1)
		reads := 0
		s := sampler[int]{read: func() *int {
			reads++
			return new(<-values)
		}}
		values <- 1
		for range 3 { // the first read returns, and the second is stuck
			if got := s.get(time.Second); *got != 1 {
				t.Errorf("get = %d, want 1", *got)
			}
		}
		values <- 2
		synctest.Wait()
		if reads != 2 {
			t.Errorf("%d reads have started, want 2", reads)
		}
		values <- 3
		if got := s.get(time.Second); *got != 3 {
			t.Errorf("get = %d after the stuck read has returned, want the fresh value 3", *got)
		}
	})
}
