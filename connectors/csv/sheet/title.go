package sheet

import "slices"

// MisplacedHeader returns the number of the line that seems to be the header, if a title or other lines precede it.
// Otherwise it returns 0. The header is the line with the columns in d.Key. Without those, it is the first line that has
// at least twice as many texts as the first, and as many cells as the next.
func MisplacedHeader(content []byte, d Dialect) int {
	const searched = 20 // lines
	if d.NoHeader {
		return 0
	}
	content = content[:min(len(content), 1<<16)]
	d.Charset = d.Charset.detect(content)
	d.LineEnding = d.lineEndingOf(content)
	p := newParser(content, d)
	p.chooseDelimiter()
	chosen, titleTexts := p.Delimiter, 0
	cellsAt := func(line int, delimiter string) []string {
		p.Delimiter = delimiter
		cells, _, _ := p.scan(p.text[p.textAt[line]:], nil)
		return cells
	}
	for line := p.next; line < min(p.lines(), searched); line++ {
		if titleTexts == 0 {
			cells := cellsAt(line, chosen)
			if titleTexts = countTexts(cells); d.expects(cells) {
				return 0
			}
			continue
		}
		for _, delimiter := range []string{chosen, ",", ";", "\t", "|"} {
			cells := cellsAt(line, delimiter)
			isWide := countTexts(cells) >= 2*titleTexts && line+1 < p.lines() && len(cellsAt(line+1, delimiter)) == len(cells)
			if d.expects(cells) || len(d.Key) == 0 && isWide && (delimiter == chosen || titleTexts == 1) {
				return line + 1
			}
		}
	}
	return 0
}

func countTexts(cells []string) int {
	return len(slices.DeleteFunc(slices.Clone(cells), func(cell string) bool { return isBlank([]string{cell}) }))
}
