// Package markup translates texts with structure between the forms that business
// systems keep them in. In between stands CommonMark with GitHub's tables, task
// lists, strikethrough and alerts, in one canonical spelling (Canonical), so that
// equal texts are equal bytes.
//
// Limits. What CommonMark cannot say (colours, underlining, cells that span) is
// lost when a text is written anew, never when somebody else edits another field.
// Whole parts that only one system knows (macros, media, embedded pages) leave it
// as a link that names them, and come back in their own form when the text is
// written there again: see Write. Names of people reach nobody who was not named
// in that text before. Line breaks are kept as typed.
//
// The package is pure. Its functions are safe for concurrent use, never panic, and
// take any text.
package markup

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Format is how a system spells structure.
type Format string

// Formats.
const (
	Markdown Format = "markdown" // CommonMark, GFM
	HTML     Format = "html"
	ADF      Format = "adf"     // Atlassian's document format, JSON
	Wiki     Format = "wiki"    // Jira's wiki markup
	Textile  Format = "textile" // Redmine
	Plain    Format = "plain"   // none: structure is only shown
)

// BytesMax bounds a text, in any form.
const BytesMax = 1 << 20

// Errors, to be matched with errors.Is.
var (
	ErrFormat    = errors.New("unknown markup")
	ErrMalformed = errors.New("malformed markup") // only ADF has grammar that can be broken
	ErrSize      = errors.New("text is too long")
)

// Formats lists them in the order of their declaration.
func Formats() []Format { return []Format{Markdown, HTML, ADF, Wiki, Textile, Plain} }

// form is one format's way from and to a tree.
type form struct {
	// read takes a text apart. What it leaves to its own system goes into keep.
	read func(text string, keep *kept) ([]node, error)
	// write spells normal blocks; had is what the text had that only its system
	// knows.
	write func(blocks []node, had *kept) string
}

var forms = map[Format]form{
	Markdown: {readMarkdown, writeMarkdown},
	HTML:     {readHTML, writeHTML},
	ADF:      {readADF, writeADF},
	Wiki:     {readWiki, writeWiki},
	Textile:  {readTextile, writeTextile},
	Plain:    {readPlain, writePlain},
}

// Read returns what a system shows as canonical CommonMark. Errors: ErrFormat,
// ErrSize, ErrMalformed.
func Read(f Format, text string) (string, error) {
	blocks, err := parse(f, text, &kept{})
	if err != nil {
		return "", err
	}
	return spell(blocks), nil
}

// Write returns CommonMark as a system wants it. shown is the text that stands
// there now, "" if there is none: what only that system knows (macros, media, people
// who are told) comes from it, where markdown still has its place. Reading the result
// back gives the same CommonMark, or, where the system cannot say something, a text
// that stays the same from then on. Errors: ErrFormat, ErrSize; a malformed shown
// counts as none.
func Write(f Format, markdown, shown string) (string, error) {
	blocks, err := parse(Markdown, markdown, &kept{})
	if err != nil {
		return "", err
	}
	had := &kept{}
	if _, err := parse(f, shown, had); errors.Is(err, ErrFormat) {
		return "", err
	}
	return forms[f].write(blocks, had), nil
}

// Canonical returns the one spelling of a CommonMark text. Errors: ErrSize.
func Canonical(markdown string) (string, error) { return Read(Markdown, markdown) }

// Literal returns CommonMark of one line that shows text as it stands, wherever among
// words it is put.
func Literal(text string) string {
	return (&speller{care: all}).inlines(oneLine([]node{textOf(text)}))
}

// lineEnds makes one of the three line endings that CommonMark knows.
var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

func parse(f Format, text string, keep *kept) ([]node, error) {
	form, ok := forms[f]
	if !ok {
		return nil, fmt.Errorf("%w %q: known are %v", ErrFormat, f, Formats())
	}
	if len(text) > BytesMax {
		return nil, fmt.Errorf("%w: %d bytes, limit %d", ErrSize, len(text), BytesMax)
	}
	blocks, err := form.read(lineEnds.Replace(text), keep)
	if err != nil {
		return nil, err
	}
	return normal(blocks), nil
}

// Supports reports whether f is a known format.
func Supports(f Format) bool { return slices.Contains(Formats(), f) }
