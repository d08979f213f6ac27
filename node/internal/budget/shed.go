package budget

import "time"

const (
	// patience is how long a claim waits for the requests of a larger account to
	// finish before it sheds them. A modest account does not wait, and neither does
	// one whose queue is filling up.
	patience = 250 * time.Millisecond
	// stalled is how long a client must have been silent before another request
	// with the same token may take its place.
	stalled = time.Second
	// abandoned is how long a client must have been silent before any request may
	// take its place. workerd reuses an idle connection for five seconds.
	abandoned = 6 * time.Second
)

// Revoke closes the connections of a token, and forgets its account.
func (b *Budget) Revoke(token string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	a := b.account(token)
	for c := range a.conns {
		b.shed(c, token, Revoked)
	}
	for _, cl := range b.waiters {
		if cl.account == a {
			b.shed(cl.conn, token, Revoked)
		}
	}
	delete(b.accounts, token)
	b.report.forget(token)
	b.grantWaiters()
}

// makeRoom sheds connections until cl fits or none may be shed. It books cl at
// once, so that nobody else takes the room. b.mu must be held.
func (b *Budget) makeRoom(cl *claim, waited time.Duration) {
	for !cl.booked && !cl.conn.gone {
		if b.fits(cl) {
			b.book(cl)
			return
		}
		victim := b.victim(cl, waited)
		if victim == nil {
			return
		}
		b.shed(victim, victim.account.token, Evicted)
	}
}

// victim returns the connection to shed for cl, or nil.
func (b *Budget) victim(cl *claim, waited time.Duration) *Conn {
	largest := cl.account
	for _, a := range b.accounts {
		if a.used > largest.used {
			largest = a
		}
	}
	wanted := cl.account.used + b.cost(cl)
	if largest.used > wanted {
		if b.modest(wanted) || waited >= patience || cl.account.waiters > maxWaiters/4 {
			return largest.quietest(0, cl.conn)
		}
		return largest.quietest(stalled, cl.conn)
	}
	if c := cl.account.quietest(stalled, cl.conn); c != nil {
		return c
	}
	if b.modest(largest.used) {
		return nil
	}
	return largest.quietest(abandoned, cl.conn)
}

// quietest returns the connection other than except whose client has been silent
// for longest, or nil if none has been silent for atLeast.
func (a *account) quietest(atLeast time.Duration, except *Conn) (found *Conn) {
	now := time.Now()
	for c := range a.conns {
		if silence := c.silence(now); silence >= atLeast && c != except {
			found, atLeast = c, silence
		}
	}
	return found
}

// shed aborts c. Its memory counts as closing until its owner releases it. b.mu
// must be held.
func (b *Budget) shed(c *Conn, token string, why Reason) {
	if c.gone {
		return
	}
	c.gone = true
	if c.account != nil {
		c.closing = c.held()
		b.closing += c.closing
		b.detach(c)
	}
	b.report.add(token, why, c)
	c.cancel(ErrExhausted)
	if c.socket != nil {
		go reset(c.socket) // closing a socket waits for the goroutine that reads it
	}
}
