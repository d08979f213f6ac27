package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"hearsay/node"
	"hearsay/sim/consistency"
)

// scriptOps returns the operations of the script, in the order of the history.
func (r *Run) scriptOps() (ops []consistency.Op) {
	cfg := &r.Case.Config
	first := cfg.WorkloadSessions()
	for i := uint32(0); cfg.Script != nil && i < uint32(r.History.Len()); i++ {
		if op := r.History.Op(i); op.Session >= first && op.Ordinal < uint64(len(cfg.Script)) {
			ops = append(ops, op)
		}
	}
	return ops
}

// actionsDone counts the actions of the script that were sent, or that their condition has skipped.
func (r *Run) actionsDone() (done int) {
	flows := r.Case.Config.ScriptFlows()
	ops := r.scriptOps()
	slices.SortStableFunc(ops, func(a, b consistency.Op) int { return cmp.Compare(a.Ordinal, b.Ordinal) })
	for _, op := range slices.CompactFunc(ops, func(a, b consistency.Op) bool { return a.Ordinal == b.Ordinal }) {
		done += int(max(flows[op.Ordinal].Ended(&op).Ordinal, op.Ordinal+1) - op.Ordinal)
	}
	return done
}

// Transcript returns a line for each operation of a script, in order. Tries of a step that end
// alike share a line. The result is empty for other runs.
func (r *Run) Transcript() (lines []string) {
	c := r.Case
	ops := r.scriptOps()
	values := map[uint64]string{} // the value of each put, by the hash of its content
	for _, o := range ops {
		if o.Kind == consistency.Put {
			values[o.Hash] = c.Config.Script[o.Ordinal].Value
		}
	}
	slices.SortStableFunc(ops, func(a, b consistency.Op) int { return cmp.Compare(a.Invoked, b.Invoked) })

	type fold struct {
		line, tries int
		text        string // of the line, without the count
		result      string
	}
	folds := map[uint64]fold{} // by the ordinal of the last try
	for _, o := range ops {
		result := r.describeResult(&o, values)
		f, follows := folds[o.Ordinal-1]
		if c.Config.Script[o.Ordinal].Again && follows && f.result == result {
			f.tries++
			lines[f.line] = fmt.Sprintf("%s (%d tries, until %.3fs)", f.text, f.tries, (o.Invoked - c.Config.Warmup).Seconds())
		} else {
			f = fold{line: len(lines), tries: 1, text: r.describeRequest(&o) + ": " + result, result: result}
			lines = append(lines, f.text)
		}
		folds[o.Ordinal] = f
	}
	return lines
}

func (r *Run) describeRequest(o *consistency.Op) string {
	c := r.Case
	who := fmt.Sprint("session ", o.Session)
	if person := o.Session - c.Config.WorkloadSessions(); person < len(c.People) { // a plan may have more sessions than the scenario
		who = c.People[person]
	}
	where := r.History.Nodes()[o.Node]
	if o.Remote {
		where += " from " + r.History.Nodes()[o.From]
	}
	return fmt.Sprintf("%.3fs %s: %s %s at %s, %d ms", (o.Invoked - c.Config.Warmup).Seconds(), who,
		o.Kind, o.Key, where, (o.Returned - o.Invoked).Milliseconds())
}

// describeResult says how o has ended. values has the values of the script by their hashes.
func (r *Run) describeResult(o *consistency.Op, values map[uint64]string) string {
	switch value, known := values[o.Hash]; {
	case o.Outcome != consistency.OK:
		return cmp.Or(o.Refusal, node.ErrNoResponse).Error()
	case o.Kind == consistency.Delete:
		return "deleted"
	case !o.Live():
		return "nothing"
	case !known && r.Case.Config.Workloads != nil:
		return "a value of a workload"
	default:
		return strconv.Quote(value)
	}
}
