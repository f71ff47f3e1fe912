package render

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

const (
	// ProgressInterval is how often a command should poll for progress.
	ProgressInterval = 100 * time.Millisecond
	// lineInterval is the minimum time between progress lines without a terminal.
	lineInterval = 2 * time.Second
	barCells     = 24
	clearLine    = "\r\x1b[K"
)

// Progress shows a progress bar on a terminal, and an occasional line elsewhere.
type Progress struct {
	w     io.Writer
	bar   bool
	shown time.Time
	line  string // the last one that was printed
}

// NewProgress returns a Progress that writes to w.
func NewProgress(w io.Writer) *Progress {
	return &Progress{w: w, bar: IsTerminal(w) && os.Getenv("TERM") != "dumb", shown: time.Now()}
}

// Update shows that done of total records have been read, followed by suffix.
func (p *Progress) Update(now time.Time, done, total int, suffix string) {
	if p.bar {
		full := min(barCells, barCells*done/max(total, 1))
		p.Show(now, fmt.Sprintf("[%-*s] %d/%d%s", barCells, strings.Repeat("#", full), done, total, suffix))
	} else {
		p.Show(now, fmt.Sprintf("read %d of %d records%s", done, total, suffix))
	}
}

// Show shows a line in place of the bar.
func (p *Progress) Show(now time.Time, line string) {
	switch {
	case p.bar:
		fmt.Fprint(p.w, clearLine+line)
	case now.Sub(p.shown) >= lineInterval && line != p.line:
		p.shown, p.line = now, line
		fmt.Fprintln(p.w, line)
	}
}

// Clear erases the bar.
func (p *Progress) Clear() {
	if p.bar {
		fmt.Fprint(p.w, clearLine)
	}
}
