// Package inert keeps synced text from triggering actions in the target system.
//
// Systems give a meaning to ordinary text: "@ada" notifies a user, "#30" links an issue
// and "{{include(Page)}}" runs a macro. This package calls all of them references. A writer
// makes each reference inert, by escaping its trigger character or by putting a
// [scan.Joiner] after it, unless the system's current text already has it in live form.
//
// Readers must therefore keep joiners in text nodes, and put joiners around the characters
// that they unescape. Normalization removes them.
//
// Within connectors, it may import scan, tree and urls.
package inert

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/yuin/goldmark/util"

	"github.com/entente-sync/entente/connectors/markup/scan"
	"github.com/entente-sync/entente/connectors/markup/tree"
	"github.com/entente-sync/entente/connectors/markup/urls"
)

// A Syntax describes the references of a system.
type Syntax struct {
	// IsTrigger reports whether text[i] is the trigger character of a reference.
	IsTrigger func(text string, i int) bool
	// UrlEnd returns the end of the bare URL that starts at text[i], or i.
	UrlEnd func(text string, i int) int
	// Risky matches a bare URL that contains a reference. It may be nil.
	Risky *regexp.Regexp
}

// Class specifies how a writer must treat a byte of a text.
type Class uint8

// Byte classes.
const (
	classText     Class = iota
	ClassTrigger        // must be made inert
	ClassLive           // part of a reference that stays live
	ClassURL            // part of a bare URL, which must not be escaped
	ClassRiskyURL       // part of a bare URL that must be written as an explicit link
)

// Classify returns the class of each byte of text. previous may be nil.
func (s *Syntax) Classify(text string, previous *tree.SourceInfo) []Class {
	classes := make([]Class, len(text))
	afterURL := 0 // markup may separate a URL from the text that follows it
	for i := 0; i < len(text); i++ {
		if end := s.UrlEnd(text, i); end > i {
			class := ClassURL
			if s.Risky != nil && s.Risky.MatchString(text[i:end]) {
				class = ClassRiskyURL
			}
			Fill(classes[i:end], class)
			i, afterURL = end-1, end
		} else if s.IsTrigger(text, i) || s.IsTrigger(text[afterURL:], i-afterURL) {
			classes[i] = ClassTrigger
		}
	}
	if live := s.liveReferences(previous); len(live) > 0 {
		for _, at := range findReferences(text, classes) {
			if live[text[at[0]:at[1]]] {
				Fill(classes[at[0]:at[1]], ClassLive)
			}
		}
	}
	return classes
}

// Fill sets all classes to class.
func Fill(classes []Class, class Class) {
	for i := range classes {
		classes[i] = class
	}
}

// ClassEnd returns the end of the bytes that have the same class as byte i.
func ClassEnd(classes []Class, i int) int {
	end := i
	for end < len(classes) && classes[end] == classes[i] {
		end++
	}
	return end
}

// Neutralize puts a joiner after the trigger of every reference that is not live in
// previous, including those in risky URLs.
func (s *Syntax) Neutralize(text string, previous *tree.SourceInfo) string {
	classes := s.Classify(text, previous)
	return JoinAfter(text, func(text string, i int) bool {
		return classes[i] == ClassTrigger || classes[i] == ClassRiskyURL && s.IsTrigger(text, i)
	})
}

// JoinAfter puts a joiner after each byte that match selects. It must select only ASCII.
func JoinAfter(text string, match func(text string, i int) bool) string {
	var b strings.Builder
	from := 0
	for i := range len(text) {
		if match(text, i) {
			b.WriteString(text[from : i+1])
			b.WriteRune(scan.Joiner)
			from = i + 1
		}
	}
	if from == 0 {
		return text
	}
	return b.String() + text[from:]
}

// maxReferenceBytes limits the search for the end of a macro or a page name.
const maxReferenceBytes = 512

// findReferences returns the byte ranges of the references in text. A range is a whole
// word, or more where the reference has arguments, so that "#3" and "org/repo#3", or two
// calls of one macro, are different references.
func findReferences(text string, classes []Class) (found [][2]int) {
	done := 0
	for i := 0; i < len(text); i++ {
		if classes[i] != ClassTrigger {
			continue
		}
		from, to := i, i+1
		for from > done && text[from-1] != ' ' && classes[from-1] == classText {
			from--
		}
		for from < i && strings.IndexByte(`("'`, text[from]) >= 0 {
			from++
		}
		rest := text[i:min(len(text), i+maxReferenceBytes)]
		for _, pair := range [...][2]string{{"{{", "}}"}, {"[[", "]]"}, {rest[:1] + `:"`, `"`}} {
			if arguments, ok := strings.CutPrefix(rest, pair[0]); ok {
				if n := strings.Index(arguments, pair[1]); n >= 0 {
					arguments = arguments[:n+len(pair[1])]
				}
				to = i + len(pair[0]) + len(arguments)
			}
		}
		least := to
		for to < len(text) && text[to] != ' ' {
			to++
		}
		for to > least && strings.IndexByte(`.,:;!?)"'`, text[to-1]) >= 0 {
			to--
		}
		found = append(found, [2]int{from, to})
		done, i = to, to-1
	}
	return found
}

// liveReferences returns the references that are live in the parsed text. Code does
// not count: it is written with fewer precautions.
func (s *Syntax) liveReferences(k *tree.SourceInfo) map[string]bool {
	if k == nil {
		return nil
	}
	if k.Live == nil {
		k.Live = map[string]bool{}
		s.collect(k.Parsed, k.Live)
	}
	return k.Live
}

