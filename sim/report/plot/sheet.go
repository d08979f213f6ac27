package plot

import (
	"image/color"
	"math"
	"strings"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"
)

// A sheet is an image with a plot, around which it lays out the labels and the legend.
type sheet struct {
	*plot.Plot
	legend plot.Legend // Plot.Legend stays empty, because it would cover the data
	canvas *vgsvg.Canvas
	area   draw.Canvas // the part of the canvas that is left for the plot
}

func newSheet(height vg.Length) *sheet {
	p := plot.New()
	p.BackgroundColor = nil
	p.Title.TextStyle.Font, p.Title.TextStyle.Color, p.Title.Padding = sans(12), ink, 10
	for _, a := range []*plot.Axis{&p.X, &p.Y} {
		a.Label.TextStyle.Font, a.Tick.Label.Font = sans(10), sans(9)
		a.Label.TextStyle.Color, a.Tick.Label.Color, a.Color, a.Tick.Color = ink, soft, soft, soft
		a.Tick.Length, a.Label.Padding = 4, 5
	}
	grid := plotter.NewGrid()
	grid.Vertical.Color, grid.Horizontal.Color = nil, color.Gray{Y: 0xdc}
	p.Add(grid)

	legend := p.Legend
	legend.TextStyle.Font, legend.TextStyle.Color = sans(9), ink
	legend.Top, legend.Left, legend.Padding, legend.ThumbnailWidth = true, true, 4, 16

	canvas := vgsvg.New(width, height)
	whole := draw.New(canvas)
	whole.SetColor(color.White)
	whole.Fill(whole.Rectangle.Path())
	return &sheet{Plot: p, legend: legend, canvas: canvas, area: draw.Crop(whole, margin, -margin, margin, -margin)}
}

// drawLabels draws the title and the label of the y axis. Gonum would center the title above the data alone, and
// would squeeze a logarithmic axis to make room for its label.
func (s *sheet) drawLabels(title, yName, yUnit string) {
	title = wrap(title, s.Title.TextStyle, width)
	s.area.FillText(s.Title.TextStyle, vg.Point{X: s.area.Center().X, Y: s.area.Max.Y}, title)
	s.area.Max.Y -= s.Title.TextStyle.Height(title) + s.Title.Padding

	_, height := s.canvas.Size()
	style := s.Y.Label.TextStyle
	style.Rotation, style.XAlign, style.YAlign = math.Pi/2, draw.XCenter, draw.YTop
	for line := range strings.SplitSeq(wrap(yName, style, s.area.Size().Y)+"\n"+yUnit, "\n") {
		s.area.FillText(style, vg.Point{X: s.area.Min.X, Y: height / 2}, line)
		s.area.Min.X += style.Height(line) + 1
	}
	s.area.Min.X += s.Y.Label.Padding
}

func (s *sheet) drawLegend() {
	legendWidth := min(widerFont*s.legend.Rectangle(s.area).Size().X, width/2)
	s.legend.Draw(draw.Crop(s.area, s.area.Size().X-legendWidth, 0, 0, 0))
	s.area.Max.X -= legendWidth + margin
}

// svg draws the plot and returns the image.
func (s *sheet) svg() (string, error) {
	s.Draw(s.area)
	var b strings.Builder
	if _, err := s.canvas.WriteTo(&b); err != nil {
		return "", err
	}
	// Arial and Helvetica have the same widths, and most systems have one of the three.
	return strings.ReplaceAll(b.String(), "font-family:Liberation Sans", "font-family:Liberation Sans,Arial,Helvetica,sans-serif"), nil
}
