package pipeline

import (
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
)

// CompareFields returns the result of [plan.Compare] for a read of a linked record. The caller must pass a dry run,
// because converting a reference may queue work.
func CompareFields(t *txn.Txn, rc *record.Context) ([]plan.Difference, error) {
	if err := fields.ExpandSets(t, rc, rc.Shadow.ID); err != nil {
		return nil, err
	}
	if differences, err := fields.Compare(t, rc, nil); err != nil || len(differences) == 0 { // only the reasons need more
		return nil, err
	}
	open, err := intents.Load(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return nil, err
	}
	if rc.Unconfirmed, err = intents.UnconfirmedWrites(t, rc.System, rc.Shadow.ID); err != nil {
		return nil, err
	}
	if _, err := fields.Attribute(t, rc, open); err != nil { // an unknown author changes a reason, but hides no difference
		return nil, err
	}
	return fields.Compare(t, rc, open)
}

// IsMeantToBeShared reports whether the binding selects an unlinked record, and no operator has excluded it.
func IsMeantToBeShared(t *txn.Txn, rc *record.Context) (bool, error) {
	if rc.Rec.Deleted || sendsNoFields(rc) {
		return false, nil
	}
	if unlinked, err := shadow.IsMarkedUnlinked(t.Tx, rc.System, rc.Rec.Key); err != nil || unlinked {
		return false, err
	}
	if erased, err := txn.ErasedRecordOf(t, rc.System, rc.Rec.Key); err != nil || !erased.IsZero() {
		return false, err
	}
	if old, err := awaitsBackfill(t, rc); err != nil || old {
		return false, err
	}
	unselected, err := awaitsRequest(t, rc)
	verdict := links.Admit(rc, links.Claim{Unselected: unselected}).Verdict
	return verdict == links.Admitted || verdict == links.MatchFailed, err
}
