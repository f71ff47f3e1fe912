package rig

import (
	"html"
	"regexp"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/agent/core/wording"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
)

// Any is an argument for a function of package wording, in place of a name or a value that the test does not know. [Shows] accepts
// any words for it.
const Any = "ANYWORDS"

// AnyTicket is like [Any] for a ticket, and AnyTickets for a list.
var (
	AnyTicket  = wording.Ticket{Side: wording.Side{Name: Any}, Number: Any}
	AnyTickets = []wording.Ticket{AnyTicket}
)

// Ticket returns a partner's ticket, such as "Globex OPS-1", for a function of package wording.
func Ticket(site, number string) wording.Ticket {
	return wording.NewTicket(wording.Company(site), number, "")
}

// Tickets is like [Ticket], and returns a list.
func Tickets(site, number string) []wording.Ticket { return []wording.Ticket{Ticket(site, number)} }

// Text returns a note as CommonMark.
func Text(n wording.Note) string {
	text, err := n.Render(connectors.CollectionCapabilities{Format: connectors.TextFormat(markup.Markdown)}, func(text string) string { return text })
	if err != nil {
		panic(err) // there is no limit to exceed
	}
	return text
}

// Shows reports whether text has the words of want, which is usually a result of package wording. It ignores punctuation, markup and
// web addresses, because each system stores a note in its own way.
func Shows(text, want string) bool { return Count(text, want) > 0 }

// Count returns how often text [Shows] want.
func Count(text, want string) int {
	parts := strings.Split(words(want), Any)
	for i, part := range parts {
		parts[i] = regexp.QuoteMeta(part)
	}
	return len(regexp.MustCompile(strings.Join(parts, ".*?")).FindAllString(words(text), -1))
}

var tagOrAddress = regexp.MustCompile(`</?[a-z]+( [^<>]*)?/?>|https?://[^\s<>()|\]]+`)

// words returns the words of text, each between two spaces of its own.
func words(text string) string {
	var out strings.Builder
	isGap := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for word := range strings.FieldsFuncSeq(html.UnescapeString(tagOrAddress.ReplaceAllString(text, " ")), isGap) {
		out.WriteString(" " + word + " ")
	}
	return out.String()
}
