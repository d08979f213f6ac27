package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// The regions and their round trips are those of 'hearsay dev', in whole milliseconds.
var (
	regionNames = []string{"us-east", "eu-west", "ap-northeast"}
	roundTrips  = [][]time.Duration{
		{0, 70 * time.Millisecond, 149 * time.Millisecond},
		{70 * time.Millisecond, 0, 201 * time.Millisecond},
		{149 * time.Millisecond, 201 * time.Millisecond, 0},
	}
)

const (
	regionWrites = 20 // in each region
	regionWarmUp = 2  // writes before the timed ones
	pollPause    = time.Millisecond
)

// regions measures each store with one server in each of three regions. A client in each region in
// turn makes writes, while clients in all regions poll their own servers.
func (b *bench) regions(ctx context.Context) error {
	var metrics []metric
	for _, region := range regionNames {
		title := "Write in " + region + ", p50 in ms: "
		metrics = append(metrics, metric{title: title + "acknowledged"}, metric{title: title + "readable everywhere"})
	}
	return b.compare(ctx, metrics, b.stores(ctx, func(g *group, start store) (medians []float64, err error) {
		sites, err := g.connectRegions(regionNames, roundTrips)
		if err != nil {
			return nil, err
		}
		replicas, err := start(g, sites)
		if err != nil {
			return nil, err
		}
		for w, writer := range replicas {
			var acknowledged, readable []float64
			for i := range regionWarmUp + regionWrites {
				ack, everywhere, err := timeWrite(ctx, writer, replicas, fmt.Sprint("key-", w, "-", i))
				if err != nil {
					return nil, fmt.Errorf("write %d in %s: %w", i+1, regionNames[w], err)
				}
				acknowledged = append(acknowledged, milliseconds(ack))
				readable = append(readable, milliseconds(everywhere))
			}
			medians = append(medians, median(acknowledged[regionWarmUp:]), median(readable[regionWarmUp:]))
		}
		return medians, nil
	}))
}

// timeWrite returns how long it takes until writer has acknowledged a write, and until all replicas
// have returned it.
func timeWrite(ctx context.Context, writer replica, replicas []replica, key string) (ack, everywhere time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	value := make([]byte, valueBytes)
	rand.Read(value)
	arrivals := make([]time.Duration, len(replicas))
	errs := make([]error, len(replicas))
	var pollers sync.WaitGroup
	start := time.Now()
	for i, r := range replicas {
		pollers.Go(func() {
			errs[i] = poll(ctx, r, key, value)
			arrivals[i] = time.Since(start)
		})
	}
	if err = writer.put(ctx, key, value); err != nil {
		cancel()
	}
	ack = time.Since(start)
	pollers.Wait()
	return ack, slices.Max(arrivals), errors.Join(append(errs, err)...)
}

// poll reads key until it has the given value.
func poll(ctx context.Context, r replica, key string, value []byte) error {
	for ctx.Err() == nil {
		if got, err := r.get(ctx, key); err != nil || bytes.Equal(got, value) {
			return err
		}
		time.Sleep(pollPause)
	}
	return ctx.Err()
}
