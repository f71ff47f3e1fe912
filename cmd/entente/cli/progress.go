package cli

import (
	"fmt"
	"io"
	"os"
	"strings"
	"time"
)

const (
	// progressPoll is the pause between two looks at what is under way.
	progressPoll = 100 * time.Millisecond
	// progressPause is the least time between two plain lines.
	progressPause = 2 * time.Second
	barCells      = 24
	// clearLine goes to the beginning of the line and empties it.
	clearLine = "\r\x1b[K"
)

// progress shows how far something is: as a bar on a terminal, elsewhere as a line now
// and then.
type progress struct {
	w     io.Writer
	bar   bool
	shown time.Time
}

func newProgress(w io.Writer) *progress {
	return &progress{w: w, bar: isTerminal(w) && os.Getenv("TERM") != "dumb", shown: time.Now()}
}

// show says that done of total records are read; more follows on the line.
func (p *progress) show(now time.Time, done, total int, more string) {
	switch {
	case p.bar:
		full := min(barCells, barCells*done/max(total, 1))
		fmt.Fprintf(p.w, "%s[%-*s] %d/%d%s", clearLine, barCells, strings.Repeat("#", full), done, total, more)
	case now.Sub(p.shown) >= progressPause:
		p.shown = now
		fmt.Fprintf(p.w, "read %d of %d records%s\n", done, total, more)
	}
}

// end takes the bar away.
func (p *progress) end() {
	if p.bar {
		fmt.Fprint(p.w, clearLine)
	}
}
