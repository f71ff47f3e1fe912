package conflicts

import (
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/pact"
)

// Once this agent has merged another site's edit, that site no longer defends it. Until the merge is
// written, the local value lacks that edit, so a user's next edit must not replace the merge as it is.

// RebaseEdit applies val, a local edit of the version base, to this agent's merge that the system
// does not have yet. It returns the result and the merge's version. It returns val and nil if there
// is no such merge or the changes overlap; the edit is then an ordinary concurrent one.
//
// The shadow must keep its version after a rebased edit, so that the result gets written.
func RebaseEdit(t *txn.Txn, rc *record.Context, field *pact.Field, val value.Value, base shadow.Version) (value.Value, *crdt.Register, error) {
	f, sh := field.Name, rc.Shadow.Fields.Get(field.Name)
	if !merges(field) || sh.Observed == "" || sh.Version.ID != base.ID {
		return val, nil, nil
	}
	onto, err := findUnwrittenMerge(t, rc, f)
	if err != nil {
		return val, nil, err
	}
	theirs, readable := txn.ReadableValue(t, rc.Pact, &onto)
	before, problem := rc.Sys.Binding.Get(f, sh.Observed.Tuple())
	if !readable || problem != nil {
		return val, nil, nil
	}
	merged, clash := mergeValues(field, record.WithUnmappedParts(t, rc, f, before, &onto), record.WithUnmappedParts(t, rc, f, val, &onto), theirs)
	if clash != "" || pact.CheckValue(field, merged) != nil {
		return val, nil, nil
	}
	return merged, &onto, nil
}

// findUnwrittenMerge returns the field's defended op if it combines the shadow's version with another
// one and is not written yet. Otherwise it returns a zero register.
func findUnwrittenMerge(t *txn.Txn, rc *record.Context, f crdt.Field) (crdt.Register, error) {
	written := rc.Shadow.Fields.Get(f).Version
	defended, err := loadDefendedEdit(t, rc.System, rc.Shadow.ID, f)
	if err != nil || defended.Op == written.ID || defended.Merges == 0 && defended.Restates.Pred.IsZero() {
		return crdt.Register{}, err
	}
	r, err := findOwnVersion(t, rc.Key(f), defended.Op)
	if err != nil || r.Op.Stamp <= written.Stamp || defended.Merges == 0 && r.Op.Base.Pred != written.ID {
		return crdt.Register{}, err
	}
	return r, nil
}

// findOwnVersion returns an op of this agent that is current, pending, or the loser of an open
// conflict. Otherwise it returns a zero register.
func findOwnVersion(t *txn.Txn, key crdt.Key, id crdt.OpID) (crdt.Register, error) {
	if r, err := inbox.Register(t.Tx, key); err != nil || r.Op.ID() == id {
		return r, err
	}
	e, pending, err := outbox.Find(t.Tx, key.Pact, id)
	if err != nil {
		return crdt.Register{}, err
	}
	if pending {
		return crdt.NewRegister(e.Op, crdt.Position{}), nil
	}
	c, found, err := findConflictByLoser(t, key, id)
	if !found || c.State != crdt.ConflictOpen {
		return crdt.Register{}, err
	}
	return crdt.NewRegister(c.Loser, crdt.Position{}), nil
}

// RecordRebasedEdit is [RecordDefendedEdit] for an op whose value [RebaseEdit] has based on onto.
func RecordRebasedEdit(t *txn.Txn, rc *record.Context, op crdt.OpID, onto *crdt.Register) error {
	f := onto.Op.Key.Field
	old, err := loadDefendedEdit(t, rc.System, rc.Shadow.ID, f)
	if err != nil {
		return err
	}
	val, _ := txn.ReadableValue(t, rc.Pact, onto)
	next := &defendedEdit{Op: op, Merges: 1, Ancestors: old.Ancestors}
	next.addAncestor(ancestorValue{ID: onto.Op.ID(), Origin: onto.Origin, Value: val})
	return putDefendedEdit(t, rc.System, rc.Shadow.ID, f, next)
}

// IsMergeOf reports whether op is the newest merge of an edit that was made in system.
func IsMergeOf(t *txn.Txn, system string, op *crdt.Op) (bool, error) {
	defended, err := loadDefendedEdit(t, system, op.Key.Record, op.Key.Field)
	return defended.Op == op.ID() && defended.Merges > 0, err
}
