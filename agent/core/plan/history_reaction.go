package plan

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/notemark"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file recognizes a reaction, which is a change that an automation makes because of the agent's write, as when a rule
// reopens a ticket that gets a comment. It also sets apart the agent's notes to users, which are not synced but can cause a
// reaction too.

// OwnRule is the actor of a change that a rule made during the agent's write, and that the system
// therefore attributes to the agent's account.
var OwnRule = connectors.Actor{Person: connectors.Person{Name: "a rule of the system"}, Automation: true}

// userNotes is the collection to which SeparateNotes moves notes. No binding can name it.
const userNotes connectors.Collection = "$notes"

// FollowsOwnWrite reports whether the last action before History[i] was a write by the agent, at most window earlier. An action
// is the record's creation, a change of a field, or a new entry such as a comment. The actions of automations are skipped, except
// that a change by [OwnRule] counts as part of the agent's write.
//
// Timestamps can be equal. An entry then counts as later than a change of a field, and a user's entry as later than the agent's
// entry.
func FollowsOwnWrite(rec *connectors.Record, i int, window time.Duration) bool {
	if rec.History[i].Actor == OwnRule {
		return true
	}
	// at is the time of the last action found so far, and the flag own is true if the agent made it. The search starts with the
	// creation, and then tries the changes of fields and the entries.
	at, own := rec.Created, rec.CreatedBy.Self
	for _, c := range slices.Backward(rec.History[:i]) {
		if !c.Actor.Automation || c.Actor == OwnRule {
			at, own = c.At, c.Actor.Self || c.Actor == OwnRule
			break
		}
	}
	changed, isEntry := rec.History[i].At, false
	for _, name := range append(connectors.StandardCollections(), userNotes) {
		for _, e := range rec.Children[name] {
			later := e.At.After(at) || e.At.Equal(at) && (!isEntry || !e.Author.Self)
			if later && !e.At.After(changed) && !e.Author.Automation {
				at, own, isEntry = e.At, e.Author.Self, true
			}
		}
	}
	return own && changed.Sub(at) <= window
}

// FollowsOwnWriteOf is like FollowsOwnWrite, but that write must be an update of one of locals.
func FollowsOwnWriteOf(rec *connectors.Record, i int, locals []string, window time.Duration) bool {
	actions := lists.Without(rec.History[:i], func(c connectors.Change) bool { return c.Actor.Automation })
	write, ok := LastChange(actions, locals)
	// The last change of locals must be the agent's, and no change of another field may have followed it.
	if !ok || !write.Actor.Self || actions[len(actions)-1].At.After(write.At) || !FollowsOwnWrite(rec, i, window) {
		return false
	}
	for _, name := range append(connectors.StandardCollections(), userNotes) {
		// An entry between the write and History[i] may have set off the automation instead.
		if slices.ContainsFunc(rec.Children[name], func(e connectors.Entry) bool {
			return !e.Author.Automation && e.At.After(write.At) && !e.At.After(rec.History[i].At)
		}) {
			return false
		}
	}
	return true
}

// Notes returns the notes that SeparateNotes has moved.
func Notes(rec *connectors.Record) []connectors.Entry { return rec.Children[userNotes] }

// SeparateNotes returns rec with the notes moved out of its comments. rec is not changed. Notes are the comments that package
// agent/driver/notes writes for a ticket's users, and the commands that those users write, such as /escalate. The core neither
// syncs notes nor mistakes them for its own copies. They count only as writes that can trigger a rule.
//
// addressees has the words after /escalate that mean this system. The text below such a command stays as an ordinary comment,
// because it was written for the other side.
func SeparateNotes(rec *connectors.Record, addressees []string) *connectors.Record {
	// The agent recognizes its notes by a note mark, which package notemark reads from the comment.
	isNote := func(c connectors.Entry) bool { return notemark.Of(&c) != "" || notemark.IsCommand(&c) }
	all := rec.Comments()
	if !slices.ContainsFunc(all, isNote) {
		return rec
	}
	out := *rec
	var comments []connectors.Entry
	for _, c := range all {
		if !isNote(c) {
			comments = append(comments, c)
		} else if remarks := notemark.RemarksFor(&c, addressees); remarks != "" {
			c.Body, c.Format, c.Internal = remarks, connectors.FormatMarkdown, false
			comments = append(comments, c)
		}
	}
	out.SetEntries(connectors.Comments, comments)
	out.SetEntries(userNotes, lists.Filter(all, isNote))
	return &out
}
