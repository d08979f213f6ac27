package gossip

import (
	"fmt"
	"testing"
	"time"

	"hearsay/store"
)

func TestImportsAreBoundedAndExpire(t *testing.T) {
	im := &imports{cfg: &Config{MaxOrigins: 2, StatusInterval: time.Second}, byOthers: map[store.Origin]importer{}}
	var writes store.VersionVector
	for i := range 3 {
		writes.Set(store.Origin{Node: store.NodeID(fmt.Sprint(i))}, 5)
	}
	im.Receive(0, &peer{Peer: Peer{ID: "p"}}, &Importing{Writes: writes})
	first, third := writes[0].Origin, writes[2].Origin
	if got := im.Importer(first, 5); got != "p" {
		t.Errorf("the importer of an announced row is %q, want p", got)
	}
	if got := im.Importer(first, 6); got != "" {
		t.Errorf("the importer of a later row is %q, want none", got)
	}
	if got := im.Importer(third, 5); got != "" {
		t.Errorf("the importer of an origin beyond MaxOrigins is %q, want none", got)
	}
	im.Announce(importRounds*time.Second, nil)
	if got := im.Importer(first, 5); got != "" {
		t.Errorf("the importer is %q after its announcement has expired", got)
	}
}
