package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"hearsay/node/kv"
	"hearsay/node/profile"
	"hearsay/node/server"
)

const (
	// settleWait is far above the time that a write needs between connected regions.
	settleWait = 10 * time.Second
	// A Worker starts once no node is staler than startStaleness. That may take startWait.
	startStaleness = 10 * time.Second
	startWait      = time.Minute
)

// awaitProfiles returns when profiles hide writes. A node hides none until it has heard from all regions.
func (c *cluster) awaitProfiles(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startWait)
	defer cancel()
	return c.awaitViews(ctx, "has not heard from all regions", func(v *kv.View) bool {
		stale, known := v.ReadView.Staleness(v.Now)
		return v.ReadView.CaughtUp() && known && stale <= startStaleness
	})
}

// settle makes all nodes show all earlier writes, and accept the next write to any key.
func (c *cluster) settle(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, settleWait)
	defer cancel()
	writable := time.After(profile.WorkersKV.WriteInterval())
	for _, h := range c.nodes() {
		v := h.View()
		held, now := v.ReadView.Vector, v.Now.Wall
		v.Close()
		if err := c.awaitViews(ctx, "lacks writes of "+h.Identity().Name, func(v *kv.View) bool {
			// The vector answers sooner, but it drops the origins of earlier starts.
			return v.ReadView.Vector.Covers(held) || v.ReadView.Resolved.Wall > now
		}); err != nil {
			return err
		}
	}
	for _, h := range c.nodes() {
		if err := h.Profiles().Age(time.Minute); err != nil {
			return fmt.Errorf("%s: %w", h.Identity().Name, err)
		}
	}
	if slices.ContainsFunc(c.nodes(), func(h *server.Server) bool { return h.Profiles().Uses(profile.WorkersKV) }) {
		<-writable
	}
	return nil
}

// awaitViews returns when each node has had a good view. Its error says the complaint about a node.
func (c *cluster) awaitViews(ctx context.Context, complaint string, good func(*kv.View) bool) error {
	for _, h := range c.nodes() {
		if err := await(ctx, func() error {
			v := h.View()
			defer v.Close()
			if !good(v) {
				return fmt.Errorf("%s %s (see 'hearsay cluster status')", h.Identity().Name, complaint)
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}
