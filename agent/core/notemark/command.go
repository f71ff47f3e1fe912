package notemark

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/agnivade/levenshtein"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt/value"
)

// Staff can control the sync from a ticket, by writing a command such as "/escalate" or "/link OPS-12" on the first line of an
// internal note. The lines below the command are its remarks. This file recognizes such notes, starting at [ParseCommand].
//
// A note mark ([Mark]) is the hidden ID by which the agent recognizes the notes that it has written itself. [Of] returns it.

// The names of the commands.
const (
	Escalate = "escalate"
	Link     = "link"
	Unlink   = "unlink"
	Sync     = "sync"
)

// Command is the first line of a note that asks the agent for something.
type Command struct {
	Name string
	// Argument is the text after the name, such as "OPS-12", or "". If it has several words, the command must be refused.
	Argument string
}

// maxCommandBytes is the size above which a comment is not searched for a command.
const maxCommandBytes = 16 << 10

// commandPattern matches a command with at most one argument. It allows for a URL in parentheses, which a system may add to a
// ticket's number.
var commandPattern = regexp.MustCompile(`(?i)^/(escalate|link|unlink|sync)(?:[ \t]+(\S{1,500})(?: \(\S+\))?)?$`)

// wordyPattern matches a command with a remark on the same line. It is recognized so that its author gets an answer, instead of
// waiting in vain. The pattern leaves out /sync, which may as well be a path.
var wordyPattern = regexp.MustCompile(`(?i)^/(escalate|link|unlink)[ \t]+(\S+[ \t].+)$`)

// ParseCommand returns the command on a comment's first line, and whether there is a command. It does not check the author's
// rights; see [MayRun]. The agent's own comments never count as commands, because they carry the text of partners.
func ParseCommand(c *connectors.Entry) (command Command, ok bool) {
	if c.Author.Self || len(c.Body) > maxCommandBytes || !namesCommand(c.Body) {
		return command, false
	}
	text, err := markup.VisibleText(cmp.Or(markup.Format(c.Format), markup.Plain), c.Body)
	first, _, _ := strings.Cut(text, "\n")
	first = strings.TrimRight(first, ".,! ")
	match := commandPattern.FindStringSubmatch(first)
	if match == nil {
		match = wordyPattern.FindStringSubmatch(first)
	}
	if err != nil || match == nil {
		return command, false
	}
	return Command{strings.ToLower(match[1]), match[2]}, true
}

// attemptPattern matches a word with a slash that begins or ends a line, which is where people put a command.
var attemptPattern = regexp.MustCompile(`(?im)^([/\\] ?[a-z]{3,12})(?:[.,:!]*$|[ :]+(\S+)[.,!]*$|[,: ]+(.+)$)|[ \t]([/\\][a-z]{3,12})(?: \S*\d)?[.,!?]*$`)

// ParseAttempt finds a failed attempt at a command in a staff member's internal note: a word that is misspelled, such as
// "/escalte", or that is not at the beginning of the note. It returns the word, and the name of the command that was probably
// meant. ok is false if there is no such word, or if [ParseCommand] accepts the note.
func ParseAttempt(c *connectors.Entry) (word, name string, ok bool) {
	if _, isCommand := ParseCommand(c); isCommand || !IsByStaff(c) || len(c.Body) > maxCommandBytes || Of(c) != "" {
		return "", "", false
	}
	text, _ := markup.VisibleText(cmp.Or(markup.Format(c.Format), markup.Plain), c.Body) // an unreadable note is no attempt
	for _, match := range attemptPattern.FindAllStringSubmatch(text, -1) {
		// Group 1 is a word at the start of a line, and group 4 a word at its end. Group 3 is set if the line goes on like a
		// sentence after group 1.
		word = match[1] + match[4]
		spelled := strings.ToLower(strings.TrimLeft(word, `/\ `))
		switch isAlone := match[1] != "" && match[3] == ""; {
		case isNear(spelled, Escalate, 2):
			return word, Escalate, true
		case isNear(spelled, Unlink, 1):
			return word, Unlink, true
		case isNear(spelled, Link, 1) && (isAlone || spelled == Link): // within a sentence, a short word is more likely a path
			return word, Link, true
		case isNear(spelled, Sync, 1) && isAlone:
			return word, Sync, true
		}
	}
	return "", "", false
}

// isNear reports whether word has at most the given number of wrong letters, or has the letters of name in another order.
func isNear(word, name string, errors int) bool {
	sorted := func(s string) []byte { return slices.Sorted(slices.Values([]byte(s))) }
	return levenshtein.ComputeDistance(word, name) <= errors || slices.Equal(sorted(word), sorted(name))
}

