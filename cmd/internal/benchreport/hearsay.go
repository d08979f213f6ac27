package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
)

const (
	valueBytes = 256
	namespace  = "bench"
	namespaces = "/client/v4/accounts/bench/storage/kv/namespaces"
)

// A node is a running hearsay node. It implements replica with the protocol of Workers' KV binding.
type node struct {
	*process
	api         string // the URL of the client port
	peer, admin string // the addresses of the peer port and the admin port
	namespaceID string
	client      *http.Client // at the node's site
}

// startNode starts node number i of b's cluster, with its peer port at the address peer.
func startNode(g *group, b build, at site, i int, peer string, seeds []string) (*node, error) {
	name := fmt.Sprint("hearsay-", i)
	api := freeAddress()
	admin := freeAddress()
	p, err := g.startAt(at, name, b.program("hearsay"), "node", "--cluster", "bench", "--region", at.region, "--name", name,
		"--data", ".", "--insecure",
		"--api", api, "--peer", peer, "--admin", admin, "--monitor", freeAddress(), "--join", strings.Join(seeds, ","), "--ballast", "0")
	if err != nil {
		return nil, err
	}
	return &node{process: p, api: "http://" + api, peer: peer, admin: admin, client: at.httpClient()}, nil
}

// startHearsay starts a cluster with a node at each site, and creates the namespace.
func startHearsay(g *group, b build, sites ...site) ([]*node, error) {
	peers := freeAddressesAt(sites)
	nodes := make([]*node, len(sites))
	for i, at := range sites {
		started, err := startNode(g, b, at, i, peers[i], peers)
		if err != nil {
			return nil, err
		}
		nodes[i] = started
	}

	cluster := func(i int, command string) error {
		return g.runAt(sites[i], b.program("hearsay"), "cluster", command, "--admin", nodes[i].admin, "--wait", patience.String())
	}
	if err := cluster(0, "init"); err != nil {
		return nil, err
	}
	for i := range nodes {
		if err := cluster(i, "ready"); err != nil {
			return nil, err
		}
	}

	body, _, err := send(nodes[0].client, "POST", nodes[0].api+namespaces, []byte(`{"title": "`+namespace+`"}`),
		"Hearsay-Write", "all", "Content-Type", "application/json")
	if err != nil {
		return nil, err
	}
	var created struct{ Result struct{ ID string } }
	if err := json.Unmarshal(body, &created); err != nil {
		return nil, fmt.Errorf("create a namespace: %w", err)
	}
	for _, n := range nodes {
		n.namespaceID = created.Result.ID
	}
	return nodes, nil
}

// cluster has the type clusterStart.
func (b build) cluster(g *group, sites []site, keys int) (*cluster, error) {
	nodes, err := startHearsay(g, b, sites...)
	if err != nil {
		return nil, err
	}
	n := nodes[0]
	put := func(key string, value []byte) (bool, error) {
		_, header, err := send(n.client, "PUT", n.api+"/"+key, value, "X-KV-Namespace", namespace)
		return header.Get("Hearsay-Consistency") != "region", err
	}
	return &cluster{group: g, clients: []writer{{put: put}}}, n.putInBulk(g, 1, keys, keysPerFill, numberedKey)
}

var client = &http.Client{Timeout: patience}

// A statusError is a response whose status is not 200.
type statusError struct {
	code int
	body []byte
}

func (e *statusError) Error() string { return fmt.Sprintf("status %d: %s", e.code, e.body) }

// request sends a request with the given header names and values, and returns the response.
func request(method, url string, body []byte, header ...string) ([]byte, http.Header, error) {
	return send(client, method, url, body, header...)
}

// send is like request, with the given client.
func send(client *http.Client, method, url string, body []byte, header ...string) ([]byte, http.Header, error) {
	req, err := http.NewRequest(method, url, bytes.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	for i := 0; i < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	body, err = io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = &statusError{code: resp.StatusCode, body: body}
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%s %s: %w", method, url, err)
	}
	return body, resp.Header, nil
}
