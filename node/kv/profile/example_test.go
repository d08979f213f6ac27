package profile_test

import (
	"context"
	"errors"
	"fmt"
	"log"

	"hearsay/node/client"
	"hearsay/node/kv/profile"
	"hearsay/node/nodetest"
)

// Under WorkersKV, a node caches that a key is missing, so it hides a write that it has already
// received.
func ExampleProfile() {
	ctx := context.Background()
	c, err := nodetest.Start(ctx, nodetest.DefaultConfig(nodetest.Regions(2), nodetest.Profile(profile.WorkersKV)))
	if err != nil {
		log.Panic(err)
	}
	defer c.Close()
	us, eu := c.Client("us-east"), c.Client("eu-west")
	us.Level = client.All

	_, err = eu.Get(ctx, "notes", "greeting")
	fmt.Println("missing before the write:", errors.Is(err, client.ErrNotFound))

	_, err = us.Put(ctx, "notes", "greeting", []byte("hello"))
	if err != nil {
		log.Panic(err)
	}
	_, err = eu.Get(ctx, "notes", "greeting")
	fmt.Println("missing after the write:", errors.Is(err, client.ErrNotFound))
	// Output:
	// missing before the write: true
	// missing after the write: true
}
