// Package scrub replaces everything in HTTP traffic that is not known to be structure.
//
// It keeps the shape of documents, punctuation, booleans, the words that occur in the connector's source code,
// and the ids, counts and timestamps under names that the connector knows. Everything else gets a pseudonym of
// the same shape. Equal values get equal pseudonyms, so that references still match. Pseudonyms come from a
// keyed hash whose random key is never stored, so that nobody can test a guess against them.
//
// It imports nothing else of connectors.
package scrub

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	mathrand "math/rand/v2"
	"net/url"
	"regexp"
	"strings"
	"time"
	"unicode"
)

// Scrubber scrubs the traffic of one connection. It is not safe for concurrent use.
type Scrubber struct {
	connector string
	words     vocabulary
	key       []byte
	secret    func() string
	// ids has the values that were ids somewhere, and are therefore kept where their name says nothing.
	ids map[string]bool
	// hosts has the hosts that got requests. Only their URLs have ids in their paths and queries.
	hosts map[string]bool
	depth int // of strings within strings, such as a URL in a query
}

// New returns a Scrubber with pseudonyms of its own. secret returns the connection's current credential.
func New(connector string, secret func() string) *Scrubber {
	return &Scrubber{
		connector: connector, words: vocabularyOf(connector), key: []byte(rand.Text()), secret: secret,
		ids: map[string]bool{}, hosts: map[string]bool{},
	}
}

// Value scrubs a field's name or value.
func (s *Scrubber) Value(text string) string { return s.text(text, roleData) }

// ID scrubs the key of a record or an entry.
func (s *Scrubber) ID(text string) string { return s.text(text, roleID) }

// Field scrubs the value of a field that the agent writes.
func (s *Scrubber) Field(name, text string) string {
	if r := s.roleOf(name, roleData, roleData); r == roleSecret || r == rolePersonal {
		return s.text(text, r)
	}
	return s.Value(text)
}

// Revision scrubs a record's revision, which is often a number or a timestamp.
func (s *Scrubber) Revision(text string) string { return s.text(text, roleSetting) }

// Message scrubs an error message. It keeps the connector's words.
func (s *Scrubber) Message(text string) string { return s.text(text, roleCode) }

var (
	decimal   = regexp.MustCompile(`^-?\d+(\.\d+)?$`)
	timestamp = regexp.MustCompile(`^\d{4}-\d\d-\d\d(?:([T ]\d\d:\d\d(?::\d\d(?:[.,]\d+)?)?)(Z| ?[+-]\d\d:?\d\d)?)?$`)
	// uploadID matches the start of the token of an upload to Redmine, which the connector needs.
	uploadID  = regexp.MustCompile(`^\d{1,9}\.`)
	issueKey  = regexp.MustCompile(`^([A-Z]\w*)(-\d{1,7})$`)
	numericID = regexp.MustCompile(`^\d{1,19}(?:[./:]\d{1,19}){0,3}$`)
	mediaType = regexp.MustCompile(`^(?:application/(?:json|xml|pdf|zip|octet-stream|x-www-form-urlencoded|[a-z-]+\+json)|` +
		`text/(?:plain|html|xml|csv|calendar)|image/(?:png|jpeg|gif)|multipart/(?:mixed|alternative|related|form-data)|message/rfc822)$`)
	currency     = regexp.MustCompile(`^(?:[A-Z]{3}|[a-z]{3})$`)
	relativePath = regexp.MustCompile(`^[A-Za-z][\w.-]*(?:/[A-Za-z][\w.-]*)+$`)
	pathPart     = regexp.MustCompile(`[^/]+`)
	anyURL       = regexp.MustCompile(`^([a-z][a-z.-]*)://\S+$`)
)

