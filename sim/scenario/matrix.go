package scenario

import (
	"time"

	"github.com/goccy/go-yaml/ast"

	"hearsay/node/wan"
	"hearsay/sim/internal/geo"
	"hearsay/sim/yamlfile"
)

// This file reads network.matrix_rtt_ms.

// matrix reads round trips between regions, in milliseconds: a-b: [p50, p99, p99.9]. A text is
// the path of a file with the round trips.
func (r *reader) matrix(n byName[list[number]], regions []region) map[[2]string]geo.Percentiles {
	if n == nil {
		return nil // the loop is slow for hundreds of regions
	}
	if n.Type() == ast.StringType {
		return r.matrixFile(n, regions)
	}
	byPair := map[string]ast.Node{}
	for _, pair := range yamlfile.Pairs(n) {
		byPair[yamlfile.NameOf(pair)] = pair.Value
	}
	m := map[[2]string]geo.Percentiles{}
	var names []string
	for _, a := range regions {
		for _, b := range regions {
			name := a.Code + "-" + b.Code
			names = append(names, name)
			given := r.nonEmpty(byPair[name])
			if len(given) == 0 {
				continue
			}
			if a.Code == b.Code {
				r.fail(given[0], "matrix_rtt_ms has %s, but applies only between regions: use network.intra_region", name)
			}
			ms := func(i int) time.Duration {
				micros := r.number(given[min(i, len(given)-1)], milliseconds, 0, 0, wan.MaxRTT.Microseconds())
				return time.Duration(micros) * time.Microsecond
			}
			p := r.ascending(given[0], ms(0), ms(1), ms(2))
			m[[2]string{a.Code, b.Code}] = p
			if byPair[b.Code+"-"+a.Code] == nil {
				m[[2]string{b.Code, a.Code}] = p
			}
		}
	}
	r.only(n, names...)
	return m
}

// matrixFile reads the round trips from a file, which must have all of them. The file may call a
// region by its id or by its name.
func (r *reader) matrixFile(n text, regions []region) map[[2]string]geo.Percentiles {
	file := r.readFile(n, wan.MaxFileBytes, wan.Parse)
	if file == nil {
		return nil
	}
	path := r.text(n)
	names := make([]string, len(regions))
	for i, region := range regions {
		var found bool
		if names[i], found = file.Find(region.Code); !found {
			names[i], found = file.Find(region.label)
		}
		if !found {
			r.fail(region.node, "%s has no region %s%s", path, region.Code, yamlfile.Suggest(region.Code, file.Regions()))
			return nil
		}
	}
	used, err := file.Among(names)
	if err != nil {
		r.fail(n, "%s has %v", path, err)
		return nil
	}
	if used.LimitsBandwidth() {
		r.note(n, "the column mbit_s of %s applies only to --wan: to limit links, use network.bandwidth or the fault net.bandwidth", path)
	}

	m := map[[2]string]geo.Percentiles{}
	for i, from := range regions {
		for j, to := range regions {
			if rtt, ok := used.RTT(names[i], names[j]); ok {
				m[[2]string{from.Code, to.Code}] = r.ascending(n, rtt, rtt, rtt)
			} else if i != j {
				r.fail(from.node, "%s and %s are both the region %s of %s", from.Code, to.Code, names[i], path)
			}
		}
	}
	return m
}
