package sheet

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Line is a row that [ReadLines] has read.
type Line struct {
	// Number is that of the row's first line in the file, from 1.
	Number int
	// Cells have no surrounding spaces, and the last one is not empty.
	Cells []string
}

// Text decodes a file whose encoding is unknown. Its lines end with "\n".
func Text(content []byte) string {
	c := Detect(content).detect(content)
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(FromWindows1252(c.decode(content[len(c.mark):])))
}

// ReadLines returns the rows of a file that is read once, and whose dialect is unknown. Unlike [Parse], it expects no header
// and no columns, so the result includes any title. It leaves out blank rows. The error completes a sentence that starts with
// the file's name.
func ReadLines(content []byte) (lines []Line, err error) {
	text := Text(content)
	if strings.ContainsRune(text, 0) {
		return nil, errors.New("is not a text file; save it as CSV")
	}
	p := newParser([]byte(text), Dialect{})
	if m := separatorLine.FindStringSubmatch(text); m != nil {
		p.Delimiter, p.next = m[1], 1
	} else {
		p.Delimiter = delimiterBelowTitle(text)
	}
	for p.next < p.lines() {
		row, raw, state := p.row()
		if state != wellFormed {
			return nil, fmt.Errorf("is malformed on line %d: %s", row.Line, row.Problem)
		}
		for len(raw) > 0 && isBlank(raw[len(raw)-1:]) {
			raw = raw[:len(raw)-1]
		}
		cells := make([]string, len(raw))
		for i, cell := range raw {
			cells[i] = strings.TrimSpace(unquote(cell))
		}
		if len(cells) > 0 {
			lines = append(lines, Line{row.Line, cells})
		}
	}
	return lines, nil
}

// delimiterBelowTitle returns the delimiter that splits the most rows evenly, wherever in the first lines the table begins.
func delimiterBelowTitle(text string) string {
	const sampleBytes, titleLines = 1 << 16, 10
	p := newParser([]byte(text[:min(len(text), sampleBytes)]), Dialect{})
	best, bestRating := ",", []int{0, 0, 0}
	for ; p.next < min(titleLines, p.lines()); p.next++ {
		for _, delimiter := range []string{"\t", ";", ",", "|"} { // in a tie, the one that texts have less often
			r := p.rate(delimiter)
			if rating := []int{r[1], -p.next, r[2]}; r[1] > 0 && slices.Compare(rating, bestRating) > 0 {
				best, bestRating = delimiter, rating
			}
		}
	}
	return best
}
