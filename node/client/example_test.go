package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"

	"hearsay/node/client"
	"hearsay/node/nodetest"
)

// startCluster starts the regions us-east and eu-west in this process.
func startCluster(ctx context.Context) *nodetest.Cluster {
	cluster, err := nodetest.Start(ctx, nodetest.DefaultConfig())
	if err != nil {
		log.Fatal(err)
	}
	return cluster
}

func Example() {
	ctx := context.Background()
	cluster := startCluster(ctx)
	defer cluster.Close()

	c := client.New(cluster.URL()) // or a node's client port, such as http://127.0.0.1:8701
	if _, err := c.Put(ctx, "notes", "greeting", []byte("hello"), client.TTL(time.Hour)); err != nil {
		log.Panic(err)
	}
	e, err := c.Get(ctx, "notes", "greeting")
	if err != nil {
		log.Panic(err)
	}
	fmt.Printf("%s from %s\n", e.Value, e.Node)

	_, err = c.Get(ctx, "notes", "farewell")
	fmt.Println(errors.Is(err, client.ErrNotFound))
	// Output:
	// hello from us-east-1
	// true
}

// A session reads its own writes in any region. A node that lacks them fails instead of returning
// an old value.
func ExampleSession() {
	ctx := context.Background()
	cluster := startCluster(ctx)
	defer cluster.Close()

	session := new(client.Session)
	us, eu := cluster.Client("us-east"), cluster.Client("eu-west")
	us.Session, eu.Session = session, session

	cluster.Isolate("eu-west")
	if _, err := us.Put(ctx, "notes", "greeting", []byte("hello")); err != nil {
		log.Panic(err)
	}
	eu.ReadWait = 10 * time.Millisecond
	_, err := eu.Get(ctx, "notes", "greeting")
	fmt.Println("unavailable:", errors.Is(err, client.ErrUnavailable))

	cluster.Heal()
	eu.ReadWait = 30 * time.Second
	e, err := eu.Get(ctx, "notes", "greeting")
	if err != nil {
		log.Panic(err)
	}
	fmt.Printf("%s from %s\n", e.Value, e.Node)
	// Output:
	// unavailable: true
	// hello from eu-west-1
}

func ExampleAdmin() {
	ctx := context.Background()
	cluster := startCluster(ctx)
	defer cluster.Close()

	status, err := cluster.Admin("eu-west").Status(ctx) // or client.NewAdmin("http://127.0.0.1:8703")
	if err != nil {
		log.Panic(err)
	}
	fmt.Println(status.Name, "is", status.State, "among", len(status.Freshness.Members), "members")
	// Output: eu-west-1 is active among 2 members
}
