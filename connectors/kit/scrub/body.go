package scrub

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"regexp"
	"strings"
	"unicode/utf8"
)

// Removed returns the text that stands for a body of n bytes of which nothing is kept.
func Removed(n int64) string { return fmt.Sprintf("(%d bytes removed)", n) }

// Body scrubs the body of a request or a response. In that of a failure, the connector's words are kept, so that
// the vendor's reason stays recognizable. Of files, pages and unknown formats, only the size is kept.
func (s *Scrubber) Body(contentType string, body []byte, failure bool) string {
	media, _, _ := mime.ParseMediaType(contentType) // "" if it is invalid
	base, removed := roleData, Removed(int64(len(body)))
	if failure || listOfMessages.Match(body) {
		base = roleCode
	}
	switch content := bytes.Trim(body, "\uFEFF \t\r\n"); {
	case len(content) == 0:
		return ""
	case !utf8.Valid(content) && !strings.Contains(media, "json"):
		return removed
	case json.Valid(content):
		var indented bytes.Buffer
		_ = json.Indent(&indented, s.json(content, base), "", " ") // it is valid
		return indented.String()
	case strings.HasPrefix(http.DetectContentType(content), "text/html"):
		return "<html>" + removed + "</html>"
	case media == "application/x-www-form-urlencoded":
		return s.form(string(content), true)
	case strings.HasSuffix(media, "xml"):
		return s.xml(content, base)
	case media == "text/calendar":
		return s.calendar(string(content))
	case media == "text/csv":
		return csvCell.ReplaceAllStringFunc(string(content), s.Value)
	case strings.Contains(media, "json"): // it must stay invalid
		return "{" + removed
	case failure:
		return s.Message(string(content))
	}
	return removed
}

var (
	csvCell = regexp.MustCompile(`[^",\r\n]+`)
	// listOfMessages matches the start of Request Tracker's response to an update.
	listOfMessages = regexp.MustCompile(`^\s*\[\s*"`)
)

// Settings scrubs the JSON of options, a scope or a cursor. It keeps numbers and timestamps.
func (s *Scrubber) Settings(document []byte) string {
	if !json.Valid(document) {
		return s.Value(string(document))
	}
	return string(s.json(document, roleSetting))
}

// json scrubs a valid document. It keeps the order of members, and the type of every value.
func (s *Scrubber) json(document []byte, base role) []byte {
	d := json.NewDecoder(bytes.NewReader(document))
	d.UseNumber()
	return s.appendJSON(nil, d, base, base)
}

func (s *Scrubber) appendJSON(out []byte, d *json.Decoder, r, base role) []byte {
	t, _ := d.Token() // the document is valid
	switch t := t.(type) {
	case string:
		return appendString(out, s.text(t, r))
	case json.Number:
		mantissa, exponent, scientific := strings.Cut(strings.ToLower(t.String()), "e")
		if out = append(out, s.number(mantissa, r)...); scientific {
			out = append(out, "e"+exponent...)
		}
		return out
	case bool:
		return fmt.Append(out, t)
	case json.Delim:
		out = append(out, byte(t))
		for first := true; d.More(); first = false {
			if !first {
				out = append(out, ',')
			}
			inner := r
			if t == '{' {
				key, _ := d.Token()
				name, _ := key.(string)
				out, inner = append(appendString(out, s.memberName(name, base)), ':'), s.roleOf(name, r, base)
			}
			out = s.appendJSON(out, d, inner, base)
		}
		end, _ := d.Token()
		return fmt.Append(out, end)
	}
	return append(out, "null"...)
}

// memberName scrubs the name of a member like a value, because it may be one. In a cursor, numbers are ids.
func (s *Scrubber) memberName(name string, base role) string {
	if base == roleSetting {
		return s.ID(name)
	}
	return s.Value(name)
}