// text scrubs a string.
func (s *Scrubber) text(text string, r role) string {
	const maxDepth = 12
	s.depth++
	defer func() { s.depth-- }()
	switch {
	case text == "":
		return ""
	case s.depth > maxDepth:
		return s.tokens(text, "")
	case r == roleSecret || s.hasSecret(text):
		return s.tokens(uploadID.FindString(text), "") + fmt.Sprintf("secret-%08x", s.random(text).Uint32())
	case decimal.MatchString(text):
		return s.number(text, r)
	case timestamp.MatchString(text):
		return s.time(text, r)
	case r == rolePersonal:
		return s.prose(text)
	case s.isStructure(text, r):
		return text
	case anyURL.MatchString(text), r == roleURL && text[0] == '/':
		return s.url(text)
	case r == roleID && numericID.MatchString(text):
		s.ids[text] = true
		return text
	case (r == roleID || s.ids[text]) && issueKey.MatchString(text):
		s.ids[text] = true
		m := issueKey.FindStringSubmatch(text)
		return s.Value(m[1]) + m[2]
	}
	if document, ok := s.embedded(text); ok {
		return document
	}
	if relativePath.MatchString(text) { // such as OWNER/REPOSITORY, which must match its parts in a URL
		return pathPart.ReplaceAllStringFunc(text, s.Value)
	}
	if r == roleCode || r == roleSetting && (text[0] == '/' || strings.ContainsAny(text, "{(=")) { // a filter or a template
		return s.code(text)
	}
	return s.prose(text)
}

// hasSecret reports whether text has the connection's credential. A short one occurs in other text by chance.
func (s *Scrubber) hasSecret(text string) bool {
	const minBytes = 8
	secret := s.secret()
	return text == secret || len(secret) >= minBytes && strings.Contains(text, secret)
}

func (s *Scrubber) isStructure(text string, r role) bool {
	switch {
	case s.words.has(text), mediaType.MatchString(text), s.ids[text] && numericID.MatchString(text):
		return true
	case r == roleCount: // which includes statuses, such as OPEN
		return s.words.lower[strings.ToLower(text)]
	case r == roleCurrency:
		return currency.MatchString(text)
	case r == roleZone:
		_, err := time.LoadLocation(text)
		return err == nil
	}
	return false
}

// embedded scrubs a string that is a JSON document, perhaps in base64, and reports whether it is one.
func (s *Scrubber) embedded(text string) (string, bool) {
	if isDocument([]byte(text)) {
		return string(s.json([]byte(text), roleData)), true
	}
	if decoded, err := base64.StdEncoding.DecodeString(text); err == nil && isDocument(decoded) {
		return base64.StdEncoding.EncodeToString(s.json(decoded, roleData)), true
	}
	return "", false
}

func isDocument(b []byte) bool { return len(b) > 0 && (b[0] == '{' || b[0] == '[') && json.Valid(b) }

// number scrubs a number, and keeps it a valid one with as many digits.
func (s *Scrubber) number(text string, r role) string {
	const maxCountDigits, minUnixDigits = 9, 10
	integer := !strings.Contains(text, ".")
	switch {
	case r == roleSecret || text == s.secret():
		return "0"
	case r == rolePersonal:
	case r == roleSetting, r == roleID && numericID.MatchString(text):
		s.ids[text] = true
		return text
	case r == roleCount && (integer && len(text) <= maxCountDigits || len(text) == len("1.0")),
		r == roleTime && len(text) >= minUnixDigits,
		s.ids[text], len(strings.TrimPrefix(text, "-")) == 1:
		return text
	}
	return s.tokens(text, "")
}

// time keeps the timestamps that order changes. Others, and all plain dates, become a valid midnight.
func (s *Scrubber) time(text string, r role) string {
	m := timestamp.FindStringSubmatch(text)
	if m[1] != "" && (r == roleTime || r == roleSetting) {
		return text
	}
	const days = 30 * 365
	day := time.Date(1990, 1, 1+s.random(text[:len(time.DateOnly)]).IntN(days), 0, 0, 0, 0, time.UTC)
	return day.Format(time.DateOnly) + digit.ReplaceAllString(m[1], "0") + m[2]
}

var (
	digit = regexp.MustCompile(`\d`)
	// codePart matches a quoted text, an address, or a word of a query or a message.
	codePart = regexp.MustCompile(`"[^"]*"|\B'[^']*'|[^\s=<>(),^]+@[^\s=<>(),^]+|\d+(?:[ ./-]\d+)+|[\pL\pN_]+|[^\x00-\x7f]`)
	// prosePart matches a marker that a connector wrote, a tag, a URL, or another run of characters.
	prosePart  = regexp.MustCompile(`<!-- entente:[^>]*-->|</?[a-z][a-z0-9]*\b|https?://[^\s"'<>|\])]+|[^\s<>"]+`)
	markerPart = regexp.MustCompile(`[^\s:]+`)
	// reference matches a mention, an address or the name of a file.
	reference = regexp.MustCompile(`[@~]|\w\.[a-z]{2,4}\b`)
)

