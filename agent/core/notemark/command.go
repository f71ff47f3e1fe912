package notemark

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/markup"
)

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
	// Argument is the word after the name, or "". If it has several words, the command must be refused.
	Argument string
}

// maxCommandBytes limits the comments that are converted to find a command.
const maxCommandBytes = 16 << 10

// commandPattern allows for the URL that a system adds to a ticket's number.
var commandPattern = regexp.MustCompile(`(?i)^/(escalate|link|unlink|sync)(?:[ \t]+(\S{1,500})(?: \(\S+\))?)?$`)

// wordyPattern matches a command with a remark on its line. Its author gets an answer, instead of waiting in vain. It
// leaves out /sync, which may as well be a path.
var wordyPattern = regexp.MustCompile(`(?i)^/(escalate|link|unlink)[ \t]+(\S+[ \t].+)$`)

// ParseCommand returns the command that a comment's first line spells, whoever wrote it. Only the agent's own
// comments and notes never have one, because they carry the text of partners.
func ParseCommand(c *connectors.Entry) (command Command, ok bool) {
	if c.Author.Self || len(c.Body) > maxCommandBytes || !namesCommand(c.Body) || Of(c) != "" {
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

// Remarks returns the text below the command in a comment as CommonMark, or "".
func Remarks(c *connectors.Entry) string {
	text, err := markup.Read(cmp.Or(markup.Format(c.Format), markup.Plain), c.Body)
	if err != nil {
		return ""
	}
	_, rest, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return strings.TrimSpace(rest)
}

// RemarksFor returns the remarks of an /escalate that staff have written for one of addressees, or "". Those are in
// lower case, and "" stands for the command alone.
func RemarksFor(c *connectors.Entry, addressees []string) string {
	if len(addressees) == 0 || !isByStaff(c) {
		return ""
	}
	if command, _ := ParseCommand(c); command.Name != Escalate || !slices.Contains(addressees, strings.ToLower(command.Argument)) {
		return ""
	}
	return Remarks(c)
}

// namesCommand is a fast test that spares most comments the conversion. HTML may escape the slash.
func namesCommand(body string) bool {
	body = strings.ToLower(body)
	for _, name := range [...]string{Escalate, Link, Unlink, Sync} {
		if strings.Contains(body, "/"+name) || strings.Contains(body, ";"+name) {
			return true
		}
	}
	return false
}

// IsCommand reports whether c is an internal note with a command. Only its remarks can be synced, even if it may not run.
func IsCommand(c *connectors.Entry) bool {
	if !c.Internal {
		return false
	}
	_, ok := ParseCommand(c)
	return ok
}

// MayRun reports whether a member of staff has typed c as an internal note, and nobody has changed it.
func MayRun(c *connectors.Entry) bool { return isByStaff(c) && c.Edited.IsZero() }

func isByStaff(c *connectors.Entry) bool {
	return c.Internal && !c.Inbound && !c.Author.Self && !c.Author.Automation && c.MergedFrom == ""
}

// AnswerTo returns the mark of the note that answers the command in the comment with the given key.
func AnswerTo(comment string) Mark { return New(Answer, comment) }
