package explain

import (
	"bytes"
	"fmt"
	"html"
	"math"
	"slices"
	"time"
)

// Pixels in a diagram. Each machine has a lane.
const (
	left        = 60 // of the first lane
	between     = 64 // lanes
	top         = 66
	lineHeight  = 21
	rowHeight   = 14 // of a moment without text
	letterWidth = 8
)

// style has light and dark colors. A page may override the variables.
const style = `
.hearsay-run{--paper:#fff;--ink:#1f2430;--soft:#697180;--line:#c5cad3;--new:#1769d2;--wrong:#cf1f2e;--fault:#d9950033;font:13px system-ui,sans-serif;color-scheme:light dark}
@media(prefers-color-scheme:dark){.hearsay-run{--paper:#14171c;--ink:#e8eaee;--soft:#9aa3b0;--line:#4a515d;--new:#62a8ff;--wrong:#ff6570;--fault:#e0a02038}}
.hearsay-run text{fill:var(--ink)}
.hearsay-run .soft{fill:var(--soft)}
.hearsay-run .paper{fill:var(--paper)}
.hearsay-run .lane{stroke:var(--line);stroke-width:2}
.hearsay-run .has{stroke:var(--new);stroke-width:6;stroke-linecap:round}
.hearsay-run .arrow{stroke:var(--new);stroke-width:1.6}
.hearsay-run .never{stroke:var(--new);stroke-width:1.8;stroke-dasharray:6 5}
.hearsay-run .head,.hearsay-run .wrote{fill:var(--new)}
.hearsay-run .observed{fill:var(--paper);stroke:var(--new);stroke-width:3}
.hearsay-run .wrong{fill:var(--wrong)}
.hearsay-run .cross{stroke:var(--wrong);stroke-width:2.4}
.hearsay-run .white{stroke:#fff;stroke-width:2.4}
.hearsay-run .pointer{stroke:var(--line)}
.hearsay-run .fault{fill:var(--fault)}
.hearsay-run text.wrote,.hearsay-run text.observed,.hearsay-run text.wrong,.hearsay-run .name{font-weight:600;stroke:none}
.hearsay-run text.wrote,.hearsay-run text.observed{fill:var(--ink)}
`

type picture struct {
	bytes.Buffer
	*scene
	story *story
	ys    []int // of the moments
	end   int   // below them
}

// draw draws one row for each moment, so time is not to scale.
func (t *story) draw(s *scene) []byte {
	p := &picture{scene: s, story: t, end: top}
	longest := 50 // of the legend and the notes
	for _, at := range s.moments {
		p.ys = append(p.ys, p.end)
		texts := 0
		for _, n := range s.notes {
			if n.at == at {
				texts, longest = texts+1, max(longest, len(n.text))
			}
		}
		p.end += max(lineHeight*texts, rowHeight)
	}
	width, height := p.right()+100+letterWidth*longest, p.end+50
	p.put(`<svg xmlns="http://www.w3.org/2000/svg" class="hearsay-run" role="img" viewBox="0 0 %d %d" width="%d" height="%d">`, width, height, width, height)
	p.put(`<title>%s</title><style>%s</style>`, html.EscapeString(t.sentence()), style)
	p.put(`<rect class="paper" width="%d" height="%d"/>`, width, height)
	p.drawFaults()
	p.drawLanes()
	for i := range s.arrows {
		p.drawArrow(&s.arrows[i])
	}
	p.drawNotes()
	if t.missing != nil {
		p.put(`<path class="has" d="M14 %dh16"/><text class="soft" x="40" y="%d">has %s; dashed: a message that arrived too late or never</text>`, p.end+32, p.end+36, t.newestText())
	}
	p.put(`</svg>`)
	return p.Bytes()
}

func (p *picture) put(format string, args ...any) { fmt.Fprintf(p, format+"\n", args...) }

func (p *picture) x(machine int) int { return left + between*slices.Index(p.lanes, machine) }

