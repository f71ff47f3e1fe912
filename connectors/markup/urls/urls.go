// Package urls validates and normalizes the URLs of links and images, and finds bare URLs
// in text as GitHub, Redmine and Jira do.
//
// Within connectors, it may import scan.
package urls

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/yuin/goldmark/util"

	"github.com/entente-sync/entente/connectors/markup/scan"
)

// schemes lists the URL schemes that a link may have. None of them runs code.
var schemes = []string{"http", "https", "mailto", "tel", "ftp", "ftps", "irc", "ircs", "sip", "xmpp"}

// MaxBytes limits a URL. A longer one is not treated as a link.
const MaxBytes = 4096

// Normalize returns the canonical form of a link's URL, or "" if the URL is relative or
// not allowed. It percent-encodes only the characters that RFC 3986 does not allow.
func Normalize(s string) string {
	s = strings.TrimSpace(scan.Clean(s))
	if len(s) > MaxBytes {
		return ""
	}
	if strings.HasPrefix(s, "//") {
		s = "https:" + s
	}
	scheme, rest, _ := strings.Cut(s, ":")
	scheme = strings.ToLower(scheme)
	if !slices.Contains(schemes, scheme) {
		return ""
	}
	hostEnd := 0 // of an IPv6 address, the only place for brackets
	if strings.HasPrefix(rest, "//[") {
		hostEnd = strings.IndexByte(rest, ']')
	}
	s = scheme + ":" + PercentEncode(rest, func(s string, i int) bool {
		switch c := s[i]; c {
		case '%':
			return i+2 >= len(s) || !util.IsHexDecimal(s[i+1]) || !util.IsHexDecimal(s[i+2])
		case '[', ']':
			return hostEnd <= 0 || i != 2 && i != hostEnd
		default:
			return !util.IsAlphaNumeric(c) && strings.IndexByte("-._~:/?#@!$&'()*+,;=", c) < 0
		}
	})
	if u, err := url.Parse(s); err != nil || u.Host == "" && u.Opaque == "" || len(s) > MaxBytes {
		return ""
	}
	return s
}

// PercentEncode encodes the bytes of a URL that match selects.
func PercentEncode(s string, match func(s string, i int) bool) string {
	var b strings.Builder
	for i := range len(s) {
		if match(s, i) {
			fmt.Fprintf(&b, "%%%02X", s[i])
		} else {
			b.WriteByte(s[i])
		}
	}
	return b.String()
}

// IsRelative reports whether a URL has neither a scheme nor a host.
func IsRelative(to string) bool {
	end := strings.IndexAny(to, ":/?#")
	return to != "" && !strings.HasPrefix(to, "//") && (end < 0 || to[end] != ':')
}

// HasWebScheme reports whether s starts with https://, http:// or ftp://.
func HasWebScheme(s string) bool {
	return strings.HasPrefix(s, "https://") || strings.HasPrefix(s, "http://") || strings.HasPrefix(s, "ftp://")
}

// HasHostScheme reports whether s starts with an allowed scheme, "://" and a host name.
func HasHostScheme(s string) bool {
	n := scan.PrefixLen(s, util.IsAlphaNumeric)
	rest, ok := strings.CutPrefix(s[n:], "://")
	return ok && slices.Contains(schemes, s[:n]) && scan.PrefixLen(rest, util.IsAlphaNumeric) > 0
}

// BareEnd returns the end of the URL that starts at text[i], or i if none does. The
// URL ends before a space, a macro, a wiki link, or a byte that stop selects.
func BareEnd(text string, i int, stop func(text string, i int) bool) int {
	end := len(text)
	if strings.HasPrefix(text[i:], "www.") {
		end = AddressEnd(text, i)
	} else if !HasWebScheme(text[i:]) || scan.EndsAlphanumeric(text[:i]) {
		return i
	}
	for n, c := range text[i:end] {
		rest := text[i+n:]
		if unicode.IsSpace(c) || c == scan.Joiner || strings.ContainsRune("<>\"`\\", c) ||
			strings.HasPrefix(rest, "{{") || strings.HasPrefix(rest, "[[") || stop != nil && stop(text, i+n) {
			end = i + n
			break
		}
	}
	return i + len(trimTrailing(text[i:end]))
}

