// Package notemark marks the notes that the agent writes for a ticket's users, and recognizes those notes later. A mark in this
// package is a note's hidden ID, and not the mark that the agent keeps in a database. The mark is stored with the note, so it
// survives the loss of the agent's store. Users do not see it. If the system stores correlation keys, the mark is in the note's
// correlation key. Otherwise it is at the end of the note's text, in characters that have no width.
//
// The package also recognizes the commands that staff write in notes.
//
// It imports nothing else of agent.
package notemark

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"html"
	"regexp"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

// Kind is the subject of a note.
type Kind byte

// Kinds of notes.
const (
	Unlinked Kind = '9' // an operator has unlinked the record; see UnlinkedAt
	Links    Kind = 'a' // the record's numbers in other systems
	Stopped  Kind = 'b' // the record is no longer synced with another system
	Resumed  Kind = 'c' // all systems sync the record again
	Change   Kind = 'd' // a change that the binding reports under on_change
	Edit     Kind = 'e' // an edit that lost a conflict or is held
	Answer   Kind = 'f' // the result of a command
)

// Mark identifies a note within its record. It has 12 hex digits, of which the first is the Kind.
type Mark string

const (
	markDigits = 12
	markBits   = 4 * markDigits
)

// New returns the mark of a note. parts distinguish the note from the other notes of the same kind in the same record.
func New(kind Kind, parts ...string) Mark { return Mark(string(kind) + hash(parts...)[:markDigits-1]) }

func hash(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:])
}

// UnlinkedAt returns the mark for the note which says that a record of a system was unlinked. The mark includes millis, the time
// of the unlinking on the agent's clock. Unlike the link register, the note survives a restore of the hub.
func UnlinkedAt(system string, millis int64) Mark {
	return Mark(fmt.Sprintf("%.*s%08x", unlinkedHead, New(Unlinked, system), millis/1000))
}

// unlinkedHead is the number of digits that precede the time in a result of UnlinkedAt.
const unlinkedHead = 4

// IsUnlinkAfter reports whether m is a result of [UnlinkedAt] for the given system, with a time in a later second than millis.
func (m Mark) IsUnlinkAfter(system string, millis int64) bool {
	earliest := UnlinkedAt(system, millis)
	// The time is the end of the mark, in hex digits of fixed width, so marks with the same head sort by time.
	return m > earliest && m[:unlinkedHead] == earliest[:unlinkedHead]
}

// Kind returns the subject of the note, or 0 if m is empty.
func (m Mark) Kind() Kind {
	if m == "" {
		return 0
	}
	return Kind(m[0])
}

// correlationPrefix begins the correlation key of a note. The correlation key of a copied comment is a hash, which has this
// prefix only by chance.
const correlationPrefix = "e07e07e07e"

// Correlation returns the connectors.Write.Correlation that marks a note in the given record.
func (m Mark) Correlation(record connectors.Key) string {
	return (correlationPrefix + string(m) + hash(string(record)))[:32]
}

// In a text, a mark is written in binary, after a leading zero. These invisible characters stand for the two binary digits.
const (
	zero = "\u200b" // zero width space
	one  = "\u200c" // zero width non-joiner
)

var (
	hiddenPattern = regexp.MustCompile(fmt.Sprintf("%s([%[1]s%s]{%d})", zero, one, markBits))
	hideBits      = strings.NewReplacer("0", zero, "1", one)
	showBits      = strings.NewReplacer(zero, "0", one, "1")
)

// Hide returns the text markdown with the mark m appended invisibly. It is for a system that stores no correlation keys.
func (m Mark) Hide(markdown string) string {
	bits, _ := strconv.ParseUint(string(m), 16, markBits) // a mark has only hex digits
	// The space keeps the mark out of a URL that a system turns into a link. A table or a block of code must end first.
	separator := " "
	if strings.HasSuffix(markdown, "```") || strings.HasSuffix(markdown, "|") {
		separator = "\n\n"
	}
	return markdown + separator + hideBits.Replace(fmt.Sprintf("%0*b", markBits+1, bits))
}

// Of returns the mark of a comment, or "" if the comment is not a note of the agent. An internal comment with a mark counts as a
// note regardless of its author, because the agent's account may have changed. A user's public comment into which a note was
// pasted does not count.
func Of(c *connectors.Entry) Mark {
	if rest, ok := strings.CutPrefix(c.Correlation, correlationPrefix); ok && len(rest) >= markDigits {
		return Mark(rest[:markDigits])
	}
	if !c.Author.Self && !c.Internal {
		return ""
	}
	text := c.Body
	if c.Format == connectors.FormatHTML {
		text = html.UnescapeString(text)
	}
	if !strings.Contains(text, zero) {
		return OfV02(text)
	}
	match := hiddenPattern.FindStringSubmatch(text)
	if match == nil {
		return OfV02(text)
	}
	bits, _ := strconv.ParseUint(showBits.Replace(match[1]), 2, markBits) // the pattern admits only bits
	return Mark(fmt.Sprintf("%0*x", markDigits, bits))
}

// Defuse removes the marks from a text, including the marks that would appear if a system dropped other characters. Apply it to
// any text from elsewhere that the agent writes into a comment, so that the comment cannot pass for a note.
func Defuse(text string) string {
	// A mark has markBits+1 of these characters, so a text with fewer cannot contain one. Every mark begins with the character
	// zero, so removing that character suffices.
	if strings.Count(text, zero)+strings.Count(text, one) > markBits {
		text = strings.ReplaceAll(text, zero, "")
	}
	return defuseV02(text)
}