// right is where the text begins.
func (p *picture) right() int { return left + between*(len(p.lanes)-1) + 20 }

// y returns the position of a moment, or of the next one in the diagram.
func (p *picture) y(at time.Duration) int {
	if i, _ := slices.BinarySearch(p.moments, at); i < len(p.ys) {
		return p.ys[i]
	}
	return p.end
}

// drawFaults shades the time of each fault, over its machines or, for a network fault, over all.
func (p *picture) drawFaults() {
	for _, f := range p.faults {
		for _, m := range p.lanes {
			if f.Spec.Kind().IsNetwork() || slices.Contains(f.On, m) {
				y := p.y(f.At)
				p.put(`<rect class="fault" x="%d" y="%d" width="%d" height="%d"/>`, p.x(m)-between/2, y, between, max(p.y(f.At+f.For)-y, 4))
			}
		}
	}
}

func (p *picture) drawLanes() {
	names, step := p.story.names, 0
	if slices.ContainsFunc(p.lanes, func(m int) bool { return letterWidth*len(names[m]) > between }) {
		step = 16 // so that long names do not overlap
	}
	for i, m := range p.lanes {
		x := p.x(m)
		p.put(`<text class="name" x="%d" y="%d" text-anchor="middle">%s</text>`, x, top-30-step*(i%2), html.EscapeString(names[m]))
		p.put(`<path class="lane" d="M%d %dV%d"/>`, x, top-16, p.end)
		for _, held := range p.story.holds[m] {
			if from, until := p.y(held.from), p.y(held.until); from < until {
				p.put(`<path class="has" d="M%d %dV%d"/>`, x, from, until)
			}
		}
	}
}

// drawArrow draws a message: solid if it arrived in time, otherwise dashed.
func (p *picture) drawArrow(l *delivery) {
	x, y, toX, class := float64(p.x(l.from)), float64(p.y(l.sent)), float64(p.x(l.to)), "never"
	if l.lost() {
		toX, y2 := x+(toX-x)*0.6, y+16
		p.put(`<path class="never" d="M%.0f %.0fL%.0f %.0f"/><path class="cross" d="M%.0f %.0fl10 10m0-10l-10 10"/>`, x, y, toX, y2, toX-5, y2-5)
		return
	}
	if l.arrives <= p.story.at {
		class = "arrow"
	}
	toY := float64(p.y(l.arrives))
	angle := math.Atan2(toY-y, toX-x)
	p.put(`<path class="%s" d="M%.0f %.0fL%.1f %.1f"/>`, class, x, y, toX-11*math.Cos(angle), toY-11*math.Sin(angle))
	p.put(`<path class="head" d="M-5 0L-14 -4.5V4.5Z" transform="translate(%.0f %.0f) rotate(%.1f)"/>`, toX, toY, angle*180/math.Pi)
}

func (p *picture) drawNotes() {
	x, line := p.right(), 0
	for i, n := range p.notes {
		y := p.y(n.at)
		line = max(y, line+lineHeight)
		from := x - 10
		if n.lane != all {
			from = p.x(n.lane)
		}
		p.put(`<path class="pointer" d="M%d %dH%d"/>`, from, line, x+2)
		switch n.kind {
		case wrong:
			p.put(`<circle class="wrong" cx="%d" cy="%d" r="10"/><path class="white" d="M%d %dl8 8m0-8l-8 8"/>`, from, line, from-4, line-4)
		case wrote, observed:
			p.put(`<circle class="%s" cx="%d" cy="%d" r="7"/>`, n.kind, from, line)
		}
		p.put(`<text class="soft" x="%d" y="%d">%d</text><text class="soft" x="%d" y="%d">%s</text><text class="%s" x="%d" y="%d">%s</text>`,
			x+6, line+4, i+1, x+26, line+4, p.story.moment(n.at), n.kind, x+88, line+4, html.EscapeString(n.text))
	}
}