// AddressEnd returns the end of the address without a scheme that starts at text[i], or i.
// GitHub and Redmine link www.example.org and ann@example.org.
func AddressEnd(text string, i int) int {
	if i > 0 && strings.IndexByte(" (<", text[i-1]) < 0 {
		return i
	}
	s := text[i:]
	if strings.HasPrefix(s, "www.") && scan.PrefixLen(s[len("www."):], util.IsAlphaNumeric) > 0 {
		return i + len(trimTrailing(s[:scan.PrefixLen(s, func(c byte) bool { return util.IsAlphaNumeric(c) || strings.IndexByte("-._~:/?#&=%+(),", c) >= 0 })]))
	}
	inName := func(c byte) bool { return util.IsAlphaNumeric(c) || c == '.' || c == '-' || c == '_' }
	at := scan.PrefixLen(s, func(c byte) bool { return inName(c) || c == '+' })
	if at == 0 || !strings.HasPrefix(s[at:], "@") {
		return i
	}
	host := strings.TrimRight(s[at+1:][:scan.PrefixLen(s[at+1:], inName)], ".")
	if !strings.Contains(host, ".") || !util.IsAlphaNumeric(host[0]) || !scan.EndsAlphanumeric(host) {
		return i
	}
	return i + at + 1 + len(host)
}

// Implied returns the URL that a bare address links to, or "" if s is none.
func Implied(s string) string {
	switch {
	case HasWebScheme(s):
		return Normalize(s)
	case s == "" || AddressEnd(s, 0) != len(s):
		return ""
	case strings.HasPrefix(s, "www."):
		return Normalize("http://" + s)
	}
	return Normalize("mailto:" + s)
}

// trimTrailing removes the trailing characters that belong to the sentence or to markup.
func trimTrailing(s string) string {
	unopened := strings.Count(s, ")") - strings.Count(s, "(")
	for s != "" {
		c := s[len(s)-1]
		if c == ')' && unopened > 0 {
			unopened--
		} else if strings.IndexByte(`.,:;!?'*_~+^-|[{(@`, c) < 0 {
			break
		}
		s = s[:len(s)-1]
	}
	return s
}

// RedminePrefixes are the words that start a Redmine link, as in "user:ada".
// https://www.redmine.org/projects/redmine/wiki/RedmineTextFormattingTextile#Redmine-links
const RedminePrefixes = "attachment|document|version|forum|news|message|project|commit|source|export|user"

// linkInURL matches the start of a Redmine link in a URL.
var linkInURL = regexp.MustCompile(`[(,-]([a-z0-9_-]+:)?((` + RedminePrefixes + `)[#:@]|[#@]|r\d+(-\d+)?(,|\W\W|\W?$))`)

// InertImage encodes the characters after which Redmine would start a link, which it
// does even in the attributes of an image.
func InertImage(to string) string {
	return linkInURL.ReplaceAllStringFunc(to, func(match string) string {
		return PercentEncode(match, func(s string, i int) bool { return strings.IndexByte("(,-", s[i]) >= 0 })
	})
}

// JiraEnd returns the end of the bare URL that starts at text[i], or i. Jira finds
// URLs even within words.
func JiraEnd(text string, i int) int {
	s := text[i:]
	if !HasWebScheme(s) && !strings.HasPrefix(s, "ftps://") && !strings.HasPrefix(s, "irc://") && !strings.HasPrefix(s, "mailto:") {
		return i
	}
	n := 1
	for n < len(s) && !strings.HasPrefix(s[n:], "&#") && (util.IsAlphaNumeric(s[n]) || strings.IndexByte("_?~^/#$%&'()*+,-.:;=@", s[n]) >= 0 || s[n] == '!' && s[n-1] == '#') {
		n++
	}
	return i + len(trimTrailing(s[:n]))
}
