package sheet

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
)

// Charset is a character encoding in which each line can be decoded by itself. The zero Charset is UTF-8
// without a byte order mark.
type Charset struct {
	encoding encoding.Encoding // nil for UTF-8
	mark     string
	name     string
}

var (
	// MarkedUTF8 is UTF-8 with a byte order mark, by which Excel recognizes it.
	MarkedUTF8 = Charset{nil, "\xef\xbb\xbf", "utf-8-bom"}
	utf16LE    = Charset{unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), "\xff\xfe", "utf-16"}
	utf16BE    = Charset{unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), "\xfe\xff", "utf-16be"}
)

// Name returns the name for LookupCharset.
func (c Charset) Name() string { return cmp.Or(c.name, "utf-8") }

// IsUnicode reports whether the Charset has all characters.
func (c Charset) IsUnicode() bool { return strings.HasPrefix(c.Name(), "utf-") }

// LookupCharset returns the Charset with an IANA or WHATWG name, or utf-8-bom. It reports false for an
// unknown name, for encodings with shift states, and for those that are neither UTF-16 nor based on ASCII.
func LookupCharset(name string) (Charset, bool) {
	switch name = strings.ToLower(name); name {
	case "", "utf-8", "utf8":
		return Charset{}, true
	case "utf-8-bom":
		return MarkedUTF8, true
	case "utf-16", "utf-16le":
		return utf16LE, true
	case "utf-16be":
		return utf16BE, true
	}
	e, err := ianaindex.IANA.Encoding(name)
	if err != nil || e == nil {
		if e, err = htmlindex.Get(name); err != nil {
			return Charset{}, false
		}
	}
	const ascii = "\r\n\",;~a"
	c := Charset{encoding: e, name: name}
	encoded, ok := c.encode(ascii)
	canonical, _ := htmlindex.Name(e)
	return c, ok && string(encoded) == ascii && canonical != "iso-2022-jp" && canonical != "replacement"
}

// detect returns the Charset of content: that of its byte order mark, or else c without a mark.
func (c Charset) detect(content []byte) Charset {
	for _, marked := range []Charset{MarkedUTF8, utf16LE, utf16BE} {
		if bytes.HasPrefix(content, []byte(marked.mark)) {
			return marked
		}
	}
	if c.encoding == nil {
		return Charset{}
	}
	return Charset{encoding: c.encoding, name: c.name}
}

// codePages are the encodings in which spreadsheets save a plain CSV file, the most common first.
var codePages = []string{
	"windows-1252", "windows-1250", "windows-1251", "windows-1253", "windows-1254", "windows-1255", "windows-1256", "windows-1257",
	"macintosh", "ibm850", "shift_jis", "gbk", "big5", "euc-kr",
}

// Recognize returns c, or UTF-8 if content is evidently in that.
func (c Charset) Recognize(content []byte) Charset {
	wide := strings.HasPrefix(c.name, "utf-16")
	if wide && !bytes.Contains(content, []byte{0}) || !wide && utf8.Valid(content) && !IsASCII(content) {
		return Charset{}.detect(content)
	}
	return c.detect(content)
}

// GuessCodePage returns the encoding of content that is not valid UTF-8, and has no byte order mark. It is the
// one in which the start of content has most of the given words, and otherwise Windows-1252. It is UTF-8 if
// only some cells were typed in another encoding.
func GuessCodePage(content []byte, words []string) Charset {
	start := content[:min(len(content), 1<<20)]
	names := codePages
	if !IsASCII(bytes.ToValidUTF8(start, nil)) {
		names = append([]string{"utf-8"}, names...)
	}
	best, most := Charset{}, -1
	for _, name := range names {
		c, _ := LookupCharset(name)
		found := 0
		for _, word := range words {
			if raw, ok := c.encode(word); ok && bytes.Contains(start, raw) {
				found++
			}
		}
		if found > most {
			best, most = c, found
		}
	}
	return best
}

// Detect returns the likely encoding of a file without a byte order mark, about which nothing else is known.
func Detect(content []byte) Charset {
	switch {
	case len(content) > 1 && content[0] != 0 && content[1] == 0:
		return utf16LE
	case len(content) > 1 && content[0] == 0 && content[1] != 0:
		return utf16BE
	case utf8.Valid(content):
		return Charset{}
	}
	return GuessCodePage(content, nil)
}

// IsASCII reports whether content has only ASCII characters.
func IsASCII(content []byte) bool {
	return !slices.ContainsFunc(content, func(b byte) bool { return b >= utf8.RuneSelf })
}

// FromWindows1252 returns text with the bytes that are not valid UTF-8 read as Windows-1252.
func FromWindows1252(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	var out strings.Builder
	for at, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[at:], string(r)) {
			r = charmap.Windows1252.DecodeByte(text[at])
		}
		out.WriteRune(r)
	}
	return out.String()
}

// decode keeps invalid bytes in UTF-8, and replaces them with U+FFFD in other encodings.
func (c Charset) decode(raw []byte) string {
	if c.encoding == nil {
		return string(raw)
	}
	text, err := c.encoding.NewDecoder().Bytes(raw)
	if err != nil {
		return string(utf8.RuneError)
	}
	return string(text)
}

func (c Charset) encode(text string) ([]byte, bool) {
	if c.encoding == nil {
		return []byte(text), true
	}
	raw, err := c.encoding.NewEncoder().Bytes([]byte(text))
	return raw, err == nil
}

// CanEncode reports whether text would be read back unchanged.
func (c Charset) CanEncode(text string) bool {
	raw, ok := c.encode(text)
	return ok && c.decode(raw) == text
}

// lineLength returns the length of the first line of raw, including newline, which is one code unit.
func lineLength(raw, newline []byte) int {
	for from := 0; ; from++ {
		i := bytes.Index(raw[from:], newline)
		if i < 0 {
			return len(raw)
		}
		if from += i; from%len(newline) == 0 {
			return from + len(newline)
		}
	}
}