func (s *Syntax) collect(nodes []tree.Node, live map[string]bool) {
	for i := 0; i < len(nodes); i++ {
		if nodes[i].Kind != tree.KindText {
			if nodes[i].Kind != tree.KindLink {
				s.collect(nodes[i].Children, live)
			}
			continue
		}
		var b strings.Builder
		for ; i < len(nodes) && nodes[i].Kind == tree.KindText; i++ {
			b.WriteString(nodes[i].Text)
		}
		i--
		for line := range strings.SplitSeq(b.String(), "\n") {
			for _, at := range findReferences(line, s.Classify(line, nil)) {
				live[line[at[0]:at[1]]] = true
			}
		}
	}
}

var redminePrefixList = strings.Split(urls.RedminePrefixes, "|")

// RiskyURL matches a URL in which Redmine or GitHub would find a reference if it did
// not recognize the URL. Redmine finds mentions even then.
var RiskyURL = regexp.MustCompile(`\W@[\w@.-]|#\d|\W#note|\W(?i:gh)-\d|[(,>\[-]([a-z0-9_-]+[:|])*((` + urls.RedminePrefixes + `)[#:@]|r\d)`)

// IsTrackerTrigger recognizes the references of Redmine and GitHub. Markdown is the
// format of both. The end of text may be followed by a link, which Redmine would join
// with it.
// https://docs.github.com/en/get-started/writing-on-github/working-with-advanced-formatting/autolinked-references-and-urls
func IsTrackerTrigger(text string, i int) bool {
	before, after := text[:i], text[i+1:]
	switch text[i] {
	case '@':
		if !scan.EndsAlphanumeric(before) {
			return after == "" || IsLoginByte(after[0])
		}
		name := after[:scan.PrefixLen(after, func(c byte) bool { return c != '@' && IsLoginByte(c) })]
		isEmail := strings.Contains(strings.TrimRight(name, "."), ".")
		return name != "" && !isEmail && (endsWithRedminePrefix(before) || scan.PrefixLen(name, util.IsHexDecimal) >= 7) // user@ada, org/repo@a1b2c3d
	case '#':
		return scan.PrefixLen(after, util.IsNumeric) > 0 || strings.HasPrefix(after, "note")
	case '-':
		return i >= 2 && strings.EqualFold(before[i-2:], "gh") && !scan.EndsAlphanumeric(before[:i-2]) && scan.PrefixLen(after, util.IsNumeric) > 0
	case 'r':
		if n := scan.PrefixLen(after, util.IsNumeric); !scan.EndsAlphanumeric(before) && n > 0 && (n == len(after) || !util.IsAlphaNumeric(after[n])) {
			return true
		}
	case '[':
		return after == "" || after[0] == '['
	case '{':
		return isMacroStart(text, i)
	}
	// The trigger of source:a is the letter before the colon, because any path may follow it.
	return strings.HasPrefix(after, ":") && !strings.HasPrefix(after, ": ") && endsWithRedminePrefix(text[:i+1])
}

func isMacroStart(text string, i int) bool {
	return strings.HasPrefix(text[i:], "{{") && i+2 < len(text) && (util.IsAlphaNumeric(text[i+2]) || strings.IndexByte("_<>", text[i+2]) >= 0)
}

func endsWithRedminePrefix(s string) bool {
	for _, prefix := range redminePrefixList {
		if rest, ok := strings.CutSuffix(s, prefix); ok && !scan.EndsAlphanumeric(rest) {
			return true
		}
	}
	return false
}

// MaxLoginBytes is the length of Redmine's longest login.
const MaxLoginBytes = 60

// IsRedmineMention reports whether Redmine notifies a user because of an @ at text[i].
// Redmine searches the source of a text, including code spans and URLs; see
// Redmine::Acts::Mentionable.
func IsRedmineMention(text string, i int) bool {
	if text[i] != '@' || scan.EndsAlphanumeric(text[:i]) {
		return false
	}
	for end := i + 1; end < len(text) && end <= i+MaxLoginBytes && IsLoginByte(text[end]); {
		end++
		next, size := utf8.DecodeRuneInString(text[end:])
		if size == 0 || unicode.IsSpace(next) || strings.ContainsRune(",]<", next) {
			return true
		}
		if rest := text[end+size:]; scan.IsPunct(next) && (rest == "" || !util.IsAlphaNumeric(rest[0]) && rest[0] != '_' && rest[0] != '/') {
			return true
		}
	}
	return false
}

// IsCodeTrigger recognizes the references that Redmine finds before it parses code spans.
func IsCodeTrigger(text string, i int) bool {
	return IsRedmineMention(text, i) || isMacroStart(text, i)
}

// IsIssueKeyDash reports whether text[i] is the dash of a Jira key such as OPS-12.
func IsIssueKeyDash(text string, i int) bool {
	if text[i] != '-' || scan.PrefixLen(text[i+1:], util.IsNumeric) == 0 {
		return false
	}
	from := i
	for from > 0 && (scan.IsUpper(text[from-1]) || util.IsNumeric(text[from-1]) || text[from-1] == '_') {
		from--
	}
	return strings.ContainsFunc(text[from:max(from, i-1)], unicode.IsUpper)
}

// IsLoginByte reports whether c may be part of a Redmine login.
func IsLoginByte(c byte) bool { return util.IsAlphaNumeric(c) || strings.IndexByte("_-@.", c) >= 0 }
