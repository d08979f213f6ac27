package migrate

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
)

// maxPairs limits the pairs of a file, whose digests are held in memory.
const maxPairs = 100_000_000

// A digest stands for a key in 16 bytes. Among maxPairs keys, two share one with a probability of
// about 10⁻²³.
type digest [2]uint64

var digestSeeds = [...]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}

func digestOf(key string) digest {
	return digest{maphash.String(digestSeeds[0], key), maphash.String(digestSeeds[1], key)}
}

// lastPairs reads a file that may repeat keys, and yields only the last pair of each key.
//
// Sending all pairs in their order would not make the last one win. An import leaves out a last
// pair that has expired, so an earlier one would stay. Cloudflare also limits the writes to one
// key, and a Position could not tell the pairs of a key apart.
type lastPairs struct {
	name  string // of the file
	all   func(yield func(pair) error) error
	limit int // of the number of pairs
	// replaced has, for each key that is repeated, the number of its pairs before the last. It is
	// nil until the file has been checked.
	replaced map[digest]int
}

// check implements Source.check.
func (l *lastPairs) check(ctx context.Context) (keys int, err error) {
	var digests []digest
	err = l.all(func(p pair) error {
		if len(digests) == l.limit {
			return fmt.Errorf("%s has more than %d pairs; split it into several files", l.name, l.limit)
		}
		digests = append(digests, digestOf(p.Key))
		return ctx.Err()
	})
	if err != nil {
		return 0, err
	}
	slices.SortFunc(digests, func(a, b digest) int { return cmp.Or(cmp.Compare(a[0], b[0]), cmp.Compare(a[1], b[1])) })
	l.replaced = make(map[digest]int)
	for i, d := range digests {
		if i > 0 && d == digests[i-1] {
			l.replaced[d]++
		} else {
			keys++
		}
	}
	return keys, nil
}

// read implements Source.read.
func (l *lastPairs) read(ctx context.Context, after string, yield func(pair) error) error {
	if l.replaced == nil {
		if _, err := l.check(ctx); err != nil {
			return err
		}
	}
	toSkip := maps.Clone(l.replaced)
	started := after == ""
	err := l.all(func(p pair) error {
		switch d := digestOf(p.Key); {
		case toSkip[d] > 0:
			toSkip[d]--
		case !started:
			started = p.Key == after
		case p.Value != nil || p.missing != nil:
			return yield(p)
		}
		return nil
	})
	if err == nil && !started {
		return fmt.Errorf("%w: %s has no key %q", ErrNoResume, l.name, after)
	}
	return err
}
