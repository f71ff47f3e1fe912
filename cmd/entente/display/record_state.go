package display

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/admin/inboxtext"
	"github.com/entente-sync/entente/agent/admin/names"
	"github.com/entente-sync/entente/connectors/markup"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// State is the content of a badge, with a sentence that explains it.
type State struct {
	// Tone is "ok", "info", "wait", "pause", "warn" or "bad", as in the console.
	Tone, Text string
	// Reason may be empty.
	Reason string
}

// RecordPath returns the address of a record's page in the console.
func RecordPath(pact, record string) string {
	return "/records/view?" + url.Values{"pact": {pact}, "record": {record}}.Encode()
}

// RecordTitle returns the title of a record, or else its first number.
func RecordTitle(r *adminv1.SharedRecord) string {
	const maxRunes = 300
	title := inboxtext.Excerpt(r.Title, maxRunes)
	for _, c := range r.Copies {
		title = cmp.Or(title, Number(c))
	}
	return cmp.Or(title, "Untitled record")
}

// IsLocal reports whether a copy is in one of the agent's own systems.
func IsLocal(c *adminv1.SystemCopy) bool { return c.GetState() != adminv1.SystemCopy_STATE_UNSPECIFIED }

// Place returns the name of a copy's system or, since a partner keeps the names of its systems to itself, that of the partner.
func Place(n *names.Names, c *adminv1.SystemCopy) string {
	if IsLocal(c) {
		return n.System(c.System)
	}
	return cmp.Or(c.GetSite(), "the other side")
}

// Number returns the number of a copy as its users write it, such as "#12", or "".
func Number(c *adminv1.SystemCopy) string {
	return inboxtext.Number(&adminv1.InboxCopy{Number: c.GetNumber()})
}

// ValueText returns a value for display, or "" if it is empty or unknown. A choice of the pact is "In progress" for in_progress.
func ValueText(v *adminv1.FieldValue) string {
	switch {
	case v.GetEmpty():
		return ""
	case v.GetChoice():
		return inboxtext.Capitalize(strings.ReplaceAll(v.Text, "_", " "))
	}
	return admin.ValueText(v)
}

// PlainText returns the first words of a text in the pact's markup, with at most limit characters.
func PlainText(text string, limit int) string {
	text = fmt.Sprintf("%.*s", 4*limit, text)             // a description may have a megabyte
	plain, _ := markup.VisibleText(markup.Markdown, text) // a text that cannot be parsed is shown as it is
	return inboxtext.Excerpt(cmp.Or(plain, text), limit)
}

// copyStates describes the copies that do not sync. A reason has the name of the system in place of %s.
var copyStates = map[adminv1.SystemCopy_State]State{
	adminv1.SystemCopy_STATE_NOT_LINKED:        {"pause", "Not linked", "It has no copy in %s."},
	adminv1.SystemCopy_STATE_PAUSED:            {"pause", "Paused", "%s is paused. Changes wait until you resume it."},
	adminv1.SystemCopy_STATE_RESTRICTED:        {"pause", "Private", "It is private in %s, so edits wait on both sides."},
	adminv1.SystemCopy_STATE_OUT_OF_SCOPE:      {"pause", "No longer shared", "It no longer meets the conditions of %s, so edits sync in neither direction."},
	adminv1.SystemCopy_STATE_DELETED_HERE:      {"pause", "Deleted here", "It was deleted in %s."},
	adminv1.SystemCopy_STATE_DELETED_ELSEWHERE: {"pause", "Deleted elsewhere", "It was deleted on the other side. %s keeps its copy."},
}

// stops is like copyStates, for the copies of partners.
var stops = map[adminv1.SystemCopy_Stop]State{
	adminv1.SystemCopy_STOP_OUT_OF_SCOPE: {"pause", "No longer shared", "%s no longer shares it. Your edits and comments do not reach that side, and theirs do not arrive here."},
	adminv1.SystemCopy_STOP_MISSING:      {"pause", "Missing", "At %s it was deleted, moved, hidden or merged. Your edits do not reach it."},
	adminv1.SystemCopy_STOP_UNLINKED:     {"pause", "No longer synced", "%s has unlinked it. Your edits and comments do not reach that side, and theirs do not arrive here."},
	adminv1.SystemCopy_STOP_CLOSED:       {"pause", "No longer synced", "%s has closed it for good, so it takes no more edits or comments."},
}

// CopyState says why a copy does not sync, and is zero if it does. Its reason has %s in place of the name of the system or partner.
func CopyState(c *adminv1.SystemCopy) State { return cmp.Or(copyStates[c.State], stops[c.Stop]) }

// RecordState says whether a record syncs.
func RecordState(n *names.Names, r *adminv1.SharedRecord) State {
	switch {
	case r.Conflicts > 0, slices.ContainsFunc(r.Holds, NeedsPerson):
		return State{Tone: "warn", Text: "Needs you"}
	case r.Deleted:
		return State{"pause", "Deleted", "It was deleted."}
	case r.MergedInto != "":
		return State{"pause", "Merged", "It was merged into another, and no longer syncs."}
	}
	for _, c := range r.Copies {
		if state := CopyState(c); state.Text != "" {
			state.Reason = fmt.Sprintf(state.Reason, Place(n, c))
			return state
		}
	}
	if slices.ContainsFunc(r.Holds, inboxtext.Delays) {
		return State{"wait", "Waiting", "A change has not arrived yet."}
	}
	if r.Pending {
		return State{"info", "Syncing", "An edit is on its way."}
	}
	return State{Tone: "ok", Text: "In sync"}
}

// NeedsPerson reports whether the inbox lists a hold.
func NeedsPerson(h *adminv1.Hold) bool { return !h.Quiet && h.Resolution == nil }
