package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"strings"

	etcd "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// startEtcd starts a cluster of voting members, which sync every write by default. It makes the
// first one the leader.
func startEtcd(g *group, sites []site) (all []replica, err error) {
	clients := freeAddressesAt(sites)
	peers := freeAddressesAt(sites)
	var members []string
	for i, peer := range peers {
		members = append(members, fmt.Sprintf("etcd-%d=http://%s", i, peer))
	}
	for i, at := range sites {
		name := fmt.Sprint("etcd-", i)
		client := "http://" + clients[i]
		peer := "http://" + peers[i]
		_, err := g.startAt(at, name, "etcd", "--name", name, "--initial-cluster", strings.Join(members, ","),
			"--listen-client-urls", client, "--advertise-client-urls", client,
			"--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer)
		if err != nil {
			return nil, err
		}
	}

	var first uint64 // the ID of the first member
	for i, address := range clients {
		if err := g.awaitListener(sites[i], address); err != nil {
			return nil, err
		}
		dial := grpc.WithContextDialer(func(ctx context.Context, to string) (net.Conn, error) { return sites[i].dial(ctx, "tcp", to) })
		c, err := etcd.New(etcd.Config{Endpoints: []string{address}, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{dial}})
		if err != nil {
			return nil, err
		}
		g.atEnd(func() { c.Close() })
		all = append(all, etcdReplica{c})

		ctx, cancel := context.WithTimeout(g.ctx, patience)
		err = g.await(func() error {
			status, err := c.Status(ctx, address)
			if err != nil {
				return err
			}
			first = cmp.Or(first, status.Header.MemberId)
			switch status.Leader {
			case 0:
				return errors.New("the cluster has no leader")
			case status.Header.MemberId:
				_, err = c.MoveLeader(ctx, first)
			}
			return err
		})
		cancel()
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// etcdCluster has the type clusterStart.
func etcdCluster(g *group, sites []site, keys int) (*cluster, error) {
	replicas, err := startEtcd(g, sites)
	if err != nil {
		return nil, err
	}
	leader := replicas[0].(etcdReplica)
	for first := 1; first <= keys && err == nil; first += keysPerFill {
		puts := make([]etcd.Op, min(keysPerFill, keys-first+1))
		for i := range puts {
			value := make([]byte, valueBytes)
			rand.Read(value)
			puts[i] = etcd.OpPut(numberedKey(first+i), string(value))
		}
		_, err = leader.Txn(g.ctx).Then(puts...).Commit()
	}

	// gRPC carries all requests on one connection. HTTP takes one for each, as it does for hearsay.
	overGRPC := func(key string, value []byte) (bool, error) { return false, leader.put(g.ctx, key, value) }
	client, url := sites[0].httpClient(), "http://"+leader.Endpoints()[0]+"/v3/kv/put"
	overHTTP := func(key string, value []byte) (bool, error) {
		encode := base64.StdEncoding.EncodeToString
		body := fmt.Appendf(nil, `{"key":"%s","value":"%s"}`, encode([]byte(key)), encode(value))
		_, _, err := send(client, "POST", url, body)
		return false, err
	}
	return &cluster{group: g, clients: []writer{{protocol: "over HTTP", put: overHTTP}, {protocol: "over gRPC", put: overGRPC}}}, err
}

type etcdReplica struct{ *etcd.Client }

func (r etcdReplica) put(ctx context.Context, key string, value []byte) error {
	_, err := r.Put(ctx, key, string(value))
	return err
}

func (r etcdReplica) get(ctx context.Context, key string) ([]byte, error) {
	resp, err := r.Get(ctx, key, etcd.WithSerializable()) // does not ask the leader
	if err != nil || len(resp.Kvs) == 0 {
		return nil, err
	}
	return resp.Kvs[0].Value, nil
}
