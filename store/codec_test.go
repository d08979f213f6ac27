package store

import (
	"fmt"
	"testing"
)

// The first maxLinear origins of a table are searched linearly, and the others are kept in a map.
// Each origin must get one index on either side of that limit, also after the table has been
// reused.
func TestOriginIndex(t *testing.T) {
	const origins = 2 * maxLinear
	var c Codec
	for table := range 2 {
		for range 2 { // the first pass adds the origins, and the second one finds them
			for want := range origins {
				// The second table has the same origins at other indexes. All origins have the same
				// nonce.
				o := Origin{Node: NodeID(fmt.Sprint("n", (want+table)%origins))}
				if got := c.originIndex(&o); got != want {
					t.Fatalf("table %d: the index of %v is %d, want %d", table, o, got, want)
				}
			}
		}
		c.ForgetOrigins()
	}
}
