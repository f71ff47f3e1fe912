package yamlfile

import (
	"bytes"
	"regexp"
)

var (
	separator = regexp.MustCompile(`^---[ \t]*(#.*)?\r?\n?$`)
	noContent = regexp.MustCompile(`^(\x{feff})?(\s*#.*|%YAML .*|\s*)\r?\n?$`)
)

// Split returns the YAML documents of a file, which are separated by lines of "---". Each is
// preceded by one empty line for each earlier line of the file, so that the positions in findings
// are those of the file. A file with at most one document is only converted by [UTF8].
func Split(src []byte) [][]byte {
	if src = UTF8(src); len(src) > MaxBytes {
		return [][]byte{src} // Parse reports it
	}
	var docs [][]byte
	var doc []byte
	hasContent, lines := false, 0
	for line := range bytes.Lines(src) {
		lines++
		if !separator.Match(line) {
			doc, hasContent = append(doc, line...), hasContent || !noContent.Match(line)
			continue
		}
		if hasContent {
			docs, doc, hasContent = append(docs, doc), bytes.Repeat([]byte{'\n'}, lines-1), false
		}
		doc = append(doc, line[len("---"):]...) // a comment stays with the next document
	}
	if hasContent {
		docs = append(docs, doc)
	} else if len(docs) > 0 {
		docs[len(docs)-1] = append(docs[len(docs)-1], bytes.TrimLeft(doc, "\n")...)
	}
	if len(docs) <= 1 {
		return [][]byte{src}
	}
	return docs
}

// Span returns the offsets of the text of document i of [Split] in src. The text lacks the "---"
// before it, but begins with a comment that follows on that line.
func Span(src []byte, i int) (start, end int) {
	span := Spans(src)[i]
	return span[0], span[1]
}

// Spans returns the [Span] of each document. src must be a result of [UTF8].
func Spans(src []byte) (spans [][2]int) {
	start, end, hasContent := 0, 0, false
	for line := range bytes.Lines(src) {
		switch {
		case !separator.Match(line):
			hasContent = hasContent || !noContent.Match(line)
		case hasContent:
			spans, hasContent, start = append(spans, [2]int{start, end}), false, end+len(line)
			if bytes.ContainsRune(line, '#') {
				start = end + len("---")
			}
		}
		end += len(line)
	}
	if hasContent {
		spans = append(spans, [2]int{start, end})
	}
	if len(spans) <= 1 || len(src) > MaxBytes {
		return [][2]int{{0, len(src)}}
	}
	return spans
}