// Remarks returns the text below the command in a comment as CommonMark, or "".
func Remarks(c *connectors.Entry) string {
	text, err := markup.Read(cmp.Or(markup.Format(c.Format), markup.Plain), c.Body)
	if err != nil {
		return ""
	}
	_, rest, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return strings.TrimSpace(rest)
}

// RemarksFor returns the remarks of c if c is an /escalate that staff have written for one of addressees, and otherwise "".
// addressees are arguments of the command, in lower case. The addressee "" stands for the command without an argument.
func RemarksFor(c *connectors.Entry, addressees []string) string {
	if len(addressees) == 0 || !IsByStaff(c) {
		return ""
	}
	if command, _ := ParseCommand(c); command.Name != Escalate || !slices.Contains(addressees, strings.ToLower(command.Argument)) {
		return ""
	}
	return Remarks(c)
}

// namesCommand reports whether body may contain a command. It is a fast test that spares most comments the conversion to plain
// text. It also looks for a semicolon before the name, because HTML may escape the slash as an entity.
func namesCommand(body string) bool {
	body = strings.ToLower(body)
	for _, name := range [...]string{Escalate, Link, Unlink, Sync} {
		if strings.Contains(body, "/"+name) || strings.Contains(body, ";"+name) {
			return true
		}
	}
	return false
}

// IsCommand reports whether c is an internal note with a command. Of such a note, only the remarks can be synced. That also
// applies if the command may not run.
func IsCommand(c *connectors.Entry) bool {
	if !c.Internal {
		return false
	}
	_, ok := ParseCommand(c)
	return ok
}

// MayRun reports whether a member of staff has typed c as an internal note, and nobody has changed it.
func MayRun(c *connectors.Entry) bool { return IsByStaff(c) && c.Edited.IsZero() }

// IsByStaff reports whether a member of staff has typed c as an internal note.
func IsByStaff(c *connectors.Entry) bool {
	// An inbound note may have come by e-mail or from a customer. A note with MergedFrom was written in another ticket.
	return c.Internal && !c.Inbound && !c.Author.Self && !c.Author.Automation && c.MergedFrom == ""
}

// AnswerTo returns the note mark of the note that answers the command in the comment with the given key.
func AnswerTo(comment string) Mark { return New(Answer, comment) }

// ReleaseMarked lets staff send an internal note to the other side, by beginning the note with an agreed word, such as "#share".
// The argument mark is that word, and not a note mark. It returns a copy of rec in which each such note is an ordinary comment
// without that word. If mark is "", it returns rec. It never changes rec.
func ReleaseMarked(rec *connectors.Record, mark string) *connectors.Record {
	if mark == "" || len(rec.Comments()) == 0 {
		return rec
	}
	out, comments := *rec, slices.Clone(rec.Comments())
	for i := range comments {
		c := &comments[i]
		// Skip the notes that staff have not typed or that lack the word, the agent's own notes, and commands. The search leaves
		// out the word's first character, such as #, which markup may escape.
		if !IsByStaff(c) || !strings.Contains(strings.ToLower(c.Body), strings.ToLower(mark[1:])) || Of(c) != "" || IsCommand(c) {
			continue
		}
		text, _ := markup.Read(cmp.Or(markup.Format(c.Format), markup.Plain), c.Body) // an unreadable note stays internal
		text = strings.TrimSpace(text)
		if end := strings.IndexFunc(text, unicode.IsSpace); end > 0 && strings.EqualFold(strings.Trim(text[:end], `\:`), mark) {
			c.Body, c.Format, c.Internal = strings.TrimSpace(text[end:]), connectors.FormatMarkdown, false
		}
	}
	out.SetEntries(connectors.Comments, comments)
	return &out
}

// LinkIn treats the value of a local field as a /link command. For the value "OPS-12" it returns an internal note with the text
// "/link OPS-12". The note's key depends only on the field's name and value. ok is false if the field is empty.
func LinkIn(rec *connectors.Record, field string) (note connectors.Entry, ok bool) {
	v := rec.Fields[field]
	number := strings.Join(strings.Fields(v.AsText()), " ")
	if v.Kind() == value.KindInt || v.Kind() == value.KindDecimal {
		number = v.String()
	}
	if number == "" {
		return note, false
	}
	note = connectors.Entry{Key: string(New(Answer, field, number)), Internal: true, Body: "/" + Link + " " + number}
	note.Author.Name = "field " + field
	return note, true
}
