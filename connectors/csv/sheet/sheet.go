// Package sheet parses and edits CSV text (RFC 4180, with any delimiter and character encoding).
//
// Unlike encoding/csv, it keeps the bytes of every row and the quoting of every cell, so that an edit
// changes nothing else, and it continues after a malformed row.
//
// It imports nothing else of connectors.
package sheet

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// Dialect describes how a file is written.
type Dialect struct {
	Charset Charset
	// Delimiter is one character. Parse looks for another if the header then lacks the columns in Key.
	Delimiter string
	Key       []string
	// LineEnding ends new rows. Empty means that of the file's first row, or else CR LF. LF and CR LF are
	// both read, unless the first line ends with CR.
	LineEnding string
	// Columns names the columns of a new file, and of one without a header.
	Columns  []string
	NoHeader bool
}

// Sheet is a parsed file. It is immutable.
type Sheet struct {
	// Columns has the names of the columns, without surrounding spaces.
	Columns []string
	// Rows leaves out the header and the rows whose cells are all empty.
	Rows []Row
	// Unfinished means that the last line has no line ending.
	Unfinished bool
	// Rival is a delimiter that would fit as well as the one that Parse chose, or "".
	Rival string

	// Dialect has the encoding, the delimiter and the line ending that the file turned out to have.
	Dialect

	content []byte
	quoted  []bool // by column: new cells are quoted even if they need not be
}

// Row is one row of a Sheet.
type Row struct {
	// Line is the number of the row's first line, from 1.
	Line int
	// Text is the decoded row without its line ending.
	Text string
	// Problem describes a malformed row, and is otherwise empty.
	Problem string
	// Uneven means that the only Problem is that the row lacks its last cells, or has further empty ones.
	Uneven bool

	ending     string
	start, end int // offsets in the content
}

// Blank returns the content of a file without rows.
func (d Dialect) Blank() []byte {
	if d.NoHeader {
		return []byte(d.Charset.mark)
	}
	cells := make([]string, len(d.Columns))
	for i, name := range d.Columns {
		cells[i] = d.quote(name, false)
	}
	header, _ := d.Charset.encode(strings.Join(cells, d.Delimiter) + cmp.Or(d.LineEnding, "\r\n")) // the caller has used CanEncode
	return append([]byte(d.Charset.mark), header...)
}

// Parse parses content, which must not change afterward. It fails if the file seems cut off, or if its
// header is unusable. The error completes a sentence that starts with the file's name.
func Parse(content []byte, d Dialect) (*Sheet, error) {
	d.Charset = d.Charset.detect(content)
	if unit, _ := d.Charset.encode("\n"); len(content)%len(unit) != 0 {
		return nil, errors.New("ends in the middle of a character")
	}
	d.LineEnding = d.lineEndingOf(content)
	p := newParser(content, d)
	rival := p.chooseDelimiter()
	s := &Sheet{Dialect: p.Dialect, content: content, Rival: rival, Unfinished: p.text != "" && !strings.HasSuffix(p.text, d.newline())}
	if d.NoHeader {
		s.Columns = d.Columns
	}
	var first Row
	unclosed := 0 // the line of a quote that is never closed
	for p.next < p.lines() {
		row, cells, state := p.row()
		if state == wellFormed && isBlank(cells) {
			continue
		}
		if n := len(cells); state == wellFormed && s.Columns != nil && (n > len(s.Columns) || strings.Join(s.Columns[n:], "") != "") {
			row.Problem = fmt.Sprintf("the row has %d fields instead of %d", n, len(s.Columns))
			row.Uneven = isBlank(cells[min(n, len(s.Columns)):])
		}
		// An unclosed quote is a typing error only if well-formed rows follow it.
		switch last := p.next == p.lines(); {
		case state == unclosedQuote && last, unclosed != 0 && row.Problem != "":
			return nil, fmt.Errorf("ends inside the quoted field that starts on line %d", cmp.Or(unclosed, row.Line))
		case row.Problem != "" && last && s.Unfinished && (!row.Uneven || len(cells) < len(s.Columns)):
			return nil, fmt.Errorf("ends in the middle of line %d", row.Line)
		case row.Problem != "" && s.Columns == nil:
			return nil, fmt.Errorf("has a malformed header on line %d: %s", row.Line, row.Problem)
		case state == unclosedQuote:
			unclosed = row.Line
		}
		if first.Line == 0 {
			first = row
		}
		if s.Columns != nil {
			s.Rows = append(s.Rows, row)
			continue
		}
		for _, cell := range cells {
			s.Columns = append(s.Columns, strings.TrimSpace(unquote(cell)))
		}
	}
	if s.Columns == nil {
		return nil, errors.New("is empty")
	}
	if unclosed != 0 && s.Rows[len(s.Rows)-1].Line == unclosed {
		return nil, fmt.Errorf("ends inside the quoted field that starts on line %d", unclosed)
	}
	s.LineEnding = cmp.Or(d.LineEnding, first.ending, "\r\n")
	s.learnQuoting(first)
	return s, nil
}

