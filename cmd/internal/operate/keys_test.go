package operate

import (
	"errors"
	"testing"

	"hearsay/node/client"
	"hearsay/node/io/bounded"
)

func TestListingLimit(t *testing.T) {
	// Each page has one key, and counts as exactly pageSize. The name of the last key is the only
	// excess.
	const pageSize = 1 << 20
	metadata := make([]byte, pageSize-pageOverhead-2*bounded.ItemOverhead)
	for lastName, want := range map[string]error{"": nil, "a": bounded.ErrTooLarge} {
		left := maxListing / pageSize
		_, err := collectKeys(func(string) ([]client.Key, string, error) {
			left--
			if left == 0 {
				return []client.Key{{Name: lastName, Metadata: metadata}}, "", nil
			}
			return []client.Key{{Metadata: metadata}}, "more", nil
		})
		if !errors.Is(err, want) {
			t.Errorf("%d bytes above the limit: %v, want %v", len(lastName), err, want)
		}
	}
	_, err := collectKeys(func(string) ([]client.Key, string, error) { return nil, "more", nil })
	if !errors.Is(err, bounded.ErrTooLarge) {
		t.Errorf("endless empty pages: %v, want the limit", err)
	}
}
