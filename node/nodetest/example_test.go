package nodetest_test

import (
	"context"
	"fmt"
	"log"

	"hearsay/node/nodetest"
)

// A partitioned region keeps serving the old value, and catches up once the network heals. In a
// test, use NewCluster instead of Start and Close.
func Example() {
	ctx := context.Background()
	c, err := nodetest.Start(ctx, nodetest.DefaultConfig(nodetest.Regions(2)))
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	us, eu := c.Client("us-east"), c.Client("eu-west")
	check := func(err error) {
		if err != nil {
			log.Panic(err)
		}
	}

	_, err = us.Put(ctx, "notes", "greeting", []byte("hello"))
	check(err)
	check(c.Settle(ctx))

	c.Isolate("eu-west")
	_, err = us.Put(ctx, "notes", "greeting", []byte("goodbye"))
	check(err)
	e, err := eu.Get(ctx, "notes", "greeting")
	check(err)
	fmt.Printf("partitioned: %s\n", e.Value)

	c.Heal()
	check(c.Settle(ctx))
	e, err = eu.Get(ctx, "notes", "greeting")
	check(err)
	fmt.Printf("healed: %s\n", e.Value)
	// Output:
	// partitioned: hello
	// healed: goodbye
}