func appendString(out []byte, text string) []byte {
	b := bytes.NewBuffer(out)
	e := json.NewEncoder(b)
	e.SetEscapeHTML(false)
	_ = e.Encode(text) // a string always encodes
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

var (
	statusLine = regexp.MustCompile(`^HTTP/1\.[01] \d{3}\b`)
	namespace  = regexp.MustCompile(`^(?:DAV:|urn:ietf:params:xml:ns:c[a-z]+dav|http://calendarserver\.org/ns/)$`)
	escapeXML  = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", `"`, "&quot;", "\r", "&#13;")
)

// xml scrubs a document, and drops its comments. An invalid one stays invalid.
func (s *Scrubber) xml(document []byte, base role) string {
	var out strings.Builder
	r := base
	for d := xml.NewDecoder(bytes.NewReader(document)); ; {
		t, err := d.RawToken()
		if errors.Is(err, io.EOF) {
			return out.String()
		}
		if err != nil {
			return out.String() + "<" + Removed(int64(len(document))-d.InputOffset())
		}
		switch t := t.(type) {
		case xml.StartElement:
			out.WriteString("<" + s.xmlName(t.Name))
			for _, a := range t.Attr {
				fmt.Fprintf(&out, ` %s="%s"`, s.xmlName(a.Name), escapeXML.Replace(s.xmlText(a.Value, roleData)))
			}
			out.WriteString(">")
			r = s.roleOf(t.Name.Local, roleData, base)
		case xml.EndElement:
			out.WriteString("</" + s.xmlName(t.Name) + ">")
			r = roleData
		case xml.CharData:
			out.WriteString(escapeXML.Replace(s.xmlText(string(t), r)))
		}
	}
}

func (s *Scrubber) xmlName(n xml.Name) string {
	if n.Space == "" {
		return s.Value(n.Local)
	}
	return s.Value(n.Space) + ":" + s.Value(n.Local)
}

func (s *Scrubber) xmlText(text string, r role) string {
	switch trimmed := strings.TrimSpace(text); {
	case namespace.MatchString(text):
		return text
	case statusLine.MatchString(trimmed):
		return statusLine.FindString(trimmed) + " Status"
	case strings.HasPrefix(trimmed, "BEGIN:VCALENDAR"):
		return s.calendar(trimmed)
	case trimmed == "":
		return text
	default:
		return s.text(trimmed, r)
	}
}

var (
	foldedLine   = regexp.MustCompile(`\r?\n[ \t]`)
	calendarLine = regexp.MustCompile(`^([A-Za-z-]+)((?:;(?:"[^"]*"|[^":])*)?):(.*)$`)
	calendarPart = regexp.MustCompile(`([A-Za-z-]+)=("[^"]*"|[^;]*)|[^;]+`)
	calendarTime = regexp.MustCompile(`^(?:\d{8}(?:T\d{6}Z?)?,?)+$`)
	calendarSpan = regexp.MustCompile(`^[+-]?P[\dWDTHMS]+$|^[+-]\d{4}$|^\d\.\d$`)
	calendarDay  = regexp.MustCompile(`\d{8}`)
)

// calendar scrubs iCalendar (RFC 5545). All events move to one day.
func (s *Scrubber) calendar(text string) string {
	var out strings.Builder
	for line := range strings.Lines(foldedLine.ReplaceAllString(text, "")) {
		m := calendarLine.FindStringSubmatch(strings.TrimRight(line, "\r\n"))
		if m == nil {
			out.WriteString(s.prose(line))
			continue
		}
		out.WriteString(s.Value(m[1]) + s.calendarParts(m[2]) + ":" + s.calendarValue(m[1], m[3]) + "\r\n")
	}
	return out.String()
}

// calendarParts scrubs parameters, or the parts of a recurrence rule.
func (s *Scrubber) calendarParts(text string) string {
	return calendarPart.ReplaceAllStringFunc(text, func(part string) string {
		name, v, ok := strings.Cut(part, "=")
		if !ok {
			return s.Value(part)
		}
		return s.Value(name) + "=" + s.calendarValue(name, v)
	})
}

func (s *Scrubber) calendarValue(name, text string) string {
	switch address, isAddress := strings.CutPrefix(text, "mailto:"); {
	case isAddress:
		return "mailto:" + s.text(address, rolePersonal)
	case name == "RRULE":
		return s.calendarParts(text)
	case calendarSpan.MatchString(text), calendarTime.MatchString(text) && (name == "DTSTAMP" || name == "CREATED" || name == "LAST-MODIFIED"):
		return text
	case calendarTime.MatchString(text):
		return calendarDay.ReplaceAllString(digit.ReplaceAllString(text, "0"), "20000101")
	case name == "TZID":
		return s.text(text, roleZone)
	case name == "CN":
		return s.text(text, rolePersonal)
	}
	return s.Value(text)
}
