package sheet

import (
	"regexp"
	"slices"
	"strings"
)

// syntax is the outcome of scanning one row.
type syntax uint8

const (
	wellFormed syntax = iota
	unclosedQuote
	textAfterQuote
)

// parser reads the rows of a file.
type parser struct {
	Dialect
	text string
	// textAt and rawAt have the offset of each line, and of the end, in text and in the content.
	textAt, rawAt []int
	next          int // index of the next line
	cells         []string
}

func newParser(content []byte, d Dialect) *parser {
	p := &parser{Dialect: d}
	newline, _ := d.Charset.encode(d.newline()) // every Charset has it
	var text strings.Builder
	text.Grow(len(content))
	for at := len(d.Charset.mark); ; {
		p.textAt, p.rawAt = append(p.textAt, text.Len()), append(p.rawAt, at)
		if at == len(content) {
			break
		}
		line := content[at : at+lineLength(content[at:], newline)]
		text.WriteString(d.Charset.decode(line))
		at += len(line)
	}
	p.text = text.String()
	return p
}

// separatorLine is a first line that tells Excel the delimiter.
var separatorLine = regexp.MustCompile(`^"?(?i:sep)=([^"\r\n])"?[,;\t]*[\r\n]`)

// chooseDelimiter skips a line such as sep=; and sets the delimiter: the dialect's if the first row fits
// it, or else the one that splits the first rows most evenly. It returns another that does equally well, or "".
func (p *parser) chooseDelimiter() (rival string) {
	if m := separatorLine.FindStringSubmatch(p.text); m != nil {
		p.Delimiter, p.next = m[1], 1
	}
	best := p.rate(p.Delimiter)
	if best[0] > 0 {
		return ""
	}
	for _, other := range []string{",", ";", "\t", "|"} {
		switch rating := p.rate(other); {
		case other == p.Delimiter:
		case slices.Compare(rating, best) > 0:
			p.Delimiter, best, rival = other, rating, ""
		case slices.Equal(rating, best) && rating[1] > 0:
			rival = other
		}
	}
	return rival
}

// rate returns three numbers that are the greater, the better a delimiter fits: 1 if the first row has the
// expected columns, the number of the first rows that have as many cells as it, and that number of cells.
func (p parser) rate(delimiter string) []int {
	const samples = 20
	p.Delimiter, p.cells = delimiter, nil
	fits, even, width := 0, 0, 0
	for end := min(p.next+samples, p.lines()); p.next < end; {
		_, cells, state := p.row()
		if state != wellFormed || isBlank(cells) {
			continue
		}
		if width == 0 {
			width = len(cells)
			if p.expects(cells) {
				fits = 1
			}
		}
		if len(cells) == width && width > 1 {
			even++
		}
	}
	return []int{fits, even, width}
}

// expects reports whether the raw cells of the first row have the columns of the dialect.
func (d *Dialect) expects(cells []string) bool {
	if d.NoHeader {
		return len(cells) == len(d.Columns)
	}
	return len(d.Key) > 0 && !slices.ContainsFunc(d.Key, func(name string) bool {
		return !slices.ContainsFunc(cells, func(cell string) bool { return strings.TrimSpace(unquote(cell)) == name })
	})
}

func isBlank(cells []string) bool {
	return !slices.ContainsFunc(cells, func(cell string) bool { return strings.TrimSpace(unquote(cell)) != "" })
}

// lineEndingOf returns the dialect's line ending, unless the first line of content ends with CR and the
// dialect's is another, or the reverse.
func (d *Dialect) lineEndingOf(content []byte) string {
	text, quoted := d.Charset.decode(content[:min(len(content), 1<<16)]), false
	for i, r := range text {
		switch quoted = quoted != (r == '"'); {
		case quoted || r != '\r' && r != '\n':
		case r == '\r' && i+1 < len(text) && text[i+1] != '\n':
			return "\r"
		case d.LineEnding == "\r" && text[i:] != "\r":
			return ""
		default:
			return d.LineEnding
		}
	}
	return d.LineEnding
}

func (p *parser) lines() int { return len(p.textAt) - 1 }

// row returns the next row and its raw cells, which are valid until the next call. A row with wrong
// quotes is taken to be one line, so that it does not swallow the rows after it.
func (p *parser) row() (Row, []string, syntax) {
	first := p.next
	cells, length, state := p.scan(p.text[p.textAt[first]:], p.cells[:0])
	p.cells = cells
	for p.next++; state == wellFormed && p.textAt[p.next] < p.textAt[first]+length; {
		p.next++
	}
	text := p.text[p.textAt[first]:p.textAt[p.next]]
	row := Row{Line: first + 1, Text: p.trimEnding(text), start: p.rawAt[first], end: p.rawAt[p.next]}
	row.ending = text[len(row.Text):]
	if state != wellFormed {
		row.Problem = "a quoted field is not closed, or has a quote that is not doubled"
	}
	return row, cells, state
}

func (d *Dialect) newline() string {
	if d.LineEnding == "\r" {
		return "\r"
	}
	return "\n"
}

func (d *Dialect) trimEnding(line string) string {
	if rest, ok := strings.CutSuffix(line, d.newline()); ok {
		return strings.TrimSuffix(rest, "\r")
	}
	return line
}

// scan appends the raw cells of the first row of text, and returns the row's length with its line
// ending. A quote inside an unquoted cell is an ordinary character, as it is for spreadsheets.
func (d *Dialect) scan(text string, cells []string) ([]string, int, syntax) {
	lineEnd := -1
	for at := 0; ; {
		from := at
		quoted := strings.HasPrefix(text[at:], `"`)
		for strings.HasPrefix(text[at:], `"`) { // a doubled quote closes and opens again
			i := strings.IndexByte(text[at+1:], '"')
			if i < 0 {
				return cells, 0, unclosedQuote
			}
			at += i + len(`""`)
		}
		if lineEnd <= at {
			lineEnd = len(text)
			if i := strings.Index(text[at:], d.newline()); i >= 0 {
				lineEnd = at + i + 1
			}
		}
		rest, _, more := strings.Cut(d.trimEnding(text[at:lineEnd]), d.Delimiter)
		if quoted && rest != "" {
			return cells, 0, textAfterQuote
		}
		at += len(rest)
		cells = append(cells, text[from:at])
		if !more {
			return cells, lineEnd, wellFormed
		}
		at += len(d.Delimiter)
	}
}

func unquote(cell string) string {
	if !strings.HasPrefix(cell, `"`) {
		return cell
	}
	return strings.ReplaceAll(cell[1:len(cell)-1], `""`, `"`)
}

func (d *Dialect) needsQuotes(text string) bool {
	return strings.ContainsAny(text, "\"\r\n") || strings.Contains(text, d.Delimiter)
}

// quote also quotes a leading U+FEFF, which at the start of a file would be a byte order mark.
func (d *Dialect) quote(text string, always bool) string {
	if always || d.needsQuotes(text) || strings.HasPrefix(text, "\ufeff") {
		return `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
	}
	return text
}
