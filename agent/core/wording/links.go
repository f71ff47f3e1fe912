package wording

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/connectors/markup"
)

// This file has the notes that tell a ticket's users when a link begins, ends or resumes. The counterpart of a ticket is the
// ticket on another side with which it is synced.

// Relation is how a ticket is related to its counterpart.
type Relation uint8

// The relations.
const (
	LinkedTo    Relation = iota // both tickets existed before they were linked
	EscalatedTo                 // a help desk has passed the ticket on to a team
	CopiedTo
	CopiedFrom
	Follows // the ticket only receives the status and the comments
)

var relationStarts = [...]string{LinkedTo: "Linked to ", EscalatedTo: "Escalated to ", CopiedTo: "Copied to ", CopiedFrom: copiedFrom, Follows: "Following "}

// Linked returns the sentence that names a ticket's counterparts, such as "Escalated to Jira OPS-1."
func Linked(r Relation, others []Ticket) string {
	text := relationStarts[r] + Links(others) + "."
	if r == Follows {
		text += " Its status and the developers' comments arrive here. Nothing is sent from here."
	}
	return text
}

// RelationIn recognizes a comment, in any format, that begins with a result of [Linked]. It returns the relation that the
// comment announces. It reports false if the comment does not begin that way, or lacks the number of the ticket other. If other
// has no number, any such comment counts.
func RelationIn(format markup.Format, comment string, other Ticket) (Relation, bool) {
	text, _ := markup.VisibleText(format, comment) // an unreadable comment announces nothing
	for r, start := range relationStarts {
		if strings.HasPrefix(text, start) && (other.Number == "" || hasNumber(text, other.ShownNumber())) {
			return Relation(r), true
		}
	}
	return v02RelationIn(text, other)
}

// hasNumber reports whether a text has a ticket's number as a word of its own.
func hasNumber(text, number string) bool {
	words := strings.NewReplacer(".", " ", ",", " ", "\n", " ")
	return strings.Contains(" "+words.Replace(text)+" ", " "+words.Replace(number)+" ")
}

// LinkField returns the text of a field that shows a ticket's counterparts, both as plain text and as CommonMark.
func LinkField(others []Ticket) (plain, markdown string) {
	var texts, links []string
	for _, t := range others {
		texts = append(texts, strings.TrimSpace(t.Side.Name+": "+t.ShownNumber()+" "+t.URL))
		links = append(links, t.Side.String()+": "+t.linkedNumber())
	}
	return strings.Join(texts, "; "), strings.Join(links, "; ")
}

// End is the reason why a ticket's changes no longer reach its counterpart.
type End uint8

// The values of End.
const (
	NotEnded End = iota
	Closed       // the counterpart is closed for good
	Unshared     // the counterpart no longer meets the condition for sharing, as when a tag was removed
	Unlinked     // a person has unlinked the counterpart
	Deleted      // the counterpart was deleted, or is hidden from Entente's account
	Moved        // the counterpart was moved to a project that is not synced
	Left         // the counterpart's company has left the sync
)

// reason completes a sentence about the counterpart.
func (e End) reason() string {
	switch e {
	case Closed:
		return "is closed and cannot be reopened"
	case Unlinked:
		return "was unlinked from this ticket"
	case Deleted:
		return "was deleted, or can no longer be reached"
	case Moved:
		return "was moved out of the sync"
	default:
		return "is no longer synced with this ticket"
	}
}

// subject names the ticket without a link, as in "Jira OPS-1".
func (t Ticket) subject() string {
	if t.Number == "" {
		return t.Name()
	}
	return t.Side.String() + " " + t.number()
}

// Ended returns the sentences that tell a ticket's users that their counterpart is out of reach. sends is false for a
// one-way copy.
func Ended(other Ticket, e End, sends bool) string {
	effect := "Comments and changes made here no longer reach it."
	if !sends {
		effect = "This copy is no longer updated."
	}
	return Sentence(fmt.Sprintf("%s %s. %s", other.subject(), e.reason(), effect))
}

// Replaceable follows the result of [Ended] for a deleted copy.
const Replaceable = "To start a new one, write /escalate in an internal note."

// LateComment tells the author of a comment that the comment was not sent, because the link had already ended for the reason e.
func LateComment(author string, other Ticket, e End) Note {
	advice := "This and later comments will be sent if the sync resumes."
	switch e {
	case Closed:
		advice = "Later comments will not be sent either. If you need an answer, ask in a new ticket."
	case Left:
		advice = "Later comments will not be sent either. If you need an answer, contact them directly."
	default:
	}
	return Note{paragraph("%s was not sent, because %s %s. %s", Sentence(owned(author, "comment")), other.subject(), e.reason(), advice)}
}

// Unheard tells the author of a comment on a one-way copy that nobody on the side of the original ticket sees the comment.
func Unheard(author string, original Side) Note {
	return Note{paragraph("%s was not sent, because this ticket is a one-way copy. Nobody %s sees the comments here. If you need an answer, contact them directly.",
		Sentence(owned(author, "comment")), original.place())}
}

// Stopped tells a ticket's users that the ticket no longer meets the condition for sharing. tag is the tag whose removal is the
// cause, or "".
func Stopped(others []Ticket, tag string) Note {
	if tag == "" {
		return Note{paragraph("No longer synced with %s, because this ticket no longer meets the condition for sharing.", Links(others))}
	}
	return Note{paragraph("No longer synced with %s, because the tag %s was removed. Add the tag again to resume.", Links(others), quoted(tag))}
}

// StoppedWithParent is like [Stopped], for a sync in which a ticket is also shared if its parent is shared.
func StoppedWithParent(others []Ticket, tag string) Note {
	reason := "does not meet the condition for sharing"
	if tag != "" {
		reason = "does not have the tag " + quoted(tag)
	}
	return Note{paragraph("No longer synced with %s, because this ticket has no shared parent, and %s.", Links(others), reason)}
}

// Resumed follows [Ended] or [Stopped] when the same pair is synced again.
func Resumed(others []Ticket) string {
	return fmt.Sprintf("Synced with %s again, including the comments and changes made meanwhile.", Links(others))
}

// UnlinkedByOperator tells a ticket's users that an administrator has unlinked it.
const UnlinkedByOperator = "An administrator has unlinked this ticket, so it is no longer synced."

// Restricted tells a ticket's users why the ticket is not shared although it meets the condition for sharing.
func Restricted(with Side) string {
	return fmt.Sprintf("Not shared with %s, because this ticket is restricted: it is private, has a security level, is in a private group, "+
		"or has only internal notes. To share it, lift the restriction, or add a public reply if it has none.", with)
}

// The templates of the notes that the setup puts under a binding's on_change, the key that lists the notes to write when a
// received field changes.
const (
	StatusChanged    = "{$ticket} is now {status}."
	StatusNamed      = "{$ticket} is now {status_name}."
	StatusDone       = "{$ticket} is now closed, with or without a fix."
	StatusInProgress = "{$ticket} is now in progress or on hold."
	NotPlanned       = "{$ticket} was closed as not planned."
	Duplicate        = "{$ticket} was closed as a duplicate."
)

// RuleFailed replaces a note under on_change whose expression has failed.
func RuleFailed(field, reason string) string {
	return markup.Literal("The field " + field + " has changed, but the rule for its note has failed (" + reason + "). Tell your administrator.")
}
