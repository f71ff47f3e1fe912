package wording

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/connectors/markup"
)

// This file has the agent's answers to the commands that staff write in internal notes: /escalate, /link, /unlink and /sync. The
// counterparts of a ticket are the tickets on other sides with which it is synced.

// The answers to commands that need no details.
const (
	NotLinked       = "This ticket is not linked to another one. Write /escalate to share it, or /link and a number to link it."
	NoNumber        = nothingDone + "the number of the other ticket is missing. Write it after the command, as in /link OPS-12."
	AlreadyLinked   = nothingDone + "this ticket is already linked to another one. Write /unlink first."
	AlreadyFollower = nothingDone + "this ticket follows another one. Write /unlink first."
	OtherIsDeleted  = nothingDone + "that ticket was deleted."
	OtherIsMerged   = nothingDone + "that ticket was merged into another one. Link to that one instead."
	LinkRefused     = nothingDone + "the link cannot be changed. Ask your administrator to change it."
	EditedCommand   = nothingDone + "a command does not run in a note that was edited. Write it in a new internal note."
)

const nothingDone = "Nothing was done, because "

// Mistyped answers a note in which a word looks like the given command, but is misspelled or not at the beginning.
func Mistyped(word, command string) string {
	if strings.EqualFold(word, "/"+command) {
		advice := fmt.Sprintf("Nothing was done. To run /%s, write it alone on the first line of a new internal note.", command)
		if command == "escalate" {
			advice += " Put your message to the other team below it."
		}
		return advice
	}
	return fmt.Sprintf(nothingDone+"%s is not a command. Did you mean /%s? Write it alone on the first line of a new internal note.", markup.Literal(word), command)
}

// ExtraWords answers a command that has a remark on its line.
func ExtraWords(command string) string {
	return fmt.Sprintf(nothingDone+"there are further words after /%s. Write it again, with your remarks on the next line.", command)
}

// UnknownSide answers a command whose argument names no partner or system.
func UnknownSide(command, argument string) string {
	return fmt.Sprintf(nothingDone+"no partner or system is named %s. Write /%s alone.", quoted(argument), command)
}

// ChooseSide answers a command that needs one of the given arguments.
func ChooseSide(command string, arguments []string) string {
	forms := make([]string, len(arguments))
	for i, argument := range arguments {
		forms[i] = "/" + command + " " + markup.Literal(argument)
	}
	return nothingDone + "the command must say which partner or system you mean. Write " + list(forms, "or") + "."
}

// UnknownNumber answers /link with a number that no other side shares.
func UnknownNumber(number string) string {
	return fmt.Sprintf(nothingDone+"no ticket %s is shared with this system. Check the number, or ask its team to share it.", markup.Literal(number))
}

// AmbiguousNumber answers /link with a number that several tickets have.
func AmbiguousNumber(number string) string {
	return fmt.Sprintf(nothingDone+"several tickets have the number %s. Write /link and the ticket's web address.", markup.Literal(number))
}

// NotMatching answers a command for a ticket that the administrator's condition excludes.
func NotMatching(with Side) string {
	return fmt.Sprintf("Not shared with %s, because this ticket does not meet the condition that your administrator has set.", with)
}

// NotTagged answers /escalate if the system has refused the tag that shares the ticket.
func NotTagged(with Side, tag, reason string) string {
	return fmt.Sprintf("Not shared with %s, because the tag %s could not be added (%s). Add it yourself.", with, quoted(tag), markup.Literal(reason))
}

// Held answers a command for a ticket that is not shared for a reason that only an administrator can see.
func Held(with Side) string {
	return fmt.Sprintf("Not shared with %s. Your administrator can see the reason.", with)
}

// Slow answers a command whose effect is not complete yet.
func Slow(with Side) string {
	return fmt.Sprintf("Syncing with %s takes longer than usual. You do not need to write the command again.", with)
}

// NotCreatedYet answers /escalate if the other side has no copy yet.
func NotCreatedYet(to Side) string {
	return fmt.Sprintf("Sent to %s, which has not created its ticket yet. You do not need to write the command again.", to)
}

// AlreadyShared answers a repeated /escalate.
func AlreadyShared(others []Ticket) string {
	return "This ticket is already synced with " + Links(others) + "."
}

// Unsent describes the content of a ticket that has not reached its counterparts.
type Unsent struct {
	Held       int  // the number of changes that wait for an administrator
	NewFile    bool // a file waits for its comment
	LooseFiles bool // files stay behind, because no comment shows them
}

// UpToDate answers /sync.
func UpToDate(others []Ticket, u Unsent) string {
	var exceptions []string
	switch {
	case u.Held == 1:
		exceptions = append(exceptions, "one change that waits for your administrator")
	case u.Held > 1:
		exceptions = append(exceptions, fmt.Sprintf("%d changes that wait for your administrator", u.Held))
	}
	if u.NewFile {
		exceptions = append(exceptions, "a new file that waits up to two minutes for its comment")
	}
	if u.LooseFiles {
		exceptions = append(exceptions, "the files that no comment shows")
	}
	if len(exceptions) == 0 {
		return "Up to date with " + Links(others) + "."
	}
	return "Synced with " + Links(others) + ", except for " + list(exceptions, "and") + "."
}

// UnlinkedFrom answers /unlink.
func UnlinkedFrom(others []Ticket) string {
	return "Unlinked from " + Links(others) + ". Comments and changes are no longer shared, and both tickets keep their content."
}

// NowLinked answers a /link after which the two tickets sync in both directions, so that neither only follows the other.
func NowLinked(other Ticket) string {
	return Linked(LinkedTo, []Ticket{other}) + " Both tickets keep their title and description until one is edited."
}

// WithKeptRemarks appends a sentence to answer, which may be "". The sentence says that the text below the command was not sent.
func WithKeptRemarks(answer string) string {
	return strings.TrimSpace(answer + " The text below the command was not passed on; it stays in this ticket.")
}
