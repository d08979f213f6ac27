package engine

import (
	"slices"
	"time"

	"hearsay/clock"
)

// A mailbox has the messages that are on their way to a machine and can wait; see gossip.CanWait.
// Their arrival starts no step, so they need no event. Most messages of a run are of this kind.
type mailbox struct {
	letters []letter // in the order of arrival
	// undisturbedSince is when the machine's clocks were last changed or its last pause ended.
	undisturbedSince time.Duration
}

// A letter is a message in a mailbox.
type letter struct {
	at     time.Duration // of its arrival
	sender int
	disks  diskPair // those of the sender and the receiver when it was sent
	packet packet
}

// A letterSource is the part that knows the senders of letters.
type letterSource interface {
	// inputOf returns the input for a message that has arrived at the machine with that index. It
	// reports false if a disk at either end has been replaced in the meantime.
	inputOf(receiver int, l *letter) (in input, ok bool)
}

func (b *mailbox) add(l letter) {
	i := len(b.letters)
	for i > 0 && b.letters[i-1].at > l.at {
		i--
	}
	b.letters = slices.Insert(b.letters, i, l)
}

// take calls receive for the letters that have arrived by now, and removes them.
func (b *mailbox) take(now time.Duration, receive func(*letter)) {
	n := 0
	for ; n < len(b.letters) && b.letters[n].at <= now; n++ {
		receive(&b.letters[n])
	}
	b.letters = slices.Delete(b.letters, 0, n)
}

func (b *mailbox) disturb(now time.Duration) { b.undisturbedSince = now }

// stamp returns what a server would have read from its clocks when it received a letter that
// arrived at the given time. A paused server receives nothing until it resumes. The past of clocks
// that have changed since is unknown, so the letter then counts as received at that change.
func (b *mailbox) stamp(c *clocks, arrived time.Duration) clock.Reading {
	return c.read(max(arrived, b.undisturbedSince))
}
