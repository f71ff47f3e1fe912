// Package wording has every text that Entente writes into a ticket: the byline of a copied comment, the first line of a
// copied description, the notes for a ticket's users, and the answers to their commands.
//
// The texts are for people who have never heard of Entente. They name people, companies and systems as those people know
// them, and contain no internal name or ID. Unless a comment says otherwise, arguments are plain text and results are
// CommonMark. A text that comes from another company is always attributed or quoted, so that it cannot pass for a note.
//
// It imports nothing else of agent.
package wording

import (
	"cmp"
	"net/url"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors/markup"
)

// Lengths in characters.
const (
	maxNameLength    = 80
	maxNumberLength  = 100
	maxExcerptLength = 200
	maxValueLength   = 4000
	minValueLength   = 30
)

const maxURLBytes = 1000

// Title returns the display name for a short name in a configuration file, such as "Acme Corp" for "acme-corp".
func Title(name string) string {
	words := strings.FieldsFunc(name, func(r rune) bool { return r == '-' || r == '_' })
	for i, word := range words {
		first, size := utf8.DecodeRuneInString(word)
		words[i] = string(unicode.ToUpper(first)) + word[size:]
	}
	return strings.Join(words, " ")
}

// cleanName returns a name as one short line. It drops colons, because a name could otherwise imitate the end of a byline.
func cleanName(name string) string {
	name = strings.Map(func(r rune) rune {
		switch {
		case r == ':', unicode.IsSpace(r):
			return ' '
		case !unicode.IsPrint(r) && r != '\u200c' && r != '\u200d': // some scripts need these joiners
			return -1
		}
		return r
	}, name)
	name = strings.Join(strings.Fields(name), " ")
	if runes := []rune(name); len(runes) > maxNameLength {
		return string(runes[:maxNameLength]) + "…"
	}
	return name
}

// Side is the other side of a sync: a partner, or another system of the same company.
type Side struct {
	Name      string // "Globex" or "Jira"
	IsCompany bool
}

// systemPattern matches the name of a product. It keeps a partner from choosing a whole sentence as the name of its system.
var systemPattern = regexp.MustCompile(`^[\pL\pN_.-]{1,30}( [\pL\pN_.-]{1,30}){0,3}$`)

// System returns the side for a system with the given display name, which may be unknown or come from a partner.
func System(title string) Side {
	if !systemPattern.MatchString(title) {
		return Side{Name: "the other system"}
	}
	return Side{Name: title}
}

// Company returns the side for the site with the given short name.
func Company(site string) Side { return Side{Name: Title(site), IsCompany: true} }

// Sides returns one side that stands for all of the given sides, as in "Globex and Initech".
func Sides(all []Side) Side {
	if len(all) == 0 {
		return Side{Name: "the other side"}
	}
	names := make([]string, len(all))
	for i, s := range all {
		names[i] = s.Name
	}
	return Side{Name: list(names, "and"), IsCompany: all[0].IsCompany}
}

func (s Side) String() string { return markup.Literal(s.Name) }

// place returns "at Globex" or "in Jira".
func (s Side) place() string {
	if s.IsCompany {
		return "at " + s.String()
	}
	return "in " + s.String()
}

// list joins items as in "a, b and c".
func list(items []string, conjunction string) string {
	if len(items) < 2 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:len(items)-1], ", ") + " " + conjunction + " " + items[len(items)-1]
}

// Ticket is the counterpart of a ticket on another side.
type Ticket struct {
	Side   Side
	Number string // "OPS-1" or "12"; "" if that side does not share it
	URL    string // "" if unknown
}

// validURL has the characters of RFC 3986, without the brackets that markup interprets.
var validURL = regexp.MustCompile(`^https?://[A-Za-z0-9._~:/?#@!$&'()*+,;=%-]+$`)

// NewTicket validates a number and a URL that another side has published. The number is kept only if it is one short line of
// visible characters. The URL is kept only if the number is kept, and if the URL is a plain http or https address.
func NewTicket(side Side, number, address string) Ticket {
	t := Ticket{Side: side}
	number = strings.TrimSpace(number)
	if number == "" || utf8.RuneCountInString(number) > maxNumberLength || strings.ContainsFunc(number, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return t
	}
	t.Number = number
	if u, err := url.Parse(address); err == nil && u.Hostname() != "" && u.User == nil && len(address) <= maxURLBytes && validURL.MatchString(address) {
		t.URL = address
	}
	return t
}

func (t Ticket) isNumeric() bool { return t.Number != "" && strings.Trim(t.Number, "0123456789") == "" }

// ShownNumber returns the number in plain text, as people write it: "OPS-1" or "#12".
func (t Ticket) ShownNumber() string {
	if t.isNumeric() {
		return "#" + t.Number
	}
	return t.Number
}

// number returns ShownNumber as CommonMark. A number with a space is put in quotation marks.
func (t Ticket) number() string {
	if strings.Contains(t.Number, " ") { // a partner could put a sentence there
		return quoted(t.Number)
	}
	return markup.Literal(t.ShownNumber())
}

func (t Ticket) linkedNumber() string {
	if t.URL == "" {
		return t.number()
	}
	return "[" + t.number() + "](<" + t.URL + ">)"
}

// Link returns "Jira OPS-1" with the number as a link, or only the name of the side if there is no number.
func (t Ticket) Link() string {
	if t.Number == "" {
		return t.Side.String()
	}
	return t.Side.String() + " " + t.linkedNumber()
}

// Name returns the shortest clear name of the ticket. Within one company, that is a number such as "OPS-1", or "Redmine #12" if
// the number alone would say too little. A partner's ticket is "Globex OPS-1". A ticket without a number is "the ticket at
// Globex".
func (t Ticket) Name() string {
	switch {
	case t.Number == "":
		return "the ticket " + t.Side.place()
	case t.Side.IsCompany, t.isNumeric(), strings.HasPrefix(t.Number, "#"):
		return t.Side.String() + " " + t.number()
	}
	return t.number()
}

// Links returns the [Ticket.Link] of each ticket, as a list within a sentence.
func Links(tickets []Ticket) string {
	all := make([]string, len(tickets))
	for i, t := range tickets {
		all[i] = t.Link()
	}
	return cmp.Or(list(all, "and"), "the other side")
}

// Sentence returns text with a capital letter in place of a leading "the", as in the result of [Ticket.Name].
func Sentence(text string) string {
	if rest, ok := strings.CutPrefix(text, "the "); ok {
		return "The " + rest
	}
	return text
}

func quoted(text string) string { return "“" + markup.Literal(text) + "”" }

// isLabel matches the name of a status or a similar choice, such as "Done (Won't Fix)".
var isLabel = regexp.MustCompile(`^[^\s.:;!?@]+( [^\s.:;!?@]+){0,7}$`)

// Value returns the value of a field as part of a sentence. Anything longer than a label is shortened and put in
// quotation marks, because it may come from a partner.
func Value(text string) string {
	if text = strings.Join(strings.Fields(text), " "); isLabel.MatchString(text) && len(text) <= maxNameLength {
		return markup.Literal(text)
	}
	return quoted(strings.ReplaceAll(clip(text, maxExcerptLength), "”", `"`))
}

// Computed returns the result of an administrator's expression as part of a note.
func Computed(text string) string { return markup.Literal(clip(text, maxValueLength)) }

// clip cuts text after limit characters, and marks the cut.
func clip(text string, limit int) string {
	for i := range text {
		if limit == 0 {
			return text[:i] + "… (shortened)"
		}
		limit--
	}
	return text
}
