package service

import (
	"html"
	"net/mail"
	"net/url"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/idna"
	"golang.org/x/text/unicode/norm"
	"golang.org/x/text/width"

	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// address is an e-mail address in the form that normalize returns.
type address string

// parseAddress also accepts "Name <address>". Its error does not repeat the text.
func parseAddress(text string) (address, error) {
	parsed, err := mail.ParseAddress(text)
	if err != nil {
		return "", adminrpc.Invalidf("the search needs one whole e-mail address, such as name@example.org")
	}
	return address(normalize(parsed.Address)), nil
}

func (a address) is(text string) bool { return normalize(strings.TrimSpace(text)) == string(a) }

var (
	markdownEscape = regexp.MustCompile(`\\([[:punct:]])`)
	urlEscape      = regexp.MustCompile(`%[[:xdigit:]]{2}`)
	punycodeLabel  = regexp.MustCompile(`\bxn--[a-z0-9-]+`)
	// typography undoes what editors do to apostrophes and hyphens, and removes invisible characters.
	typography = strings.NewReplacer(
		"\u2018", "'", "\u2019", "'", "\u02bc", "'", "\u00b4", "'", "\u2010", "-", "\u2011", "-", "\u00ad", "", "\u200b", "", "\u2060", "", "\ufeff", "")
)

// normalize gives all spellings of an address in text one form: lower case, without the escapes of Markdown,
// HTML and URLs, and with the domain in Unicode.
func normalize(text string) string {
	text = markdownEscape.ReplaceAllString(html.UnescapeString(text), "$1")
	text = decodeAll(urlEscape, text, url.PathUnescape)
	text = strings.ToLower(norm.NFC.String(width.Fold.String(typography.Replace(text))))
	return decodeAll(punycodeLabel, text, idna.ToUnicode)
}

// decodeAll replaces each match of pattern for which decode succeeds.
func decodeAll(pattern *regexp.Regexp, text string, decode func(string) (string, error)) string {
	return pattern.ReplaceAllStringFunc(text, func(match string) string {
		if decoded, err := decode(match); err == nil {
			return decoded
		}
		return match
	})
}

// isIn reports whether text contains the address other than as a part of a longer one. The French "d'"
// before it is a word of its own.
func (a address) isIn(text string) bool {
	text = normalize(text)
	for from := 0; ; from++ {
		i := strings.Index(text[from:], string(a))
		if i < 0 {
			return false
		}
		from += i
		left, right := text[:from], text[from+len(a):]
		before, _ := utf8.DecodeLastRuneInString(strings.TrimRight(left, "._+-'"))
		after, _ := utf8.DecodeRuneInString(strings.TrimLeft(strings.TrimPrefix(right, "."), "-"))
		if (!continuesAddress(before) || strings.HasSuffix(left, "..") || strings.HasSuffix(left, " d'")) && !continuesAddress(after) {
			return true
		}
	}
}

// erased takes the place of an address.
const erased = "[erased]"

// addressWord matches a word that may be an address in any spelling.
var addressWord = regexp.MustCompile(`[^\s,<>()\[\]"“”:=]+`)

// redact returns text without the address, and never makes it longer. It replaces the words that have the address, or else the whole text.
func (a address) redact(text string) string {
	if !strings.ContainsAny(text, "@＠%&") || !a.isIn(text) { // the first test is much cheaper
		return text
	}
	hide := func(part string) string {
		switch {
		case !a.isIn(part):
			return part
		case len(part) < len(erased):
			return "*"
		}
		return erased
	}
	return hide(addressWord.ReplaceAllStringFunc(text, hide))
}

// continuesAddress is false for scripts such as Chinese, which put no space around an address.
func continuesAddress(r rune) bool {
	return unicode.In(r, unicode.Digit, unicode.Latin, unicode.Greek, unicode.Cyrillic)
}

const noMatch = adminv1.PersonMatch_KIND_UNSPECIFIED

// match returns how the first text in v that has the address has it, or noMatch.
func (a address) match(v value.Value) adminv1.PersonMatch_Kind {
	switch v.Kind() {
	case value.KindText:
		if a.is(v.AsText()) {
			return adminv1.PersonMatch_KIND_VALUE
		}
		if a.isIn(v.AsText()) {
			return adminv1.PersonMatch_KIND_MENTION
		}
	case value.KindList, value.KindMap:
		for i := range v.Len() {
			if kind := a.match(v.At(i)); kind != noMatch {
				return kind
			}
		}
	}
	return noMatch
}
