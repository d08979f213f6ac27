package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"hearsay/sim"
)

// script reads the actions of c, which replace its workloads.
func (o *object) script(c *Case) {
	defer o.done()
	c.Model = sim.Model(o.choice("model", sim.Models()...))
	o.require("steps", "[{at: 1s, who: Ann, node: any, do: get, key: page}]")
	for i, n := range o.nonEmptyList("steps") {
		step := o.src.object(n, fmt.Sprintf("script.steps[%d]", i))
		if a := step.action(c); step.in("when").applies(c.Variant) {
			c.Config.Script = append(c.Config.Script, a)
		}
		step.done()
	}
	if c.Config.Script == nil {
		o.src.fail(o.node, "script has no step for the variant %v", c.Variant)
	}
}

func (o *object) action(c *Case) sim.Action {
	o.require("who", "Ann")
	o.require("do", "get")
	o.require("key", "page")
	a := sim.Action{Key: o.text("key"), Value: o.text("value"), Model: c.Model, Follows: o.has("after")}
	if a.Follows == o.has("at") {
		o.src.fail(o.node, "%s needs either at or after", o.path)
	}
	if a.At = o.duration("after", 0); !a.Follows {
		a.At = c.Warmup + time.Duration(o.value("at", nanoseconds, 0, -int64(c.Warmup), int64(c.Config.For-c.Warmup-1)))
	}
	who := o.text("who")
	if !slices.Contains(c.People, who) {
		c.People = append(c.People, who)
	}
	a.Session = slices.Index(c.People, who)
	a.Operation = sim.Operation(slices.Index(sim.Operations(), o.choice("do", sim.Operations()...)))
	nodes := append([]string{"any"}, c.Config.NodeIDs()...)
	a.Machine = sim.AnyMachine + slices.Index(nodes, o.choice("node", nodes...))
	if o.has("model") {
		a.Model = sim.Model(o.choice("model", sim.Models()...))
	}
	return a
}

// Transcript returns a line for each operation of a script, in order. It is empty for other runs.
func (r *Run) Transcript() (lines []string) {
	c, names := r.Case, r.Case.Config.NodeIDs()
	values := map[uint64]string{} // by content
	for _, o := range r.scripted {
		if o.Operation == sim.Put {
			values[o.Content] = c.Config.Script[o.Ordinal].Value
		}
	}
	for _, o := range slices.SortedStableFunc(slices.Values(r.scripted), func(a, b sim.Record) int { return cmp.Compare(a.Invoked, b.Invoked) }) {
		who, result := fmt.Sprint("session ", o.Session), "nothing"
		if o.Session < len(c.People) { // a plan may have more
			who = c.People[o.Session]
		}
		switch {
		case o.Outcome != sim.Done:
			result = cmp.Or(refusal(o.Refusal), "no answer")
		case o.Operation == sim.Delete:
			result = "deleted"
		case o.Operation == sim.Put || o.Live:
			result = strconv.Quote(values[o.Content])
		}
		lines = append(lines, fmt.Sprintf("%.3fs %s: %s %s at %s, %d ms: %s", (o.Invoked-c.Warmup).Seconds(), who,
			sim.Operations()[o.Operation], o.Key.Name, names[o.Machine], (o.Returned-o.Invoked).Milliseconds(), result))
	}
	return lines
}
