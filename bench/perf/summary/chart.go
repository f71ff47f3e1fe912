package main

import (
	"bytes"
	_ "embed"
	"fmt"
	"strings"
	"text/template"

	"github.com/entente-sync/entente/bench/perf/report"
)

// chart is a picture of bar charts, two in each row.
type chart struct {
	file   string
	panels []panel
}

// panel is a bar chart with a linear scale that starts at zero.
type panel struct {
	title string
	bars  []bar
}

type bar struct{ label, figure string }

func databasePanel(title, measure string) panel {
	p := panel{title: title}
	for _, tool := range []string{"Entente", "Bucardo", "pglogical"} {
		p.bars = append(p.bars, bar{tool, tool + ": " + measure})
	}
	return p
}

var charts = []chart{
	{"databases.svg", []panel{
		databasePanel("Inserted rows per second", "inserts"),
		databasePanel("Updated rows per second", "updates"),
		databasePanel("One edit, in ms (less is better)", "one edit"),
		databasePanel("Rows of 100 that keep two concurrent edits", "rows that keep two concurrent edits"),
	}},
}

// Sizes in pixels.
const (
	panelWidth  = 440
	panelHeight = 140
	barWidthMax = 260
	barStep     = 30
)

//go:embed chart.svg.tmpl
var chartText string

var chartTemplate = template.Must(template.New("chart").Parse(chartText))

// The data of chartTemplate.
type (
	drawnChart struct {
		Width, Height int
		Panels        []drawnPanel
	}
	drawnPanel struct {
		X, Y  int
		Title string
		Bars  []drawnBar
	}
	drawnBar struct {
		Y, Width     int
		Label, Value string
	}
)

// draw returns the chart as SVG. It fails if a figure is missing.
func (c *chart) draw(results *report.Run) ([]byte, error) {
	out := drawnChart{Width: 2 * panelWidth, Height: (len(c.panels) + 1) / 2 * panelHeight}
	for i, p := range c.panels {
		longest := 0.0
		for _, b := range p.bars {
			f := results.Figure(b.figure)
			if f == nil {
				return nil, fmt.Errorf("the results have no figure %q; run its benchmark with all systems", b.figure)
			}
			longest = max(longest, f.Median)
		}
		drawn := drawnPanel{X: i % 2 * panelWidth, Y: i / 2 * panelHeight, Title: p.title}
		for j, b := range p.bars {
			value := results.Figure(b.figure).Median
			drawn.Bars = append(drawn.Bars, drawnBar{
				Y: j * barStep, Width: int(barWidthMax*value/longest) + 1, Label: b.label, Value: strings.TrimSuffix(report.Short(value), ".00"),
			})
		}
		out.Panels = append(out.Panels, drawn)
	}
	var svg bytes.Buffer
	err := chartTemplate.Execute(&svg, out)
	return svg.Bytes(), err
}
