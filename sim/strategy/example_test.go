package strategy_test

import (
	"fmt"
	"log"

	"hearsay/sim/scenario"
	"hearsay/sim/strategy"
)

// directMail lets the writer push each write to all peers (Demers et al., "Epidemic Algorithms",
// 1987, section 1.2).
type directMail struct {
	strategy.Silent // ignores signals and changes of peers
	node            *strategy.Node
}

func (d *directMail) Heard(push strategy.Push) {
	if push.From != d.node.Self() {
		return
	}
	for _, peer := range d.node.Peers() {
		d.node.Push(peer, push.Rumor)
	}
}

func init() {
	strategy.Register("direct-mail", func(n *strategy.Node) strategy.Strategy { return &directMail{node: n} })
}

// A scenario selects a registered strategy by its name. The residue is the share of the nodes that
// no push reaches.
func Example() {
	file, err := scenario.Parse([]byte(`
scenario: v1
name: mail
time: {formed: true, warmup: 2s, run: 2s}
topology: {generate: {regions: 3, nodes: 3}}
store: {strategy: direct-mail}
assert: [{always: contract}, {expect: residue, le: 0%}]
`))
	if err != nil {
		log.Panic(err)
	}
	c, err := file.Case(file.Variants[0], file.Seeds.From)
	if err != nil {
		log.Panic(err)
	}
	run, err := c.Run(nil)
	if err != nil {
		log.Panic(err)
	}
	fmt.Println("passes:", run.Code() == scenario.Passed)
	// Output: passes: true
}
