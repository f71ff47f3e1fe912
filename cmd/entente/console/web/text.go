package web

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/dustin/go-humanize"
	"golang.org/x/net/html"

	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/cmd/entente/display"
)

// isHiddenControl reports whether r is invisible and can reorder or hide the text around it.
func isHiddenControl(r rune) bool {
	return unicode.Is(unicode.Bidi_Control, r) || unicode.IsControl(r) && r != '\n' && r != '\r' && r != '\t'
}

// revealControls replaces each hidden control character with its code point.
func revealControls(text string) string {
	if !strings.ContainsFunc(text, isHiddenControl) {
		return text
	}
	var out strings.Builder
	for _, r := range text {
		if isHiddenControl(r) {
			fmt.Fprintf(&out, "[%U]", r)
		} else {
			out.WriteRune(r)
		}
	}
	return out.String()
}

// revealControlsInHTML applies revealControls to a page's text and attributes. It leaves the values
// of form controls unchanged, because they are sent back.
func revealControlsInHTML(page []byte) []byte {
	if !bytes.ContainsFunc(page, isHiddenControl) {
		return page
	}
	var out bytes.Buffer
	inTextarea := false
	for tokens := html.NewTokenizer(bytes.NewReader(page)); ; {
		kind := tokens.Next()
		raw := string(tokens.Raw())
		switch token := tokens.Token(); {
		case kind == html.ErrorToken:
			return out.Bytes()
		case kind == html.TextToken && !inTextarea:
			raw = revealControls(raw)
		case kind == html.StartTagToken || kind == html.EndTagToken:
			inTextarea = kind == html.StartTagToken && token.Data == "textarea"
			if strings.ContainsFunc(raw, isHiddenControl) {
				for i, attribute := range token.Attr {
					if attribute.Key != "value" {
						token.Attr[i].Val = revealControls(attribute.Val)
					}
				}
				raw = token.String()
			}
		}
		out.WriteString(raw)
	}
}

func inertCell(text string) string { return display.InertCell(revealControls(text)) }

// Sentence capitalizes text and ends it with a period, unless it is empty or has an ending.
func Sentence(text string) string {
	if text = inboxtext.Capitalize(text); text == "" || strings.ContainsAny(text[len(text)-1:], ".!?") {
		return text
	}
	return text + "."
}

// Number formats an integer of any type with thousands separators.
func Number(n any) string {
	digits := fmt.Sprint(n)
	for i := len(digits) - 3; i > 0 && digits[i-1] != '-'; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// Count returns an integer of any type with a noun, such as "2 records". The default plural is the
// noun with an "s".
func Count(n any, noun string, plural ...string) string {
	switch number := Number(n); {
	case number == "1":
		return "1 " + noun
	case len(plural) > 0:
		return number + " " + plural[0]
	default:
		return number + " " + noun + "s"
	}
}

// Bytes formats a size, an integer of any type, in decimal units, such as "1.2 MB".
func Bytes(n any) string {
	size, _ := strconv.ParseUint(fmt.Sprint(n), 10, 64) // no size is negative
	return humanize.Bytes(size)
}

// Duration formats d in one unit, such as "5 minutes".
func Duration(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < time.Second:
		return "less than a second"
	case d < time.Minute:
		return Count(int64(d/time.Second), "second")
	case d < 2*time.Hour:
		return Count(int64(d/time.Minute), "minute")
	case d < 2*day:
		return Count(int64(d/time.Hour), "hour")
	}
	return Count(int64(d/day), "day")
}

// Ago formats t relative to now, such as "9 min ago" or "in 2 days". A time before the last 24 hours is a date in UTC, such
// as "Dec 22", which has its year if that could be in doubt.
func Ago(t, now time.Time) string {
	switch d := now.Sub(t); {
	case d.Abs() < 5*time.Second:
		return "just now"
	case d < 0:
		return "in " + shortDuration(d.Abs())
	case d < dateAge:
		return shortDuration(d) + " ago"
	case d < yearAge:
		return t.UTC().Format("Jan 2")
	default:
		return t.UTC().Format("Jan 2, 2006")
	}
}

// From these ages on, a time is shown as its date, and with its year.
const (
	dateAge = 24 * time.Hour
	yearAge = 300 * dateAge
)

func shortDuration(d time.Duration) string {
	switch {
	case d >= time.Minute && d < time.Hour:
		return fmt.Sprintf("%d min", d/time.Minute)
	case d >= time.Hour && d < 2*time.Hour:
		return "1 hour"
	}
	return Duration(d)
}

// Heading is like [Sentence], but has no final period.
func Heading(text string) string { return strings.TrimSuffix(Sentence(text), ".") }
