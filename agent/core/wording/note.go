package wording

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
)

// Note is a comment that Entente writes for a ticket's users.
type Note []Block

// Block is a paragraph of a [Note], or a value that the note quotes verbatim.
type Block struct {
	text    string
	isValue bool
}

// Paragraph returns a note that consists of one text in CommonMark.
func Paragraph(text string) Note { return Note{{text: text}} }

func paragraph(format string, args ...any) Block {
	return Block{text: Sentence(fmt.Sprintf(format, args...))}
}

func quote(text string) Block { return Block{text: text, isValue: true} }

// Render returns the note in the format of a system's comments. Quoted values are shortened until the note fits the system's
// length limit. finish is applied to the CommonMark before the conversion, for example to add the hidden note mark by which the
// agent recognizes its notes.
func (n Note) Render(caps connectors.CollectionCapabilities, finish func(markdown string) string) (string, error) {
	format := cmp.Or(markup.Format(caps.Format), markup.Plain)
	for limit := maxValueLength; limit >= minValueLength; limit /= 2 {
		blocks := make([]string, len(n))
		for i, b := range n {
			if blocks[i] = b.text; b.isValue {
				blocks[i] = codeBlock(clip(b.text, limit))
			}
		}
		text, err := markup.Write(format, finish(strings.Join(blocks, "\n\n")), "")
		fits := (caps.MaxLength == 0 || utf8.RuneCountInString(text) <= caps.MaxLength) && (caps.MaxBytes == 0 || len(text) <= caps.MaxBytes)
		if err == nil && fits {
			return text, nil
		}
	}
	return "", errors.New("the note does not fit the system's format and length limit for comments")
}

// codeBlock returns CommonMark in which no system interprets mentions, macros or links.
func codeBlock(text string) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, text)
	if strings.TrimSpace(text) == "" {
		return "(empty)"
	}
	fence := "```"
	for strings.Contains(text, fence) {
		fence += fence
	}
	return fence + "\n" + text + "\n" + fence
}
