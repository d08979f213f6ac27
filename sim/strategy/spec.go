package strategy

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/gossip"
)

// A Spec is the name of a strategy followed by its parameters, such as "serf fanout=4
// interval=100ms". The empty Spec means Relay.
type Spec string

// Relay is how real nodes spread writes. It is part of package gossip, and has no parameters.
const Relay Spec = "relay"

// IsRelay reports whether s selects Relay.
func (s Spec) IsRelay() bool { return s.Name() == string(Relay) }

// Name returns the name of the strategy.
func (s Spec) Name() string {
	name, _, _ := strings.Cut(strings.TrimSpace(string(s)), " ")
	return cmp.Or(name, string(Relay))
}

// Validate checks the name and the parameters. It learns which parameters exist by creating the
// strategy once. The error continues a sentence that quotes s, such as `--strategy is "surf", `.
func (s Spec) Validate() (err error) {
	if _, known := constructors[s.Name()]; !known {
		return fmt.Errorf("want one of %s", strings.Join(Names(), ", "))
	}
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("but %v", p)
		}
	}()
	trial := NewCluster(s, 0).newRunner(gossip.Host{
		Self:  gossip.Peer{ID: "its start"}, // errors then read: strategy "x" at its start panics
		Rand:  func(string, uint64, uint64) uint64 { return 0 },
		Knows: func(Rumor) bool { return false },
	})
	if !s.IsRelay() {
		trial.Tick(0)
	}
	if err := trial.node.check(); err != nil {
		return fmt.Errorf("but %s %w", s.Name(), err)
	}
	return nil
}

// Params are the parameters of a Spec. Each method returns the value of one parameter, or fallback
// if the Spec omits that parameter.
type Params struct {
	given map[string]string
	read  []string // the names that the strategy has asked for
	err   error    // about the first invalid value
}

func (s Spec) params() Params {
	p := Params{given: map[string]string{}}
	words := strings.Fields(string(s))
	for _, word := range words[min(1, len(words)):] {
		name, value, _ := strings.Cut(word, "=")
		if _, repeated := p.given[name]; repeated {
			p.err = fmt.Errorf("has the parameter %s twice", name)
		}
		p.given[name] = value
	}
	return p
}

// Int returns a parameter that is a whole number and not negative.
func (p *Params) Int(name string, fallback int) int {
	value, err := strconv.Atoi(p.given[name])
	if !p.use(name, err == nil && value >= 0, "a whole number such as 3") {
		return fallback
	}
	return value
}

// Float returns a parameter that is a number and not negative, such as a probability.
func (p *Params) Float(name string, fallback float64) float64 {
	value, err := strconv.ParseFloat(p.given[name], 64)
	if !p.use(name, err == nil && value >= 0, "a number such as 0.5") {
		return fallback
	}
	return value
}

// Duration returns a parameter that is a positive duration.
func (p *Params) Duration(name string, fallback time.Duration) time.Duration {
	value, err := time.ParseDuration(p.given[name])
	if !p.use(name, err == nil && value > 0, "a positive duration such as 200ms") {
		return fallback
	}
	return value
}

// positive is like Int, for a parameter that has no meaning at 0.
func (p *Params) positive(name string, fallback int) int {
	value := p.Int(name, fallback)
	if !p.use(name, value > 0, "at least 1") {
		return fallback
	}
	return value
}

// interval returns the length of a round. The timers of much shorter rounds would by themselves
// exceed actionsPerSecond.
func (p *Params) interval() time.Duration {
	const fallback = 200 * time.Millisecond
	value := p.Duration("interval", fallback)
	if !p.use("interval", value >= time.Millisecond, "at least 1ms") {
		return fallback
	}
	return value
}

// use records that the strategy has a parameter, and reports whether the Spec gives it a valid
// value.
func (p *Params) use(name string, valid bool, want string) bool {
	if !slices.Contains(p.read, name) {
		p.read = append(p.read, name)
	}
	text, given := p.given[name]
	if given && !valid && p.err == nil {
		p.err = fmt.Errorf("has %s=%s, want %s", name, text, want)
	}
	return valid
}

// check returns an error if the Spec has an invalid value, or a parameter that the strategy has not
// asked for.
func (p *Params) check() error {
	for _, name := range slices.Sorted(maps.Keys(p.given)) {
		if !slices.Contains(p.read, name) {
			return fmt.Errorf("has no parameter %q; it has %s", name, cmp.Or(strings.Join(p.read, ", "), "none"))
		}
	}
	return p.err
}
