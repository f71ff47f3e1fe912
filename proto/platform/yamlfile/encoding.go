package yamlfile

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// UTF8 returns the content of a file as UTF-8 without a byte order mark. Windows tools save files with such a mark, or as UTF-16.
// [Parse] and [Split] convert their input themselves, so only code that searches or edits a file's bytes needs this.
func UTF8(src []byte) []byte {
	if len(src) == 0 || src[0] < utf8.RuneSelf { // most files need no copy
		return src
	}
	text, _, _ := transform.Bytes(unicode.BOMOverride(transform.Nop), src) // the decoders replace what is invalid
	return text
}

// SetInFile is like [Set] for the content of a file, whose lines may also end with CR LF.
func SetInFile(src []byte, value string, path ...string) ([]byte, error) {
	src = UTF8(src)
	text, err := Set(strings.ReplaceAll(string(src), "\r\n", "\n"), value, path...)
	if bytes.Contains(src, []byte("\r\n")) {
		text = strings.ReplaceAll(text, "\n", "\r\n")
	}
	return []byte(text), err
}

// diagnoseEncoding returns a finding, without a code, for the first line that is not UTF-8 text, or nil.
func diagnoseEncoding(src []byte) *Finding {
	for i, line := range bytes.Split(src, []byte("\n")) {
		if !utf8.Valid(line) || bytes.Contains(line, []byte{0}) {
			return &Finding{Line: i + 1, Column: 1, Message: "this line is not in the encoding UTF-8", Suggestion: "save the file as UTF-8"}
		}
	}
	return nil
}
