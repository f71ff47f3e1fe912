package wording

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors/markup"
)

// This file has the notes about a change that did not sync: it has lost a conflict, was not sent, or was not accepted.
//
// A side is a partner or another system with which the ticket is synced. An entry is a comment or a worklog.

// Change is something that a user has done to a ticket.
type Change struct {
	By string // the user's name, or ""
	// Field is the label of the changed field, and File is the name of the attached file. Exactly one of Field, File and Entry
	// is set, unless the change is the creation of the ticket.
	Field, File string // the label of a field, or the name of a file
	Entry       string // "comment" or "worklog"
	// Text is the new value of a field, or the text of an entry.
	Text string
}

// owned returns "Alice Archer's comment", or "the comment" if name is "".
func owned(name, noun string) string {
	if name = cleanName(name); name == "" {
		return "the " + noun
	}
	return markup.Literal(name) + "'s " + noun
}

// subject returns the words that begin a sentence about c, such as "Alice Archer's change to Priority".
func (c Change) subject() string {
	switch {
	case c.File != "":
		return Sentence(owned(c.By, "file "+markup.Literal(clip(c.File, maxExcerptLength))))
	case c.Entry != "":
		return Sentence(owned(c.By, c.Entry))
	case c.Field != "":
		return Sentence(owned(c.By, "change to "+markup.Literal(c.Field)))
	}
	return "This ticket"
}

// quoted returns the blocks that show what the user has entered.
func (c Change) quoted() []Block {
	switch {
	case c.Entry != "":
		return []Block{quote(clip(c.Text, maxExcerptLength))}
	case c.Field != "":
		return []Block{paragraph("Entered here:"), quote(c.Text)}
	}
	return nil
}

// note returns a note about c that consists of a headline, the quotation of c, and further blocks.
func (c Change) note(headline Block, rest ...Block) Note {
	return append(append(Note{headline}, c.quoted()...), rest...)
}

// Replaced describes an edit that has lost a conflict. theirs is the value that has won, and by is the side that entered it.
func Replaced(c Change, by Side, theirs string) Note {
	return c.note(paragraph("**%s was replaced.** Someone %s changed it at about the same time, and their value was kept.", c.subject(), by.place()),
		paragraph("Kept from %s:", by), quote(theirs), paragraph("If the value entered here is the right one, enter it again."))
}

// Disputed describes a conflict that a person must decide. theirs is the competing value, and by is the side that entered it.
func Disputed(c Change, by Side, theirs string) Note {
	return c.note(paragraph("**%s needs a decision.** Someone %s changed it too, and the two tickets now differ.", markup.Literal(c.Field), by.place()),
		paragraph("Entered %s:", by.place()), quote(theirs),
		paragraph("To accept their value, enter it here. To use another value, enter theirs first and change it a few minutes later, or ask your administrator."))
}

// Obstacle is the reason why a change is not sent, together with advice.
type Obstacle struct{ reason, advice string }

// The obstacles.
var (
	Unmapped      = Obstacle{"The other side has no matching value.", "Choose another value, or ask your administrator to add this one to the sync."}
	Invalid       = Obstacle{"It is too long, or has a form that the sync does not accept.", "Shorten or correct it, or ask your administrator."}
	TooLarge      = Obstacle{"It is too large.", "Attach a smaller file, or send this one another way."}
	NotInComment  = Obstacle{"No comment that is shared shows it.", "To send it, insert it into a comment that is not restricted or internal."}
	NotNamed      = Obstacle{"No comment mentions it.", "To send it, the person who attached it must write the file's name in a public comment."}
	Misconfigured = Obstacle{"The sync could not process it.", "Ask your administrator to check the sync. You do not need to enter it again."}
	ReadOnly      = Obstacle{"Only the other side may change this field.", "Set the field back, and ask them to make the change."}
	Braked        = Obstacle{"Unusually many changes were made in the last hour, so they wait for approval.", "If it is urgent, tell your administrator."}
	Differs       = Obstacle{"The two tickets had different values when they were linked.", "Agree on a value with the other side, and enter it here."}
)

// NotSent describes a change that is held in the system where it was made.
func NotSent(c Change, to Side, o Obstacle) Note {
	if c.File != "" {
		return Note{paragraph("%s was not sent to %s. %s %s", c.subject(), to, o.reason, o.advice)}
	}
	return c.note(paragraph("**%s was not sent to %s.** %s", c.subject(), to, o.reason), paragraph("%s", o.advice))
}

// Required describes a required field that is empty. shared is true if the ticket is already shared, so that the other side has
// an earlier value of the field.
func Required(field string, to Side, shared bool) Note {
	if shared {
		return Note{paragraph("**%s is required, but it is empty.** The ticket %s keeps its previous value until you fill it in.", markup.Literal(field), to.place())}
	}
	return Note{paragraph("**%s is required, but it is empty.** This ticket is not shared with %s until you fill it in.", markup.Literal(field), to)}
}

// Refused describes a change that was sent, and that the other side's system has not accepted.
func Refused(c Change, by Side) Note {
	if by.IsCompany {
		return c.note(paragraph("**%s did not reach %s,** because their system did not accept it.", c.subject(), by),
			paragraph("Their administrator can see the reason, so ask them if it is urgent. You do not need to enter it again."))
	}
	return c.note(paragraph("**%s did not reach %s,** which did not accept it.", c.subject(), by),
		paragraph("Your administrator can see the reason, so ask them if it is urgent. You do not need to enter it again."))
}

// Unsupported describes a value of a field that the other system cannot represent. reason comes from its connector, as in
// "in Jira, an issue of type Epic cannot have a parent".
func Unsupported(field string, by Side, reason string) Note {
	reason = strings.TrimPrefix(reason, by.place()+", ")
	first, size := utf8.DecodeRuneInString(reason)
	reason = string(unicode.ToUpper(first)) + reason[size:]
	return Note{paragraph("**%s could not be set %s.** %s. Everything else still syncs.", markup.Literal(field), by.place(), markup.Literal(reason))}
}

// Rejection is the reason why a received change cannot be applied, together with advice.
type Rejection Obstacle

// The rejections.
var (
	Rejected    = Rejection{"This system rejected it.", "Correct what the message names. Then enter the value here, or ask your administrator to retry the change."}
	NoMatch     = Rejection{"This system has no matching value.", "Ask your administrator to add this value to the sync."}
	NoPath      = Rejection{"This ticket's workflow has no known path to that status.", "Move the ticket there by hand, or ask your administrator."}
	NotKept     = Rejection{"This system did not keep the value.", enterByHand}
	Unprocessed = Rejection{Misconfigured.reason, enterByHand}
)

const enterByHand = "Enter the value here by hand, or ask your administrator to check the sync."

// NotApplied describes a received value, text, that this system cannot take. message is the system's own error message, or "".
func NotApplied(field, text string, from Side, r Rejection, message string) Note {
	n := Note{paragraph("**%s was changed %s, but could not be changed here.** %s", markup.Literal(field), from.place(), r.reason), paragraph("Entered %s:", from.place()), quote(text)}
	if message != "" {
		n = append(n, paragraph("This system's message:"), quote(message))
	}
	return append(n, paragraph("%s", r.advice))
}
