package plot_test

import (
	"fmt"
	"log"
	"strings"

	"hearsay/sim/report"
	"hearsay/sim/report/plot"
	"hearsay/sim/scenario"
)

// Each plot is a complete SVG document, which you can write to a file.
func ExampleAll() {
	file, err := scenario.Parse([]byte(`
scenario: v1
name: strategies
time: {formed: true, warmup: 2s, run: 2s}
topology: {generate: {regions: 3, nodes: 3}}
vary: {strategy: [relay, broadcast]}
store: {strategy: "${strategy}"}
workload: {keys: 2}
assert: [{measure: wan_bytes_per_write}]
`))
	if err != nil {
		log.Panic(err)
	}
	results := report.Report{Name: file.Name, Scenario: file.Text}
	for _, variant := range file.Variants {
		c, err := file.Case(variant, file.Seeds.From)
		if err != nil {
			log.Panic(err)
		}
		run, err := c.Run(nil)
		if err != nil {
			log.Panic(err)
		}
		results.Add(results.Analyze(run, 0))
	}

	plots, err := plot.All(results.Summarize())
	if err != nil {
		log.Panic(err)
	}
	for _, p := range plots {
		fmt.Println(p.Name, strings.Contains(p.SVG, "<svg"))
	}
	// Output:
	// wan-bytes-per-write true
	// curve-staleness-of-reads true
	// curve-time-until-a-write-is-on-every-node true
	// curve-write-latency true
}
