package mapping

import (
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors/markup"
)

// This file tidies the names of files in received comments. A system that cannot display an image in a comment would show the
// file's name or a label instead.

var loneImage = regexp.MustCompile(`^!\[[^\]\n]*\]\([^\s)]+\)$`)

// WithoutFileNames removes from the end of a comment the paragraphs that would show only the name of a file. text is CommonMark,
// and isFile reports whether a name is that of a file. The first paragraph always stays. A name in the middle of the text stays
// too, because it tells the reader where the file belongs.
func (r CollectionRule) WithoutFileNames(text string, isFile func(name string) bool) string {
	for {
		at := strings.LastIndex(text, "\n\n")
		if at <= 0 {
			return text
		}
		if name := r.soleName(strings.TrimSuffix(text[at+2:], "\n")); name == "" || !isFile(name) {
			return text
		}
		text = text[:at]
	}
}

// soleName returns the text of a paragraph that may be just a file name, or else "". For a paragraph without markup, the result
// is the paragraph's text. For a paragraph that has only an image, the result is the image's file name, but only if the system's
// format cannot display the image before its file exists.
func (r CollectionRule) soleName(paragraph string) string {
	if names := markup.ImageNames(paragraph); len(names) == 1 && loneImage.MatchString(paragraph) {
		if format := r.formatOf(""); format == markup.Plain || format == markup.ADF {
			return names[0]
		}
		return ""
	}
	name, err := markup.VisibleText(markup.Markdown, paragraph)
	if err != nil {
		return ""
	}
	if literal, err := markup.Read(markup.Plain, name); err != nil || literal != paragraph {
		return ""
	}
	return name
}

// rewordImageLabels replaces labels such as "[attachment: shot.png]" in plain with "(attached: shot.png)". plain is the
// rendering of markdown as plain text, and only the labels for the images in markdown are replaced.
func rewordImageLabels(plain, markdown string) string {
	for _, name := range markup.ImageNames(markdown) {
		label, err := regexp.Compile(`\[attachment: (?:[^\]\n]* \()?` + regexp.QuoteMeta(name) + `\)?\]`)
		if err == nil {
			plain = label.ReplaceAllLiteralString(plain, "(attached: "+name+")")
		}
	}
	return plain
}
