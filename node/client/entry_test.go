package client_test

import (
	"fmt"
	"slices"
	"testing"

	"hearsay/node/client"
)

func TestMergeConflictsListsEachPairOnce(t *testing.T) {
	pair := func(loser, winner string, doubtful bool) client.Conflict {
		return client.Conflict{
			Key:      "k",
			Loser:    client.Update{Write: client.Write{Version: loser}},
			Winner:   client.Update{Write: client.Write{Version: winner}},
			Doubtful: doubtful,
		}
	}
	merged := client.MergeConflicts([]client.Conflicts{
		{Node: "a", Conflicts: []client.Conflict{pair("2", "3", true), pair("1", "3", true)}},
		{Node: "b", Conflicts: []client.Conflict{pair("1", "2", false), pair("2", "3", false), pair("1", "3", true)}},
	})
	var got []string
	for _, c := range merged {
		got = append(got, fmt.Sprintf("%s<%s %v %v", c.Loser.Version, c.Winner.Version, c.Doubtful, c.DetectedAt))
	}
	want := []string{"1<2 false [b]", "1<3 true [a b]", "2<3 false [a b]"}
	if !slices.Equal(got, want) {
		t.Errorf("MergeConflicts = %q, want %q", got, want)
	}
}
