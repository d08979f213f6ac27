package nodetest_test

import (
	"strings"
	"testing"
	"time"

	"hearsay/node/client"
	"hearsay/node/fault"
	"hearsay/node/nodetest"
)

// None of these calls may succeed, because each would do something other than what it says.
func TestMisuseFails(t *testing.T) {
	c := nodetest.NewCluster(t, nodetest.Regions(2))
	ctx := t.Context()
	us := c.Client("us-east")
	if c.Inject(fault.Fault{Spec: fault.NetIsolate{}, On: []string{"eu-wset"}, For: time.Hour}) == nil {
		t.Error("a fault in an unknown region was injected")
	}
	if _, err := client.New(us.URL+"/client/v4").Put(ctx, "notes", "key", nil); err == nil {
		t.Error("the path of a URL became part of a key")
	}
	if _, err := us.Put(ctx, " notes ", "key", nil); err == nil {
		t.Error("the spaces around a namespace were dropped")
	}
	if _, err := us.Account().DeleteBulk(ctx, "id", []string{"\xff"}); err == nil || !strings.Contains(err.Error(), "UTF-8") {
		t.Errorf("deleting a key that is not UTF-8 gives %v, want an error that says so", err)
	}
}
