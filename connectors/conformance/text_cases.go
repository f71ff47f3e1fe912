package conformance

import (
	"cmp"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt/value"
)

// longText returns Markdown as a value for Fields.Long.
func (s *session) longText(markdown string) value.Value {
	return value.Text(encode(s.schema[s.Fields.Long].Format, markdown))
}

// roundTrip writes a text to a field and returns the text that is read back. If the system rewrites
// the text, that must be declared and must be idempotent.
func (c *check) roundTrip(key connectors.Key, field, text string) string {
	format := c.schema[field].Format
	store := func(text string) string {
		c.update(key, textValue(field, text))
		return c.read(key).Fields[field].AsText()
	}
	got := store(text)
	switch {
	case c.unchanged(format, text, got):
	case !c.normalizes(field):
		c.errorf("a text of %d bytes is read back with %d bytes and differs at byte %d; add %q to Normalizes, or undo the change in the connector",
			len(text), len(got), commonPrefix(text, got), field)
	case !c.unchanged(format, got, store(got)):
		c.errorf("writing back the value of %q changes it again; normalization must be idempotent", field)
	}
	return got
}

func commonPrefix(a, b string) int {
	i := 0
	for i < min(len(a), len(b)) && a[i] == b[i] {
		i++
	}
	return i
}

func testTextUnicode(c *check) {
	const (
		astral = "𝄞😀"
		text   = "Grüße 你好 " + astral + " e\u0301 <b>&amp;</b> \"quoted\" \\n %s {{x}}"
	)
	literal := func(f connectors.TextFormat) string {
		if needsEncoding(f) {
			return encode(f, markup.Literal(text))
		}
		return text
	}
	wantAstral := func(where string, f connectors.TextFormat, got string) {
		if !utf8.ValidString(got) || !strings.Contains(c.decode(f, got), astral) {
			c.errorf("%s loses characters outside the Basic Multilingual Plane", where)
		}
	}
	key := c.create(nil)
	for _, name := range []string{c.Fields.Text, c.Fields.Long} {
		if format := c.schema[name].Format; name != "" {
			wantAstral("the field "+name, format, c.roundTrip(key, name, literal(format)))
		}
	}
	if comments := c.commentCaps; comments.Add {
		body := literal(comments.Format)
		c.write(addWrite(key, connectors.Comments, connectors.EntryInput{Body: body}))
		got := c.entries(key, connectors.Comments, 1)[0]
		wantAstral("a comment", got.Format, got.Body)
		if got.Format == comments.Format && !c.unchanged(got.Format, body, got.Body) && !c.normalizes(string(connectors.Comments)) {
			c.errorf("a comment is read back changed, but Normalizes lacks %q", connectors.Comments)
		}
	}
}

func testTextLarge(c *check) {
	const line = "0123456789 abcde "
	field := c.schema[c.Fields.Long]
	size := min(cmp.Or(c.Fields.MaxLongBytes, 32<<10), cmp.Or(field.MaxLength, 32<<10))
	size -= len(encode(field.Format, "end")) // a limit may include the markup
	text := encode(field.Format, strings.Repeat(line, max(size, 0)/len(line))+"end")
	if got := c.roundTrip(c.create(nil), c.Fields.Long, text); !strings.HasSuffix(c.decode(field.Format, got), "end") {
		c.errorf("%q truncates a text of %d bytes without an error", c.Fields.Long, len(text))
	}
}

func testTextMarkup(c *check) {
	const text = "one\r\ntwo\nthree\n\n  indented\ttab\n* item\n**bold** _em_ `code`\n| a | b |\n"
	c.roundTrip(c.create(nil), c.Fields.Long, c.longText(text).AsText())
}

// testTextLimits writes texts of exactly the declared length, including markup.
func testTextLimits(c *check) {
	const largest = 512 << 10 // below markup.MaxBytes
	ofLength := func(f connectors.TextFormat, n int) string {
		return encode(f, strings.Repeat("x", max(1, min(n, largest)-len(encode(f, "x"))+1)))
	}
	wantComplete := func(where string, written, got string) {
		if strings.Count(got, "xx") < strings.Count(written, "xx") {
			c.errorf("%s truncates a text of the declared MaxLength", where)
		}
	}
	key, limited := c.create(nil), false
	for _, name := range []string{c.Fields.Text, c.Fields.Long} {
		if f := c.schema[name]; f.MaxLength > 0 {
			limited = true
			text := ofLength(f.Format, f.MaxLength)
			c.must("writing the declared MaxLength to "+name, c.tryWrite(updateWrite(key, textValue(name, text))))
			wantComplete("the field "+name, text, c.read(key).Fields[name].AsText())
		}
	}
	if comments := c.commentCaps; comments.Add && comments.MaxLength > 0 {
		limited = true
		body := ofLength(comments.Format, comments.MaxLength)
		c.must("adding a comment of the declared MaxLength", c.tryWrite(addWrite(key, connectors.Comments, connectors.EntryInput{Body: body})))
		wantComplete("a comment", body, c.entries(key, connectors.Comments, 1)[0].Body)
	}
	if !limited {
		c.skip("the object declares no MaxLength for these fields or for comments")
	}
}

// testTextLimitsMultibyte fills Fields.Text and a comment to their declared limits with three-byte characters.
func testTextLimitsMultibyte(c *check) {
	const character, longest = "漢", 64 << 10
	// fill leaves room for the given number of characters of ASCII markup.
	fill := func(maxLength, maxBytes, markup int) string {
		n := min(cmp.Or(maxLength, longest)-markup, (cmp.Or(maxBytes, longest*len(character))-markup)/len(character), longest)
		return strings.Repeat(character, max(1, n))
	}
	f, comments := c.schema[c.Fields.Text], c.commentCaps
	fieldLimited, commentLimited := f.MaxLength > 0 || f.MaxBytes > 0, comments.Add && (comments.MaxLength > 0 || comments.MaxBytes > 0)
	if !fieldLimited && !commentLimited {
		c.skip("the object declares no limit for Fields.Text or for comments")
	}
	key := c.create(nil)
	if fieldLimited {
		text := fill(f.MaxLength, f.MaxBytes, 0)
		c.must("writing a text within the declared limits; declare MaxBytes if the system counts bytes",
			c.tryWrite(updateWrite(key, textValue(f.Name, text))))
		if c.read(key).Fields[f.Name].AsText() != text {
			c.errorf("the field %q truncates a text within its declared limits; declare MaxBytes if the system counts bytes", f.Name)
		}
	}
	if commentLimited {
		text := fill(comments.MaxLength, comments.MaxBytes, len(encode(comments.Format, "x"))-1)
		c.must("adding a comment within the declared limits; declare MaxBytes if the system counts bytes",
			c.tryWrite(addWrite(key, connectors.Comments, connectors.EntryInput{Body: encode(comments.Format, text)})))
		if !strings.Contains(c.entries(key, connectors.Comments, 1)[0].Body, text) {
			c.errorf("a comment within the declared limits is truncated; declare MaxBytes if the system counts bytes")
		}
	}
}
