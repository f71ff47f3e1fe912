// Package report collects benchmark results over several rounds, and writes their medians and
// spreads as Markdown tables and JSON.
package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
)

// Figure is one metric, with a value for each round.
type Figure struct {
	Name   string    `json:"name"`
	Unit   string    `json:"unit"`
	Rounds []float64 `json:"rounds"`
	Median float64   `json:"median"`
	// Spread is the largest distance of a round from the median, as a fraction of the median.
	Spread float64 `json:"spread"`
}

// Run is the result of one benchmark run.
type Run struct {
	Benchmark  string    `json:"benchmark"`
	Machine    Machine   `json:"machine"`
	Durability string    `json:"durability"` // which disks are synced before an ack
	Settings   any       `json:"settings"`
	Figures    []*Figure `json:"figures"`
	// Notes explain skipped or repeated measurements.
	Notes []string `json:"notes,omitempty"`

	dir string // the parent of Step.TempDir, or "" for the system's
}

// Add appends one round's value of a figure.
func (r *Run) Add(name, unit string, value float64) {
	f := r.Figure(name)
	if f == nil {
		f = &Figure{Name: name, Unit: unit}
		r.Figures = append(r.Figures, f)
	}
	f.Rounds = append(f.Rounds, value)
	f.Median, f.Spread = summary(f.Rounds)
}

// Merge adds the figures and notes of another run.
func (r *Run) Merge(other *Run) {
	for _, f := range other.Figures {
		for _, v := range f.Rounds {
			r.Add(f.Name, f.Unit, v)
		}
	}
	for _, note := range other.Notes {
		r.Note("%s", note)
	}
}

// Figure returns the figure of that name, or nil.
func (r *Run) Figure(name string) *Figure {
	for _, f := range r.Figures {
		if f.Name == name {
			return f
		}
	}
	return nil
}

// Note adds a note, unless it is already present.
func (r *Run) Note(format string, args ...any) {
	if note := fmt.Sprintf(format, args...); !slices.Contains(r.Notes, note) {
		r.Notes = append(r.Notes, note)
	}
}

func summary(rounds []float64) (median, spread float64) {
	sorted := slices.Sorted(slices.Values(rounds))
	n := len(sorted)
	median = (sorted[(n-1)/2] + sorted[n/2]) / 2
	if median == 0 {
		return 0, 0
	}
	return median, max(median-sorted[0], sorted[n-1]-median) / math.Abs(median)
}

// WriteJSON writes the run to file.
func (r *Run) WriteJSON(file string) error {
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(text, '\n'), 0o644)
}

// Table formats rows as a Markdown table. The first row is the header.
func Table(rows [][]string) string {
	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for i, cell := range row {
			widths[i] = max(widths[i], len([]rune(cell)))
		}
	}
	var b strings.Builder
	line := func(row []string, pad string) {
		for i, width := range widths {
			cell := ""
			if i < len(row) {
				cell = row[i]
			}
			b.WriteString("| " + cell + strings.Repeat(pad, width-len([]rune(cell))) + " ")
		}
		b.WriteString("|\n")
	}
	line(rows[0], " ")
	line(nil, "-")
	for _, row := range rows[1:] {
		line(row, " ")
	}
	return b.String()
}

// Short formats v with about three significant digits, using the suffixes k and M.
func Short(v float64) string {
	switch a := math.Abs(v); {
	case a >= 999_500:
		return digits(v/1e6) + " M"
	case a >= 9_995:
		return digits(v/1e3) + " k"
	default:
		return digits(v)
	}
}

func digits(v float64) string {
	switch a := math.Abs(v); {
	case a >= 99.95 || v == math.Trunc(v) && a >= 1:
		return fmt.Sprintf("%.0f", v)
	case a >= 9.995:
		return fmt.Sprintf("%.1f", v)
	default:
		return fmt.Sprintf("%.2f", v)
	}
}

// String returns the median with its unit.
func (f *Figure) String() string { return Short(f.Median) + " " + f.Unit }

// FormatSpread returns the spread, such as "± 7 %", or "one round".
func (f *Figure) FormatSpread() string {
	if len(f.Rounds) < 2 {
		return "one round"
	}
	return fmt.Sprintf("± %.0f %%", 100*f.Spread)
}

// Insert replaces the text between the lines <!-- name --> and <!-- end name --> of a Markdown
// file. It fails if either line is missing.
func Insert(file, name, text string) error {
	old, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	begin, end := "<!-- "+name+" -->\n", "<!-- end "+name+" -->\n"
	before, rest, ok := strings.Cut(string(old), begin)
	_, after, ok2 := strings.Cut(rest, end)
	if !ok || !ok2 {
		return fmt.Errorf("%s has no lines %q and %q", file, strings.TrimSpace(begin), strings.TrimSpace(end))
	}
	return os.WriteFile(file, []byte(before+begin+"\n"+strings.TrimSpace(text)+"\n\n"+end+after), 0o644)
}

// Table returns the median and spread of every figure as a Markdown table.
func (r *Run) Table() string {
	rows := [][]string{{"metric", "median", "spread"}}
	for _, f := range r.Figures {
		rows = append(rows, []string{f.Name, f.String(), f.FormatSpread()})
	}
	return Table(rows)
}

// Median returns the middle one of values, or the higher of two.
func Median[T cmp.Ordered](values []T) T { return slices.Sorted(slices.Values(values))[len(values)/2] }
