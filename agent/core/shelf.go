package core

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A link that a merge or a move ends may be resumed later. Its shadow and open intent are kept as a
// suspended link, because only they distinguish an edit from an outdated value and give the edit's
// base.

const tableSuspendedIntent = 'I' // system, record -> intent

// suspendLink suspends a link. No write of the record may be in flight.
func (t *step) suspendLink(system string, sh *shadow.Record) error {
	in, err := t.loadIntent(system, sh.ID)
	if err == nil && in != nil {
		err = t.suspendIntent(system, in)
	}
	if err != nil {
		return err
	}
	for _, f := range slices.Sorted(maps.Keys(sh.Fields)) {
		h, _, err := t.loadHold(system, sh.ID, f)
		if err = errors.Join(err, t.closeHold(system, sh.ID, f)); err != nil {
			return err
		}
		if h.Code == codeCounterAmbiguous { // the only hold that a read would not open again
			sh.Fields[f] = shadow.Field{Version: sh.Fields[f].Version}
		}
	}
	if c := t.shadows[shadowKey{system, sh.ID}]; c != nil {
		c.record, c.dirty = nil, false
	}
	return errors.Join(shadow.Suspend(t.tx, system, sh), t.closeHold(system, sh.ID, ""))
}

func suspendedIntentKey(system string, id crdt.RecordID) []byte {
	return pack.Key(tableSuspendedIntent, system, string(id[:]))
}

func (t *step) suspendIntent(system string, in *intent) error {
	return errors.Join(t.tx.Set(suspendedIntentKey(system, in.Record), encodeIntent(in)), t.deleteIntent(system, in))
}

// resumeLink links a record to a local key, and restores its suspended shadow and intent, if any.
func (t *step) resumeLink(system string, id crdt.RecordID, key connectors.Key) (*shadow.Record, error) {
	fresh, err := t.linkRecord(system, id, key, t.self.Generation)
	if err != nil {
		return nil, err
	}
	sh, ok, err := shadow.PopSuspended(t.tx, system, id)
	if err != nil || !ok {
		return fresh, err
	}
	sh.Key, sh.Revision = key, ""
	t.markShadowDirty(system, sh)
	for _, f := range slices.Sorted(maps.Keys(sh.Fields)) {
		if isCounter(t.pactOf(system), f) && sh.Fields[f].Observed == nil {
			err = errors.Join(err, t.holdAmbiguousCounter(&recordCtx{system: system, shadow: sh}, f, crdt.OpID{}))
		}
	}
	return sh, errors.Join(err, t.resumeIntent(system, sh))
}

func (t *step) resumeIntent(system string, sh *shadow.Record) error {
	row := suspendedIntentKey(system, sh.ID)
	b, ok, err := t.tx.Get(row)
	if err != nil || !ok {
		return err
	}
	in, err := decodeIntent(b)
	if err != nil {
		return err
	}
	if in.Key != sh.Key { // revisions of different records are not comparable
		in.Key, in.Revision, in.Receipt = sh.Key, "", connectors.Receipt{}
	}
	return errors.Join(t.tx.Delete(row), t.saveIntent(system, in))
}

// unknownMark matches no history entry, so the history cannot confirm a write that has it.
const unknownMark = "\x00"

// inheritLink gives a local record the link of a missing one with the same natural key. moved
// reports that it is the same record under a new key, with its history, and not a recreated one.
func (t *step) inheritLink(rc *recordCtx, old *shadow.Record) (moved bool, err error) {
	moved = old.Created != 0 && !isReplacedRecord(rc) && !isOlderThanShadow(rc)
	if err := t.suspendLink(rc.system, old); err != nil {
		return false, err
	}
	if rc.shadow, err = t.resumeLink(rc.system, old.ID, rc.rec.Key); err != nil {
		return false, err
	}
	rc.shadow.Detached, rc.shadow.Scope = false, shadow.InScope
	if moved {
		return true, nil
	}
	rc.shadow.HistoryID, rc.shadow.Updated, rc.shadow.Created = "", 0, 0
	in, err := t.loadIntent(rc.system, old.ID)
	if err != nil || in == nil {
		return false, err
	}
	in.Mark = unknownMark
	switch {
	case in.appliesDelete():
		return false, t.deleteIntent(rc.system, in)
	case in.isEntryWrite():
		in.State = stateInDoubt // it was written to the previous record
	}
	return false, t.saveIntent(rc.system, in)
}

// resetRecreatedShadow drops the parts of an inherited shadow that do not apply to a recreated
// record. An empty field clears nothing at other sites, a different counter value is held instead
// of sent as a delta, and any System.OnInitialSync other than newest applies.
func (t *step) resetRecreatedShadow(rc *recordCtx, revived bool) error {
	rc.recreated = true
	in, err := t.loadIntent(rc.system, rc.shadow.ID)
	if err = errors.Join(err, t.expandSets(rc, rc.shadow.ID)); err != nil {
		return err
	}
	b := rc.sys.Binding
	for _, f := range b.Fields() {
		observed, complete := tupleOf(rc.rec.Fields, b.Locals(f))
		was, written := rc.shadow.Fields[f].Observed, in != nil && in.Fields[f].Writes != nil
		if !complete || was == nil || equalTuple(observed, was) && !written {
			continue
		}
		switch val, problem := b.Get(f, observed); {
		case revived && !isCounter(rc.pact, f): // reviveRecord emits it
		case problem == nil && val.IsNull(), rc.sys.OnInitialSync != "" && rc.sys.OnInitialSync != InitialSyncNewest:
			delete(rc.shadow.Fields, f)
			if written {
				delete(in.Fields, f)
				err = errors.Join(err, t.saveIntent(rc.system, in))
			}
		case isCounter(rc.pact, f):
			err = errors.Join(err, t.holdAmbiguousCounter(rc, f, crdt.OpID{}))
		}
	}
	return err
}
