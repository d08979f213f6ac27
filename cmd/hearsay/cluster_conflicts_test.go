package main

import (
	"strings"
	"testing"

	"hearsay/node"
)

func TestConflictOfLongValuesShowsTheirDifference(t *testing.T) {
	begins, same := strings.Repeat("a", node.LongExcerpt), strings.Repeat("b", node.ShortExcerpt)
	for want, e := range map[string]node.Excerpt{
		`…"` + same + `end" (2067 bytes)`:      {Bytes: 2067, Prefix: begins, Offset: 2000, Part: node.Binary(same + "end")},
		`…"` + same + same + `"… (2192 bytes)`: {Bytes: 2192, Prefix: begins, Offset: 2000, Part: node.Binary(same + same + same)},
	} {
		if got := excerpt(e); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
