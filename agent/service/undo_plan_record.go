package service

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/operator"
	rules "github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file plans the undo of what has happened to a record as a whole: it was added, deleted, given another primary key, or posted to
// a chat.

// planLifecycles returns a revert for each record that the selected edits have added or deleted.
func (s *UndoService) planLifecycles(ctx context.Context, tx store.Tx, sel *selection, byRecord map[crdt.RecordID][]*journal.Line) (map[crdt.RecordID]*revert, error) {
	wholes := map[crdt.RecordID]*revert{}
	for id, edits := range byRecord {
		r, err := s.planLifecycle(tx, sel, id, edits)
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return nil, err
		}
		if r != nil {
			wholes[id] = r
		}
	}
	deleted := lists.Filter(slices.SortedFunc(maps.Keys(wholes), model.CompareIDs), func(id crdt.RecordID) bool {
		return wholes[id].kind == adminv1.UndoField_KIND_DELETED_RECORD
	})
	for _, id := range deleted {
		if err := cmp.Or(s.planKeyChange(tx, sel, wholes[id], wholes, byRecord), ctx.Err()); err != nil {
			return nil, err
		}
	}
	for _, id := range deleted {
		if err := cmp.Or(s.checkKeyIsFree(tx, sel, wholes[id], wholes), ctx.Err()); err != nil {
			return nil, err
		}
	}
	return wholes, nil
}

// lifecycleRun returns the first of the edits that have led to a record's lifecycle life, or nil.
func lifecycleRun(life *crdt.Register, edits []*journal.Line) *journal.Line {
	return firstOfRun(lists.Filter(edits, isLifecycleEdit), life.Op.ID())
}

func isLifecycleEdit(l *journal.Line) bool { return l.Field == crdt.FieldLifecycle }

// planLifecycle returns the revert for a record that the edits have deleted or added, or nil.
func (s *UndoService) planLifecycle(tx store.Tx, sel *selection, id crdt.RecordID, edits []*journal.Line) (*revert, error) {
	if !slices.ContainsFunc(edits, isLifecycleEdit) {
		return nil, nil
	}
	life, _, err := txn.Desired(tx, crdt.Key{Pact: sel.pact.Name, Type: edits[0].Type, Record: id, Field: crdt.FieldLifecycle})
	if err != nil || life.IsZero() {
		return nil, err
	}
	first, deleted := lifecycleRun(&life, edits), rules.IsDeleted(&life)
	if first == nil || (first.Code == journal.WasDeleted) != deleted { // the record is as it was
		return nil, nil
	}
	r := &revert{key: life.Op.Key, kind: adminv1.UndoField_KIND_DELETED_RECORD, op: life.Op.ID(), stamp: life.Op.Stamp}
	refusal, err := operator.CheckRecordUndo(s.view(tx), sel.pact.ViewFor(r.key.Type), id, deleted)
	if r.code = refusal.Code; err != nil {
		return nil, err
	}
	if deleted {
		migrated, err := s.migratedMillis(tx, r.key)
		if first.AtMillis <= migrated { // no database has migrated the row's values
			r.code = codeMigrated
		}
		return r, err
	}
	// A record that is older than the sync is not new, although it was shared in the period.
	isCreate := first.Code == journal.WasCreated
	mark, _, err := txn.Desired(tx, r.key.Sibling(crdt.BackfillField(first.Op.Author.Site, first.Op.Author.Agent)))
	if err != nil || isCreate && !mark.IsZero() {
		return nil, err
	}
	switch r.kind = adminv1.UndoField_KIND_NEW_RECORD; {
	case isCreate && first.Op.Author.Site != s.Site: // only its own site knows whether the record is really new
		r.code = effect.RefusedNotDeleted
	case r.code != "":
	case !sel.req.DeleteNew && sel.undo == nil:
		r.code = codeNewRecord
	default:
		r.code, err = checkUnedited(tx, r.key, edits)
	}
	return r, err
}

// checkUnedited returns the code for a new record that has an edit besides the selected edits, or else "". Such a record is not deleted.
// key names its lifecycle.
func checkUnedited(tx store.Tx, key crdt.Key, selected []*journal.Line) (code string, err error) {
	life, _, err := txn.Desired(tx, key)
	if err != nil {
		return "", err
	}
	registers, err := localfeed.OfRecord(tx, key)
	for i := range registers {
		r := &registers[i]
		// The first values of a record precede its lifecycle in the feed.
		isLater := r.Origin.Epoch != life.Origin.Epoch || r.Origin.Offset > life.Origin.Offset
		isSelected := slices.ContainsFunc(selected, func(l *journal.Line) bool { return l.Op == r.Op.ID() })
		if isLater && !isSelected && !r.Op.Key.Field.Reserved() && !rules.IsRestoration(&r.Op) {
			code = effect.RefusedFieldChanged
		}
	}
	return code, err
}