// code scrubs a query or a message word by word.
func (s *Scrubber) code(text string) string {
	return codePart.ReplaceAllStringFunc(text, func(part string) string {
		if quote := part[:1]; quote == `"` || quote == "'" {
			if inner, ok := strings.CutSuffix(part[1:], quote); ok {
				return quote + s.Value(inner) + quote
			}
		}
		return s.Value(part)
	})
}

// prose replaces all words. In a text of several words, their pseudonyms depend on the whole text and on their
// position, because one pseudonym per word is a cipher that word frequencies break. References keep theirs.
func (s *Scrubber) prose(text string) string {
	if !strings.ContainsFunc(text, unicode.IsSpace) && !strings.Contains(text, "<") {
		return s.tokens(text, "")
	}
	salts := s.random(strings.ToLower(text))
	return prosePart.ReplaceAllStringFunc(text, func(part string) string {
		switch {
		case strings.HasPrefix(part, "<!--"):
			return markerPart.ReplaceAllStringFunc(part, s.markerValue)
		case part[0] == '<' && s.words.exact[strings.TrimLeft(part, "</")]:
			return part
		case anyURL.MatchString(part) && strings.HasPrefix(part, "http"):
			return s.url(part)
		case reference.MatchString(part):
			return s.tokens(part, "")
		}
		return s.tokens(part, fmt.Sprint(salts.Uint64()))
	})
}

// markerValue scrubs a key, a number, or an escaped name or media type in a marker.
func (s *Scrubber) markerValue(part string) string {
	if part == "<!--" || part == "-->" {
		return part
	}
	if plain, err := url.QueryUnescape(part); err == nil {
		return url.QueryEscape(s.Value(plain))
	}
	return s.tokens(part, "")
}

var (
	// token matches a run of letters and digits with any dot before it, or one other character outside ASCII.
	token         = regexp.MustCompile(`\.?[\pL\pN]+|[^\x00-\x7f]`)
	fileExtension = regexp.MustCompile(`^\.(?:json|xml|ics|csv|txt|pdf|png|jpe?g|gif|zip)$`)
	hexadecimal   = regexp.MustCompile(`^[0-9a-f]+$`)
	salesforceID  = regexp.MustCompile(`^[0-9a][0-9A-Za-z]{2}[0-9A-Za-z]{12}(?:[A-Z0-5]{3})?$`)
)

// tokens replaces each run of letters and digits by a pseudonym, and keeps the punctuation.
func (s *Scrubber) tokens(text, salt string) string {
	if s.connector == "salesforce" && salesforceID.MatchString(text) && !decimal.MatchString(text) {
		return text[:3] + s.pseudonym(text[3:], salt) // the prefix is the type of the record
	}
	if stem, custom := strings.CutSuffix(text, "__c"); custom {
		return s.tokens(stem, salt) + "__c"
	}
	return token.ReplaceAllStringFunc(text, func(t string) string {
		if fileExtension.MatchString(t) || strings.Trim(t, ".0") == "" {
			return t
		}
		word := strings.TrimPrefix(t, ".")
		return t[:len(t)-len(word)] + s.pseudonym(word, salt)
	})
}

// pseudonym returns a word with the same length and the same kinds of characters. Hexadecimal stays so, and a
// number does not start with 0. Words that differ only in case get pseudonyms that do.
func (s *Scrubber) pseudonym(word, salt string) string {
	lower := strings.ToLower(word)
	random, letters := s.random(salt+"\x00"+lower), int32(26)
	if hexadecimal.MatchString(lower) && len(lower) >= 4 {
		letters = 6
	}
	var out []rune
	for i, r := range word {
		switch n := random.Int32(); {
		case r > unicode.MaxASCII:
			out = append(out, 'é')
		case unicode.IsDigit(r) && i == 0:
			out = append(out, '1'+n%9)
		case unicode.IsDigit(r):
			out = append(out, '0'+n%10)
		case unicode.IsUpper(r):
			out = append(out, 'A'+n%letters)
		default:
			out = append(out, 'a'+n%letters)
		}
	}
	return string(out)
}

// random returns a generator that depends only on text and the key.
func (s *Scrubber) random(text string) *mathrand.Rand {
	mac := hmac.New(sha256.New, s.key)
	mac.Write([]byte(text))
	return mathrand.New(mathrand.NewChaCha8([sha256.Size]byte(mac.Sum(nil)))) //nolint:gosec // ChaCha8 is a cipher
}
