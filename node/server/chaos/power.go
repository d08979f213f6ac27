package chaos

import (
	"context"
	"sync"
)

// Power is a switch that keeps a node down during a crash. Turning it off cancels the context that
// Await returned, so the node notices even if the switch is turned on again at once. It is safe for
// concurrent use.
type Power struct {
	mu   sync.Mutex
	life context.Context // canceled when the node is turned off
	kill context.CancelFunc
	on   chan struct{} // closed when the node may start again
}

// NewPower returns a switch that is on.
func NewPower() *Power {
	p := &Power{on: make(chan struct{})}
	p.life, p.kill = context.WithCancel(context.Background())
	return p
}

// Set turns the node on or off.
func (p *Power) Set(on bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch isOn := p.life.Err() == nil; {
	case on == isOn:
	case on:
		p.life, p.kill = context.WithCancel(context.Background())
		close(p.on)
	default:
		p.on = make(chan struct{})
		p.kill()
	}
}

// Await waits until the switch is on, and returns a context that is canceled the next time it is
// turned off. It returns an error only if ctx is canceled.
func (p *Power) Await(ctx context.Context) (life context.Context, err error) {
	for ctx.Err() == nil {
		p.mu.Lock()
		life := p.life
		on := p.on
		p.mu.Unlock()
		if life.Err() == nil {
			return life, nil
		}
		select {
		case <-on:
		case <-ctx.Done():
		}
	}
	return nil, ctx.Err()
}
