package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/redis/go-redis/v9"
)

// startRedis starts a primary and its asynchronous replicas. All of them sync their append-only
// file after every write.
func startRedis(g *group, sites []site) (all []replica, err error) {
	addresses := freeAddressesAt(sites)
	for i, address := range addresses {
		host, port, _ := strings.Cut(address, ":")
		args := []string{"--bind", host, "--port", port, "--save", "", "--protected-mode", "no",
			"--appendonly", "yes", "--appendfsync", "always", "--repl-diskless-sync-delay", "0"}
		if i > 0 {
			primaryHost, primaryPort, _ := strings.Cut(addresses[0], ":")
			args = append(args, "--replicaof", primaryHost, primaryPort)
		}
		if _, err := g.startAt(sites[i], fmt.Sprint("redis-", i), "redis-server", args...); err != nil {
			return nil, err
		}
	}
	for i, address := range addresses {
		if err := g.awaitListener(sites[i], address); err != nil {
			return nil, err
		}
		connect := func(to string) *redis.Client {
			c := redis.NewClient(&redis.Options{Addr: to, Dialer: sites[i].dial})
			g.atEnd(func() { c.Close() })
			return c
		}
		c := connect(address)
		// A new replica first copies the primary's data and rewrites its append-only file, and it
		// does not sync its writes until then.
		err := g.await(func() error {
			info, err := c.Info(g.ctx).Result()
			rewriting := strings.Contains(info, "aof_rewrite_in_progress:1") || strings.Contains(info, "aof_rewrite_scheduled:1")
			unlinked := i > 0 && !strings.Contains(info, "master_link_status:up")
			if err == nil && (rewriting || unlinked || !strings.Contains(info, "aof_enabled:1")) {
				return fmt.Errorf("the server at %s is not ready", address)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		all = append(all, redisReplica{local: c, primary: connect(addresses[0])})
	}
	return all, nil
}

type redisReplica struct{ local, primary *redis.Client }

func (r redisReplica) put(ctx context.Context, key string, value []byte) error {
	return r.primary.Set(ctx, key, value, 0).Err()
}

func (r redisReplica) get(ctx context.Context, key string) ([]byte, error) {
	value, err := r.local.Get(ctx, key).Bytes()
	if errors.Is(err, redis.Nil) {
		return nil, nil
	}
	return value, err
}
