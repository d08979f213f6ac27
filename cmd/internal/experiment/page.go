package experiment

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"hearsay/cmd/internal/live"
	"hearsay/node/client"
	"hearsay/sim/report"
	"hearsay/sim/scenario"
)

const (
	pageInterval = time.Second
	pageTimeout  = 2 * time.Second
)

// These limits keep an experiment below client.MaxExperimentBytes, even if JSON takes six bytes for
// each character.
const (
	maxPageFaults   = 300
	maxPageLine     = 300 // characters
	maxPageQuestion = 2000
	maxPageResult   = 64_000
)

// ShowOnPage makes r also show its progress and its verdict in the web UI of r.Target.Gateway. The
// caller passes the result of the runs to finish.
//
// The runs never wait for the gateway, and a failure to reach it is only a warning.
func (r *Runner) ShowOnPage() (finish func(result error)) {
	p := &page{Display: r.Display, target: r.Target, state: client.Experiment{ID: rand.Text()}}
	r.Display = p
	done := make(chan struct{})
	var sender sync.WaitGroup
	sender.Go(func() {
		for {
			select {
			case <-time.After(pageInterval):
				_ = p.send() // the next message replaces this one
			case <-done:
				return
			}
		}
	})
	return func(result error) {
		close(done)
		sender.Wait()
		p.conclude(result)
		if err := p.send(); err != nil {
			p.Notef("warning: the web UI does not show this result: %v", err)
		}
	}
}

// A page is a Display that keeps the state for the web UI, and passes all calls on to another.
type page struct {
	Display
	target *live.Target

	mu      sync.Mutex
	state   client.Experiment
	current *scenario.Case
}

func (p *page) Begin(name, question string, runs uint64) {
	p.Display.Begin(name, question, runs)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.state.Name = name
	p.state.Question = strings.TrimSpace(question)
	p.state.Runs = runs
}

func (p *page) Running(c *scenario.Case, now time.Duration) {
	p.Display.Running(c, now)
	p.mu.Lock()
	defer p.mu.Unlock()
	if c != p.current {
		p.current = c
		p.state.Run++
		p.state.Variant = c.Variant.String()
		p.state.Faults = plannedFaults(c, p.target.Players())
	}
	elapsed, length := Progress(c, now)
	p.state.Now = elapsed.Seconds()
	p.state.Length = length.Seconds()
	p.state.Phase = p.target.Phase(c, now)
}

func (p *page) Answer(a Answer) error {
	p.mu.Lock()
	p.state.Verdict = a.Verdict
	if f := a.Failure; f != nil {
		p.state.Reason = f.Headline()
	}
	p.state.Passed = a.Code == scenario.Passed
	p.state.Result = Answer{Summary: a.Summary, Columns: a.Columns}.String() // a browser cannot open the paths
	p.mu.Unlock()
	return p.Display.Answer(a)
}

// conclude gives a verdict to an experiment that has ended without an Answer.
func (p *page) conclude(result error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.state.Verdict != "" || result == nil {
		return
	}
	p.state.Verdict = "No result: the command ended with an error."
	if isInterruption(result) {
		p.state.Verdict = "No result: the command was interrupted."
	}
	p.state.Result = result.Error()
}

// send sends the state, unless no run has begun. A command that is refused therefore leaves the
// page alone.
func (p *page) send() error {
	p.mu.Lock()
	state := p.state
	p.mu.Unlock()
	if state.Run == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), pageTimeout)
	defer cancel()
	return p.target.Gateway.ShowExperiment(ctx, abridge(state))
}

// plannedFaults describes the faults of c with the names that the map shows. Those are the names of
// the players, which may differ from the scenario's.
func plannedFaults(c *scenario.Case, players []live.Node) (planned []client.PlannedFault) {
	cfg := c.Config.Complete()
	names := report.Names{Nodes: cfg.NodeIDs(), Regions: slices.Clone(cfg.Topology.Regions), Home: cfg.Topology.Home}
	for machine, n := range players {
		names.Nodes[machine] = n.Name
		names.Regions[names.Home[machine]] = n.Region
	}
	for _, f := range names.Describe(cfg.Faults, cfg.Warmup) {
		planned = append(planned, client.PlannedFault{Name: f.PlainName(), From: f.From, To: f.To})
	}
	return planned
}

// Activity returns the phase of a run of c at the time now, or else its active faults as the page
// describes them.
func Activity(target *live.Target, c *scenario.Case, now time.Duration) (active []string) {
	if phase := target.Phase(c, now); phase != "" {
		return []string{phase}
	}
	elapsed, _ := Progress(c, now)
	for _, f := range plannedFaults(c, target.Players()) {
		if f.From <= elapsed.Seconds() && elapsed.Seconds() < f.To {
			active = append(active, f.Name)
		}
	}
	return active
}

// abridge returns e within the limits of the page. Of too many faults, it keeps the first that have
// not ended.
func abridge(e client.Experiment) client.Experiment {
	e.Faults = slices.Clone(e.Faults)
	if len(e.Faults) > maxPageFaults {
		e.Faults = slices.DeleteFunc(e.Faults, func(f client.PlannedFault) bool { return f.To < e.Now })
		slices.SortStableFunc(e.Faults, func(a, b client.PlannedFault) int { return cmp.Compare(a.From, b.From) })
		e.Faults = e.Faults[:min(len(e.Faults), maxPageFaults)]
	}
	for i, f := range e.Faults {
		e.Faults[i].Name = shorten(f.Name, maxPageLine)
	}
	for _, line := range []*string{&e.Name, &e.Variant, &e.Phase, &e.Verdict, &e.Reason} {
		*line = shorten(*line, maxPageLine)
	}
	e.Question = shorten(e.Question, maxPageQuestion)
	e.Result = shorten(e.Result, maxPageResult)
	return e
}

func shorten(text string, characters int) string {
	if utf8.RuneCountInString(text) <= characters {
		return text
	}
	return fmt.Sprintf("%.*s…", characters, text)
}