// planKeyChange gives the revert r of a deleted row its successor, if the row has only got another primary key.
func (s *UndoService) planKeyChange(tx store.Tx, sel *selection, r *revert, wholes map[crdt.RecordID]*revert, byRecord map[crdt.RecordID][]*journal.Line) error {
	t, p := s.view(tx), sel.pact.ViewFor(r.key.Type)
	if !p.PrimaryKey {
		return nil
	}
	id, _, err := links.Successor(t, p, r.key.Record)
	if err != nil || id.IsZero() {
		return err
	}
	next, edits := wholes[id], byRecord[id]
	if !sel.record.IsZero() { // the row is selected under both its keys
		err = journal.ScanOldValues(tx, p.Name, id, func(v journal.OldValue) error {
			if v.Kind == journal.Replaced && (v.Code == journal.WasCreated || sel.hasEdit(rules.RegisterKey(p, id, v.Field), &v.Line)) {
				edits = append(edits, &v.Line)
			}
			return nil
		})
		if err != nil {
			return err
		}
		if next, err = s.planLifecycle(tx, sel, id, edits); err != nil {
			return err
		}
	}
	if next == nil || next.kind != adminv1.UndoField_KIND_NEW_RECORD || !next.takesKeyOf.IsZero() {
		return nil
	}
	refusal, err := operator.CheckRecordUndo(t, p, id, false)
	if err != nil {
		return err
	}
	if r.code = codeKeyStays; refusal.Code == "" {
		r.code, err = checkUnedited(tx, next.key, edits)
	}
	r.kind, r.successor, next.takesKeyOf, next.code = adminv1.UndoField_KIND_UNSPECIFIED, next, r.key.Record, r.code
	return err
}

// checkKeyIsFree gives the revert r of a deleted row a code if another row has its primary key, and stays.
func (s *UndoService) checkKeyIsFree(tx store.Tx, sel *selection, r *revert, wholes map[crdt.RecordID]*revert) error {
	owner, err := links.KeyOwner(s.view(tx), sel.pact.ViewFor(r.key.Type), r.key.Record)
	if other := wholes[owner]; err != nil || owner.IsZero() || r.code != "" || other != nil && other.code == "" {
		return err
	}
	if r.code = effect.RefusedKeyTaken; r.successor != nil {
		r.successor.code = r.code
	}
	return nil
}

// planWhole returns the listed reverts that concern the whole record with the lifecycle life.
func (s *UndoService) planWhole(tx store.Tx, sel *selection, life *crdt.Register, edits []*journal.Line, whole *revert) (reverts []revert, err error) {
	if sel.req.Field != "" {
		return nil, nil
	}
	posted, err := s.isPosted(tx, life, edits)
	if err != nil {
		return nil, err
	}
	if last := edits[len(edits)-1]; posted {
		reverts = append(reverts, revert{key: life.Op.Key, kind: adminv1.UndoField_KIND_MESSAGE, op: last.Op, stamp: last.Stamp, code: codeMessage})
	}
	if whole != nil && whole.takesKeyOf.IsZero() && (!posted || whole.code != effect.RefusedNotDeleted) {
		reverts = append(reverts, *whole)
	}
	if rules.IsDeleted(life) || whole != nil && whole.code == "" {
		return reverts, nil
	}
	for _, l := range edits {
		if !links.IsAbsence(l.Field) {
			continue
		}
		r, err := s.planUnsentDelete(tx, sel, life.Op.Key.Sibling(l.Field), l)
		if err != nil {
			return nil, err
		}
		if r != nil {
			reverts = append(reverts, *r)
		}
	}
	return reverts, nil
}

// planUnsentDelete returns the revert for the edit l of an absence register, or nil if the record is as it was.
func (s *UndoService) planUnsentDelete(tx store.Tx, sel *selection, key crdt.Key, l *journal.Line) (*revert, error) {
	current, _, err := txn.Desired(tx, key)
	if err != nil || current.Op.ID() != l.Op {
		return nil, err
	}
	r := &revert{key: key, kind: adminv1.UndoField_KIND_DELETED_RECORD, op: l.Op, stamp: l.Stamp}
	switch {
	case l.Code == journal.WasDeleted:
		refusal, err := operator.CheckUnsentDelete(s.view(tx), sel.pact.ViewFor(key.Type), key)
		r.code = refusal.Code
		return r, err
	case sel.undo != nil:
		r.kind, r.code = adminv1.UndoField_KIND_NEW_RECORD, effect.RefusedNotDeleted
		return r, nil
	}
	return nil, nil
}

// isPosted reports whether the edits of a record have caused a message or a reply in one of the agent's chats.
func (s *UndoService) isPosted(tx store.Tx, life *crdt.Register, edits []*journal.Line) (bool, error) {
	for _, system := range s.SystemsFor(life.Op.Key) {
		posts := func(l *journal.Line) bool {
			return l.Code == journal.WasCreated || system.Binding.Receives(system.Pact.FieldOf(life.Op.Key.Sibling(l.Field)))
		}
		if !system.Binding.WriteOnly() || system.Capabilities().Deletes || !slices.ContainsFunc(edits, posts) {
			continue
		}
		if _, linked, err := localfeed.Shadow(tx, system.Name, life.Op.Key.Record); err != nil || linked {
			return linked, err
		}
	}
	return false, nil
}

// editsToRevert returns those edits of a record's fields that need a revert. whole is as for planRecord.
func editsToRevert(life *crdt.Register, edits []*journal.Line, whole *revert) []*journal.Line {
	first := lifecycleRun(life, edits)
	switch {
	case first == nil, first.Code == journal.WasDeleted:
	case rules.IsDeleted(life), whole != nil && whole.code == "": // the record did not exist before, and will not afterward
		return nil
	case first.Code == journal.WasUndeleted && !rules.IsRestoration(&life.Op):
		// The row was inserted again, and stays. The values that its insert has replaced belong to the deleted row.
		at := slices.IndexFunc(edits, func(l *journal.Line) bool { return l.Op == life.Op.ID() })
		insert := edits[at]
		edits = lists.Without(edits[at:], func(l *journal.Line) bool {
			return l.Op.Author == insert.Op.Author && (l.AtMillis == insert.AtMillis || l.Stamp.Millis() <= insert.Stamp.Millis())
		})
	}
	return lists.Without(edits, func(l *journal.Line) bool { return l.Field.Reserved() })
}
