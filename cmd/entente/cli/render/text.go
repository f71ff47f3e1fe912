package render

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"
	"unicode"

	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/platform/yamlfile"
)

// Text is the text form of a result. It aligns consecutive rows in columns, and keeps the first error for Flush.
type Text struct {
	out  io.Writer
	rows *tabwriter.Writer
	err  error
}

// NewText returns a Text that writes to w. Rows appear with the next Write or Flush.
func NewText(w io.Writer) *Text { return &Text{out: w, rows: tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)} }

// Write ends the current table, and writes p unchanged. After an error, it writes nothing.
func (t *Text) Write(p []byte) (n int, _ error) {
	if t.Flush() == nil {
		n, t.err = t.out.Write(p)
	}
	return n, t.err
}

// Fail ends the output with err, unless that is nil.
func (t *Text) Fail(err error) { t.err = cmp.Or(t.err, err) }

// Flush ends the current table, and returns the first error.
func (t *Text) Flush() error {
	t.Fail(t.rows.Flush())
	return t.err
}

// Row adds a row. Cells are formatted with %v and passed through OneLine.
func (t *Text) Row(cells ...any) {
	texts := lists.Map(cells, func(cell any) string { return OneLine(fmt.Sprint(cell)) })
	fmt.Fprintln(t.rows, strings.Join(texts, "\t"))
}

// Printable replaces control characters other than newline, so that text from a
// partner cannot send escape sequences to the terminal.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || unicode.IsPrint(r) {
			return r
		}
		return '\uFFFD'
	}, strings.ReplaceAll(text, "\r\n", "\n"))
}

// OneLine is like Printable, but also replaces newlines with spaces.
func OneLine(s string) string { return Printable(strings.ReplaceAll(s, "\n", " ")) }

// Linef writes one line, whatever line breaks and control characters its arguments have.
func Linef(w io.Writer, format string, args ...any) {
	fmt.Fprintln(w, OneLine(fmt.Sprintf(format, args...)))
}

// Clip shortens a field value to fit a table cell. It returns "-" for nil.
func Clip(v *string) string {
	const maxRunes = 24
	if v == nil {
		return "-"
	}
	r := []rune(OneLine(*v))
	if len(r) > maxRunes {
		r = append(r[:maxRunes-1], '…')
	}
	return string(r)
}

// OrDash returns s, or "-" if s is empty.
func OrDash(s string) string { return cmp.Or(s, "-") }

// YesNo returns "yes" or "no".
func YesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool {
	if text, ok := w.(*Text); ok {
		w = text.out
	}
	file, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// Marks returns the symbols for success, failure and a suggestion. They are ASCII
// unless w is a terminal.
func Marks(w io.Writer) (ok, failed, arrow string) {
	if IsTerminal(w) {
		return "✓", "✗", "→"
	}
	return "ok", "x", "->"
}

// Findings prints problems in YAML files: code and position, message, and suggestion.
func Findings(w io.Writer, findings []yamlfile.Finding) {
	_, failed, arrow := Marks(w)
	for _, f := range findings {
		mark := failed
		if f.Warning {
			mark = "!"
		}
		fmt.Fprintf(w, "%s %s   %s:%d:%d", mark, f.Code, f.File, f.Line, f.Column)
		if f.Path != "" {
			fmt.Fprintf(w, "   %s", f.Path)
		}
		fmt.Fprintf(w, "\n  %s\n", f.Message)
		if f.Suggestion != "" {
			fmt.Fprintf(w, "  %s %s\n", arrow, f.Suggestion)
		}
	}
}
