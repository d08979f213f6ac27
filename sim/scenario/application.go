package scenario

import (
	"hearsay/sim"
	"hearsay/sim/consistency/application"
)

// Command is the verb of the assertion that an application's command succeeds. A file cannot use
// it: a run has that assertion if its Target ran an application.
const Command Verb = "command"

// DropDefaultWorkload removes the clients that c has only because its file names neither a workload
// nor a script, and their lead-in. Call it if an application takes their place.
func (c *Case) DropDefaultWorkload() {
	if !c.defaultWorkload {
		return
	}
	if c.file.leadIn > 0 && !c.seeksBugs { // a plan has times of its own
		f := *c.file
		f.leadIn = 0
		if shorter, err := f.Case(c.Variant, c.Config.Seed); err == nil {
			c.Config.Warmup, c.Config.For, c.Config.Faults = shorter.Config.Warmup, shorter.Config.For, shorter.Config.Faults
			c.Asserts = shorter.Asserts
		}
	}
	c.Config.Workloads = []sim.Workload{}
	c.Defaults = Defaults{}
}

func commandVerdict(app *application.Result) Verdict {
	a := Assertion{Verb: Command, Subject: string(Command), Text: app.Command, Label: "The command succeeds under the faults"}
	return Verdict{Assertion: a, Holds: app.Passed, Unchecked: app.Unchecked, Message: app.Message}
}

// CommandFailed reports whether the run had an application whose command failed.
func (r *Run) CommandFailed() bool {
	return r.Application != nil && !r.Application.Passed && !r.Application.Unchecked
}
