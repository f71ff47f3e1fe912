package display

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// MaxErasures is the number of records that one call of EraseRecords accepts.
const MaxErasures = 1000

// ErasureEffect describes what every erasure does.
const ErasureEffect = "The sync server and every member delete the values, comments, files, conflicts and history. This cannot be undone."

var emailAddress = regexp.MustCompile(`\S@\w`)

// CheckErasureReason rejects a reason that contains an e-mail address.
func CheckErasureReason(reason string) error {
	if emailAddress.MatchString(reason) {
		return errors.New("the reason stays in the audit log, so it must not contain an e-mail address; use a case number")
	}
	return nil
}

// AddressTrace says what an erasure does with an address in one kind of place.
func AddressTrace(t *adminv1.AddressTrace) string {
	count := func(noun string) string { return admin.Count(int(t.Count), noun) }
	const removed = "the address is removed from "
	switch t.Kind {
	case adminv1.AddressTrace_KIND_HISTORY:
		return removed + count("event") + " in the history of records, and from their conflicts"
	case adminv1.AddressTrace_KIND_UNDO:
		return removed + count("item") + " in the list of undos"
	case adminv1.AddressTrace_KIND_NOTE:
		return removed + count("note") + " on decisions, pauses, loads and other actions"
	case adminv1.AddressTrace_KIND_EDITOR:
		return "the person is no longer named as the editor of " + count("overwritten value")
	case adminv1.AddressTrace_KIND_OLD_VALUE:
		return "Entente deletes " + count("earlier value") + " with the address, which you then cannot restore"
	case adminv1.AddressTrace_KIND_OLD_RULES:
		return "Entente deletes " + count("earlier version") + " of rules with the address, which you then cannot restore"
	case adminv1.AddressTrace_KIND_AUDIT:
		return removed + "the details of " + count("event") + " in the audit log"
	case adminv1.AddressTrace_KIND_AUDIT_ACTOR:
		return "the address stays in " + count("event") + " of the audit log, which records what the person did in Entente"
	case adminv1.AddressTrace_KIND_RULES:
		return "the address stays in " + count("place") + " in your rules, people tables or running loads; remove it there, and then erase it again"
	}
	return "the address is in " + count("other place")
}

// HasErasableTrace reports whether an erasure would remove an address from any of its places.
func HasErasableTrace(traces []*adminv1.AddressTrace) bool {
	return slices.ContainsFunc(traces, func(t *adminv1.AddressTrace) bool { return !t.Kept })
}

// PersonMatches returns why a record concerns a person: "mentioned in title, address in requester (desk)".
func PersonMatches(matches []*adminv1.PersonMatch) string {
	var all []string
	for _, m := range matches {
		text := map[adminv1.PersonMatch_Kind]string{
			adminv1.PersonMatch_KIND_VALUE: "address in ", adminv1.PersonMatch_KIND_MENTION: "mentioned in ",
			adminv1.PersonMatch_KIND_AUTHOR: "author of ", adminv1.PersonMatch_KIND_REFERENCE: "refers to the person through ",
		}[m.Kind] + cmp.Or(m.Field, "the record")
		if m.Earlier {
			text += " (earlier value)"
		}
		if m.System != "" {
			text += " (" + m.System + ")"
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

// SearchGap returns what was not searched, and what to do about it.
func SearchGap(g *adminv1.SearchGap) string {
	switch g.Kind {
	case adminv1.SearchGap_KIND_SYSTEM:
		return "not all records of system " + g.Subject + " could be read (" + cmp.Or(g.Code, "it is stopped") + "); correct that and search again"
	case adminv1.SearchGap_KIND_HISTORY:
		return "the sync server did not return the earlier values of sync " + g.Subject + " (" + g.Code + "); search again later"
	case adminv1.SearchGap_KIND_FEED:
		return "Entente has not received all changes of sync " + g.Subject + "; search again later"
	case adminv1.SearchGap_KIND_SEALED:
		return "your side cannot read some values of sync " + g.Subject + "; ask the other members to search too"
	}
	return "sync " + g.Subject + " is not active and was not searched; if it has ended, remove it to delete its data"
}

// CopyAction returns what an erasure will do with the copy in one system.
func CopyAction(c *adminv1.PlannedCopy) string {
	switch c.Action {
	case adminv1.PlannedCopy_ACTION_DELETE:
		return "will be deleted; if another record refers to it or the system refuses, the operator gets a task"
	case adminv1.PlannedCopy_ACTION_DELETE_OR_TASK:
		return "will be deleted if that side's rules allow it; otherwise its administrator gets a task"
	case adminv1.PlannedCopy_ACTION_NONE:
		return "is deleted already"
	}
	return "stays, and the operator gets a task to delete it"
}

// ErasureReport returns one agent's progress.
func ErasureReport(r *adminv1.ErasureReport) string {
	copies, reported := map[adminv1.ErasureReport_Copies]string{
		adminv1.ErasureReport_COPIES_NONE: "it had no copy", adminv1.ErasureReport_COPIES_DELETED: "the copy is deleted",
		adminv1.ErasureReport_COPIES_KEPT: "the operator has kept the copy", adminv1.ErasureReport_COPIES_PENDING: "the copy is not handled yet",
		adminv1.ErasureReport_COPIES_TASK: "the copy waits for the operator",
	}[r.Copies]
	switch {
	case !reported:
		return "no report yet; it may be offline"
	case r.Purged:
		return "Entente has erased its data; " + copies
	}
	return "Entente is erasing its data; " + copies
}