// learnQuoting sets quoted from the first rows that show a preference, or else from the header.
func (s *Sheet) learnQuoting(header Row) {
	const samples = 20
	s.quoted = make([]bool, len(s.Columns))
	rows := append(slices.Clone(s.Rows[:min(len(s.Rows), samples)]), header)
	for _, row := range slices.Backward(rows) {
		if row.Problem != "" {
			continue
		}
		for i, cell := range s.split(&row) {
			if cell != "" && !s.needsQuotes(unquote(cell)) {
				s.quoted[i] = cell[0] == '"'
			}
		}
	}
}

// Recode returns the same sheet in UTF-8 with a byte order mark. It reports false if a row has bytes that
// are not valid in the present encoding.
func (s *Sheet) Recode() (*Sheet, bool) {
	text := s.Charset.decode(s.content[len(s.Charset.mark):])
	recoded, err := Parse([]byte(MarkedUTF8.mark+text), s.Dialect)
	return recoded, err == nil && len(recoded.Rows) == len(s.Rows) && !strings.ContainsRune(text, utf8.RuneError)
}

func (s *Sheet) split(r *Row) []string {
	cells, _, _ := s.scan(r.Text, nil)
	return cells
}

// Cells returns the texts of a row. For a malformed row, they are a guess and may be too few.
func (s *Sheet) Cells(r *Row) []string {
	cells := s.split(r)
	for i, cell := range cells {
		cells[i] = unquote(cell)
	}
	return cells
}

// IsDecoded reports whether a cell of the row was valid in the file's encoding.
func (s *Sheet) IsDecoded(r *Row, cell string) bool {
	return utf8.ValidString(cell) && (!strings.ContainsRune(cell, utf8.RuneError) || s.CanEdit(r))
}

// CanEdit reports whether an edit would preserve the bytes of the row's other cells.
func (s *Sheet) CanEdit(r *Row) bool {
	raw, ok := s.Charset.encode(r.Text + r.ending)
	return ok && bytes.Equal(raw, s.content[r.start:r.end])
}

// Edit changes one row.
type Edit struct {
	// Row is a well-formed or uneven row for which CanEdit is true, or nil to append one. It may be from the
	// sheet before Recode.
	Row *Row
	// Cells has the new texts by column, all of which the Charset can encode. Nil removes the row.
	Cells map[int]string
}

// Apply returns the content with the edits, no two of which name the same row.
func (s *Sheet) Apply(edits []Edit) []byte { return s.apply(edits, len(s.content)) }

// ApplyAboveLast is like Apply, but puts new rows above the last row, which no edit names.
func (s *Sheet) ApplyAboveLast(edits []Edit) []byte {
	return s.apply(edits, s.Rows[len(s.Rows)-1].start)
}

// apply puts new rows at the offset end.
func (s *Sheet) apply(edits []Edit, end int) []byte {
	existing := lists.Without(edits, func(e Edit) bool { return e.Row == nil })
	for i, e := range existing {
		at, _ := slices.BinarySearchFunc(s.Rows, e.Row.Line, func(r Row, line int) int { return r.Line - line })
		existing[i].Row = &s.Rows[at]
	}
	slices.SortFunc(existing, func(a, b Edit) int { return a.Row.start - b.Row.start })
	out, copied, unfinished := make([]byte, 0, len(s.content)+256*len(edits)), 0, s.Unfinished && end == len(s.content)
	add := func(text string) {
		raw, _ := s.Charset.encode(text) // see Edit
		out = append(out, raw...)
	}
	for _, e := range existing {
		out, copied = append(out, s.content[copied:e.Row.start]...), e.Row.end
		if e.Cells != nil {
			add(s.format(s.split(e.Row), e.Cells) + e.Row.ending)
		} else if copied == len(s.content) {
			unfinished = false
		}
	}
	out = append(out, s.content[copied:end]...)
	empty := s.quote("", !slices.Contains(s.quoted, false))
	for _, e := range edits {
		if e.Row != nil {
			continue
		}
		if unfinished {
			add(s.LineEnding)
			unfinished = false
		}
		add(s.format(slices.Repeat([]string{empty}, len(s.Columns)), e.Cells) + s.LineEnding)
	}
	return append(out, s.content[end:]...)
}

// format returns a row from its raw cells and the changed texts.
func (s *Sheet) format(cells []string, changed map[int]string) string {
	cells = append(cells, make([]string, max(0, len(s.Columns)-len(cells)))...)
	for i, text := range changed {
		old := unquote(cells[i])
		if text == old {
			continue
		}
		quoted := s.quoted[i]
		if cells[i] != "" && !s.needsQuotes(old) {
			quoted = cells[i][0] == '"'
		}
		cells[i] = s.quote(text, quoted)
	}
	return strings.Join(cells, s.Delimiter)
}
