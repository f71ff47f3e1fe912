package scan

import (
	"cmp"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// A dry run syncs a record on a transaction that is then discarded. This file turns what that transaction has collected into a list
// of actions that an operator can read.

// PlannedAction is one change to a record that a dry run found.
type PlannedAction struct {
	// Kind is journal.Shared, Edited, LeftScope or ReenteredScope for a change to the pact. It is Created or Writing for a change
	// to the system, and Held for a hold.
	Kind journal.Kind
	// Field is the field's name for users, or "" for the whole record.
	// Register is the affected register of that field, such as one element of a set.
	Field, Register crdt.Field
	// Code is the code of the hold, if Kind is Held.
	Code string
	// Outgoing is true if the action affects the other sites, and false if it affects the system.
	Outgoing bool
	// Value is the pact's value to emit, the local fields to write, or the text of an entry. It may
	// be nil.
	Value *value.Value
	// Internal is true for bookkeeping, such as link and lifecycle ops, which is not shown to users.
	Internal bool
}

// collectPlannedActions describes what the dry run t has done. It adds the ops and the writes to out, and also the journal lines
// that report sharing, a change of scope or a hold.
func collectPlannedActions(t *txn.Txn, system string, out *PreviewResult) error {
	p := t.PactOf(system)
	for _, op := range t.CollectedOps() {
		out.Actions = append(out.Actions, actionOfOp(t, p, &op))
	}
	for _, l := range t.JournalLines() {
		action := PlannedAction{Kind: l.Kind, Field: p.FieldOf(crdt.Key{Type: p.Record, Field: l.Field}), Register: l.Field, Code: l.Code, Outgoing: true}
		switch l.Kind {
		case journal.Shared, journal.LeftScope, journal.ReenteredScope:
		case journal.Held:
			h, open, err := waits.LoadHold(t, system, l.Record, l.Field)
			if err != nil {
				return err
			}
			// Users are not shown a hold that the dry run has closed again, or that only reports an unknown person.
			action.Outgoing, action.Internal = h.Outgoing, !open || h.Code == model.CodePersonUnknown
		default:
			continue
		}
		out.Actions = append(out.Actions, action)
	}
	for _, e := range t.Effects() {
		if w, ok := e.(effect.Write); ok {
			in, err := intents.LoadByRef(t, w.System, w.Intent)
			if err != nil {
				return err
			}
			out.Writes, out.Actions = append(out.Writes, w.Write), append(out.Actions, actionsOfWrite(t, &w, in)...)
		}
	}
	return nil
}

// actionOfOp describes an op that a dry run has emitted. The action has no value if the op cannot be opened.
func actionOfOp(t *txn.Txn, p *pact.Pact, op *crdt.Op) PlannedAction {
	action := PlannedAction{Kind: journal.Edited, Field: p.FieldOf(op.Key), Register: op.Key.Field, Outgoing: true, Internal: op.Key.Field.Reserved()}
	v, err := t.Open(op)
	switch {
	case err != nil:
		return action
	case op.Key.Field == crdt.FieldLifecycle:
		if l, err := crdt.DecodeLifecycle(op.Value); err == nil && l.Deleted {
			v, action.Internal = value.Text("(deleted)"), false
		}
	case op.Key.Type != p.Record:
		v = value.Text(EntryText(v))
	}
	action.Value = &v
	return action
}

// EntryText returns the text of an entry, or the file name of an attachment.
func EntryText(entry value.Value) string {
	body, _ := entry.Get("body")
	name, _ := entry.Get("name")
	return cmp.Or(body.AsText(), name.AsText())
}

// actionsOfWrite describes the write w. The argument in is the intent of that write. A create or the write of an entry is one
// action. An update has one action for each register that it writes.
func actionsOfWrite(t *txn.Txn, w *effect.Write, in *plan.Intent) (out []PlannedAction) {
	if in.Kind == connectors.WriteCreate {
		return []PlannedAction{{Kind: journal.Created, Value: new(value.Map(w.Write.Fields))}}
	}
	if in.IsEntryWrite() {
		action := PlannedAction{Kind: journal.Writing, Value: new(value.Text(cmp.Or(in.Entry.Body, in.Entry.Name)))}
		for _, rule := range t.BindingOf(w.System).Collections() {
			if rule.Collection() == in.Collection {
				action.Field = rule.Field()
			}
		}
		return []PlannedAction{action}
	}
	p := t.PactOf(w.System)
	for f, field := range in.Fields.All() {
		v := value.Map(field.Writes.Map())
		// A part is one of several registers of a field, such as an element of a set.
		if f.IsPart() {
			v = field.Writes.Get(string(f))
		} else if in.AppliesDelete() {
			v = value.Map(w.Write.Fields)
		}
		out = append(out, PlannedAction{Kind: journal.Writing, Field: p.FieldOf(crdt.Key{Type: p.Record, Field: f}), Register: f, Value: &v})
	}
	return out
}
