package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const natsConfig = `
listen: %q
jetstream { store_dir: ".", domain: %s, sync_interval: always }
leafnodes { %s }
`

// startNATS starts a hub with a JetStream bucket, and leaf nodes that each have a mirror of it.
// This is the topology that NATS offers for local reads at the edge. All servers sync every write.
func startNATS(g *group, sites []site) (all []replica, err error) {
	const hub = "nats0"
	hubAddress := sites[0].freeAddress()
	for i, at := range sites {
		name := fmt.Sprint("nats", i)
		address := freeAddress()
		bucket := jetstream.KeyValueConfig{Bucket: namespace}
		leafnodes := fmt.Sprintf("listen: %q", hubAddress)
		if name != hub {
			bucket.Mirror = &jetstream.StreamSource{Name: namespace, Domain: hub}
			leafnodes = fmt.Sprintf(`remotes: [{url: "nats://%s"}]`, hubAddress)
		}
		file := filepath.Join(g.dir, name+".conf")
		if err := os.WriteFile(file, fmt.Appendf(nil, natsConfig, address, name, leafnodes), 0o644); err != nil {
			return nil, err
		}
		if _, err := g.startAt(at, name, "nats-server", "--config", file); err != nil {
			return nil, err
		}
		if err := g.awaitListener(at, address); err != nil {
			return nil, err
		}

		conn, err := nats.Connect(address, nats.SetCustomDialer(at))
		if err != nil {
			return nil, err
		}
		g.atEnd(conn.Close)
		js, err := jetstream.New(conn)
		if err != nil {
			return nil, err
		}
		kv, err := js.CreateKeyValue(g.ctx, bucket)
		if err != nil {
			return nil, fmt.Errorf("create the bucket at %s: %w", name, err)
		}
		all = append(all, natsReplica{kv})
	}
	return all, nil
}

type natsReplica struct{ jetstream.KeyValue }

func (r natsReplica) put(ctx context.Context, key string, value []byte) error {
	_, err := r.Put(ctx, key, value)
	return err
}

func (r natsReplica) get(ctx context.Context, key string) ([]byte, error) {
	entry, err := r.Get(ctx, key)
	switch {
	case errors.Is(err, jetstream.ErrKeyNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return entry.Value(), nil
}
