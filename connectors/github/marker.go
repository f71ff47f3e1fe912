package github

import (
	"fmt"
	"net/url"
	"regexp"
	"strconv"
)

// marker is an HTML comment at the end of an issue's or a comment's text. GitHub
// does not display it, and has no other place for a correlation key.
//
// Anybody can write one, so a marker counts only in a text whose author is the
// connection's account. Only the last one counts, so that a partner cannot plant
// one in a text that we post.
type marker struct {
	correlation string
	file        *file // set if the comment stands for an attachment
}

// file describes an attachment. asset is 0 for an empty file.
type file struct {
	asset, bytes int64
	name, media  string
}

// GitHub's editor turns line endings into CRLF.
var markerPattern = regexp.MustCompile(`(?:\n\n|\r\n\r\n)?<!-- entente:([0-9a-f]{32})?(?: file:(\d{1,18}):(\d{1,18}):([^\s:>]*):([^\s:>]*))? -->`)

// maxText is GitHub's limit for a body, less the room for a marker.
const maxText = 65536 - len("\n\n<!-- entente: -->") - 32

// appendTo returns text with the marker. An empty marker is needed only to override text that looks
// like a marker.
func (m marker) appendTo(text string) string {
	if m == (marker{}) && !markerPattern.MatchString(text) {
		return text
	}
	if text != "" {
		text += "\n\n"
	}
	text += "<!-- entente:" + m.correlation
	if f := m.file; f != nil {
		text += fmt.Sprintf(" file:%d:%d:%s:%s", f.asset, f.bytes, url.QueryEscape(f.name), url.QueryEscape(f.media))
	}
	return text + " -->"
}

// cutMarker returns body without its marker, and the marker. It leaves the text
// of any author but self alone.
func cutMarker(body string, author user, self string) (string, marker) {
	if !author.is(self) {
		return body, marker{}
	}
	all := markerPattern.FindAllStringIndex(body, -1)
	if all == nil {
		return body, marker{}
	}
	start, end := all[len(all)-1][0], all[len(all)-1][1]
	parts := markerPattern.FindStringSubmatch(body[start:end])
	m := marker{correlation: parts[1]}
	if parts[2] != "" {
		// The pattern admits only numbers that fit. A damaged name reads as empty.
		m.file = &file{}
		m.file.asset, _ = strconv.ParseInt(parts[2], 10, 64)
		m.file.bytes, _ = strconv.ParseInt(parts[3], 10, 64)
		m.file.name, _ = url.QueryUnescape(parts[4])
		m.file.media, _ = url.QueryUnescape(parts[5])
	}
	return body[:start] + body[end:], m
}
