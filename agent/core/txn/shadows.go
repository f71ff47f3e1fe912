package txn

import (
	"slices"

	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file loads and changes shadows. A step changes them in memory, and [Txn.Finish] stores each changed shadow.

// saveShadows stores the shadows that the step has changed.
func (t *Txn) saveShadows() error {
	for i := range t.changedShadows {
		if err := t.changedShadows[i].Save(); err != nil {
			return err
		}
	}
	return nil
}

// LoadShadow returns the shadow of a record in a system, or nil if the record is not linked. Call MarkShadowDirty after changing
// the shadow.
func (t *Txn) LoadShadow(system string, id crdt.RecordID) (*shadow.Record, error) {
	if err := openCopy(t, system, id); err != nil {
		return nil, err
	}
	return t.lastCopy.Shadow()
}

// openCopy sets t.lastCopy to the handle for a record's shadow in a system.
func openCopy(t *Txn, system string, id crdt.RecordID) (err error) {
	if !t.lastCopy.Is(system, id) {
		t.lastCopy, err = localfeed.OpenCopy(t.Tx, system, id)
	}
	return err
}

// MarkShadowDirty marks r to be stored at the end of the step. r must be the shadow that the step has cached, and not a stage's
// working copy, because the step's other callers hold the cached one.
func (t *Txn) MarkShadowDirty(system string, r *shadow.Record) {
	if err := openCopy(t, system, r.ID); err != nil {
		t.Fail(err)
		return
	}
	t.Fail(t.lastCopy.Set(r))
	// A record's shadows in its systems are changed in turn, field by field. So a search of the last few entries avoids most
	// duplicates.
	const systemsMax = 8
	if !slices.Contains(t.changedShadows[max(0, len(t.changedShadows)-systemsMax):], t.lastCopy) {
		t.changedShadows = append(t.changedShadows, t.lastCopy)
	}
}

// LinkShadow is MarkShadowDirty for a new shadow.
func (t *Txn) LinkShadow(system string, r *shadow.Record) error {
	if p := t.PactOf(system); p != nil {
		if err := shadow.SetRecordType(t.Tx, system, p.Name, p.Record); err != nil {
			return err
		}
		t.lastCopy = localfeed.Copy{} // the type decides which row has the shadow
	}
	t.MarkShadowDirty(system, r)
	return t.Err()
}

// RecordByKey returns the shared record that a local key is linked to, if any.
func (t *Txn) RecordByKey(system string, key connectors.Key) (crdt.RecordID, bool, error) {
	return shadow.ByKey(t.Tx, system, key)
}

// ShadowByKey returns the shadow of the record that a local key is linked to, or nil.
func (t *Txn) ShadowByKey(system string, key connectors.Key) (*shadow.Record, error) {
	id, linked, err := t.RecordByKey(system, key)
	if err != nil || !linked {
		return nil, err
	}
	return t.LoadShadow(system, id)
}

// IsKnownRevision reports whether the revision of a listed item has already been read. A provisional revision never counts as
// known, because it is a timestamp so coarse that the record may change again without a new revision.
func (t *Txn) IsKnownRevision(system string, item connectors.Item) (bool, error) {
	if item.Revision == "" || item.Provisional {
		return false, nil
	}
	sh, err := t.ShadowByKey(system, item.Key)
	if err != nil || sh == nil {
		return false, err
	}
	// A row's revision may be a digest of its values. A deleted row that is inserted again then has its old revision, but must be
	// read. A shadow is detached if its local record was deleted.
	back := sh.State().IsDetached() && t.Config.Systems[system].Capabilities.Table
	return sh.Revision == item.Revision && !back, nil
}
