package record

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// This file keeps what an undo needs in the journal: the shared value that each op has replaced, and the local values that a system
// had before. The values with which a record is first shared replace nothing, so a first load keeps none.

// keepReplacedByOwn keeps the value that op replaces. op was made from edit, and has just been appended to the outbox.
func keepReplacedByOwn(t *txn.Txn, op *crdt.Op, edit *plan.Op) error {
	if _, _, isAbsence := op.Key.Field.AbsenceOf(); isAbsence {
		keepUnsentDelete(t, op, edit)
		return nil
	}
	if edit.Old || !isUndoable(t, op.Key) {
		return nil
	}
	before, err := t.Registers(op.Key)
	if err != nil {
		return err
	}
	// A stage appends all its ops before it publishes the first.
	if i := slices.IndexFunc(before.Pending, func(e *outbox.Entry) bool { return e.Op.ID() == op.ID() }); i >= 0 {
		op, before.Pending = &before.Pending[i].Op, before.Pending[:i] // only the outbox's op has its value
	}
	if life := before.Desired(crdt.FieldLifecycle); life.IsZero() && isFirstValue(t, op.Key) {
		return nil
	}
	keepReplaced(t, op, new(before.Desired(op.Key.Field)), edit.When.By)
	return nil
}

// keepUnsentDelete keeps an op of an absence register, if it reports a record that may have been deleted, or the undo of that.
func keepUnsentDelete(t *txn.Txn, op *crdt.Op, edit *plan.Op) {
	l := journal.Line{Kind: journal.Replaced, Type: op.Key.Type, Field: op.Key.Field, Op: op.ID(), Stamp: op.Stamp, Binding: op.Binding}
	switch a, absent := model.ParseAbsence(edit.Value, nil); {
	case edit.Restores:
		l.Code = journal.WasUndeleted
	case absent && a.MayBeDeletion():
		l.Code = journal.WasDeleted
	default:
		return
	}
	t.AddJournalLine(op.Key.Pact, op.Key.Record, l)
}

// KeepReplacedByReceived keeps the version old, which another agent's op has replaced in the local feed.
func KeepReplacedByReceived(t *txn.Txn, op *crdt.Op, old *crdt.Register) error {
	if t.IsOwnAuthor(op.Author) || !isUndoable(t, op.Key) {
		return nil
	}
	life, err := txn.DesiredID(t, op.Key.Sibling(crdt.FieldLifecycle))
	if err != nil {
		return err
	}
	if !life.IsZero() || !isFirstValue(t, op.Key) {
		keepReplaced(t, op, old, "")
	}
	return nil
}

// isUndoable reports whether an undo reverts or lists the versions of a register.
func isUndoable(t *txn.Txn, key crdt.Key) bool {
	p := t.Config.View(key.Pact, key.Type)
	switch {
	case p == nil, key.Field.IsConflict():
		return false
	case key.Type != p.Record:
		return key.Field == pact.FieldEntry
	}
	return key.Field == crdt.FieldLifecycle || !key.Field.Reserved()
}

// isFirstValue reports whether key names a field, given that its record has no lifecycle yet.
func isFirstValue(t *txn.Txn, key crdt.Key) bool {
	return key.Field != crdt.FieldLifecycle && key.Type == t.Config.View(key.Pact, key.Type).Record
}

func keepReplaced(t *txn.Txn, op *crdt.Op, old *crdt.Register, by string) {
	key := op.Key
	l := journal.Line{Kind: journal.Replaced, Type: key.Type, Field: key.Field, Op: op.ID(), Base: old.Op.ID(), Stamp: op.Stamp, Binding: op.Binding, By: by}
	if key.Field == crdt.FieldLifecycle {
		l.Code = lifecycleChange(old, &crdt.Register{Op: *op})
	} else if key.Type == t.Config.View(key.Pact, key.Type).Record {
		l.Old = encodeOld(t, op, old)
	}
	t.AddJournalLine(key.Pact, key.Record, l)
}

// lifecycleChange returns the code for a lifecycle that has changed from old to next, or "" if both say the same.
func lifecycleChange(old, next *crdt.Register) string {
	switch deleted := plan.IsDeleted(next); {
	case old.IsZero() && !deleted:
		return journal.WasCreated
	case old.IsZero(), deleted == plan.IsDeleted(old):
		return ""
	case deleted:
		return journal.WasDeleted
	}
	return journal.WasUndeleted
}

// encodeOld returns Line.Old for the version old of a field, which op has replaced. It returns "" if a value cannot be decrypted,
// or if op has redacted the text.
func encodeOld(t *txn.Txn, op *crdt.Op, old *crdt.Register) string {
	var v value.Value
	var unreadable error
	if !old.IsZero() {
		v, unreadable = t.Open(&old.Op)
	}
	if _, _, share := op.Key.Field.ShareOf(); share {
		sum, err := t.Open(op)
		v, unreadable = value.Int(sum.AsInt()-v.AsInt()), cmp.Or(unreadable, err)
	}
	if unreadable != nil {
		return ""
	}
	if field, ok := t.Config.View(op.Key.Pact, op.Key.Type).Field(op.Key.Field); ok && field.Type == pact.TypeRichText {
		if next, _ := t.Open(op); plan.CompareTexts(v.AsText(), next.AsText()).Loss == plan.TextConcealed {
			return ""
		}
	}
	return string(v.Canonical())
}

// KeepReplacedLocals keeps the local values that a record loses when its shadow changes from old to next.
func KeepReplacedLocals(t *txn.Txn, rc *plan.Context, old, next *shadow.Record) {
	for f, was := range old.Fields.All() {
		now := next.Field(f)
		// The statuses that the agent passes on its way through a workflow still count as the old version. So the user's status is
		// kept when that way begins.
		leaves := was.Transition == nil && (now.Version.ID != was.Version.ID || now.Transition != nil)
		if leaves && was.Observed != "" && plan.KeepsLocals(&t.Env, rc, f) && !isRedacted(rc, f, was.Observed, now.Observed) {
			KeepLocals(t, rc.System, crdt.Key{Pact: rc.Pact.Name, Record: old.ID, Field: f}, was.Version.ID, was.Observed)
		}
	}
}

// isRedacted reports whether the change of a rich text from old to next has masked words or removed a credential.
func isRedacted(rc *plan.Context, f crdt.Field, old, next shadow.Values) bool {
	field, isScalar := rc.Pact.Field(f)
	return isScalar && field.Type == pact.TypeRichText && slices.ContainsFunc(old.Tuple(), func(l shadow.Local) bool {
		return plan.CompareTexts(l.Value.AsText(), next.Get(l.Name).AsText()).Loss == plan.TextConcealed
	})
}

// KeepLocals keeps the local values that stand for a version of a register in a system.
func KeepLocals(t *txn.Txn, system string, key crdt.Key, version crdt.OpID, values shadow.Values) {
	t.AddJournalLine(key.Pact, key.Record, journal.Line{Kind: journal.ReplacedLocal, System: system, Field: key.Field, Base: version, Old: string(values)})
}
