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
func (s *step) suspendLink(system string, sh *shadow.Record) error {
	in, err := s.loadIntent(system, sh.ID)
	if err == nil && in != nil {
		err = s.suspendIntent(system, in)
	}
	if err != nil {
		return err
	}
	for _, f := range slices.Sorted(maps.Keys(sh.Fields)) {
		h, _, err := s.loadHold(system, sh.ID, f)
		if err = errors.Join(err, s.closeHold(system, sh.ID, f)); err != nil {
			return err
		}
		if h.Code == codeCounterAmbiguous { // the only hold that a read would not open again
			sh.Fields[f] = shadow.Field{Version: sh.Fields[f].Version}
		}
	}
	if c := s.shadows[shadowKey{system, sh.ID}]; c != nil {
		c.record, c.dirty = nil, false
	}
	return errors.Join(shadow.Suspend(s.tx, system, sh), s.closeHold(system, sh.ID, ""))
}

func suspendedIntentKey(system string, id crdt.RecordID) []byte {
	return pack.Key(tableSuspendedIntent, system, string(id[:]))
}

func (s *step) suspendIntent(system string, in *intent) error {
	return errors.Join(s.tx.Set(suspendedIntentKey(system, in.Record), encodeIntent(in)), s.deleteIntent(system, in))
}

// resumeLink links a record to a local key, and restores its suspended shadow and intent, if any.
func (s *step) resumeLink(system string, id crdt.RecordID, key connectors.Key) (*shadow.Record, error) {
	fresh, err := s.linkRecord(system, id, key, s.self.Generation)
	if err != nil {
		return nil, err
	}
	sh, ok, err := shadow.PopSuspended(s.tx, system, id)
	if err != nil || !ok {
		return fresh, err
	}
	sh.Key, sh.Revision = key, ""
	s.markShadowDirty(system, sh)
	for _, f := range slices.Sorted(maps.Keys(sh.Fields)) {
		if isCounter(s.pactOf(system), f) && sh.Fields[f].Observed == nil {
			err = errors.Join(err, s.holdAmbiguousCounter(&recordCtx{system: system, shadow: sh}, f, crdt.OpID{}))
		}
	}
	return sh, errors.Join(err, s.resumeIntent(system, sh))
}

func (s *step) resumeIntent(system string, sh *shadow.Record) error {
	row := suspendedIntentKey(system, sh.ID)
	b, ok, err := s.tx.Get(row)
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
	return errors.Join(s.tx.Delete(row), s.saveIntent(system, in))
}

// unknownMark matches no history entry, so the history cannot confirm a write that has it.
const unknownMark = "\x00"

// inheritLink gives a local record the link of a missing one with the same natural key. moved
// reports that it is the same record under a new key, with its history, and not a recreated one.
func (s *step) inheritLink(v *recordCtx, old *shadow.Record) (moved bool, err error) {
	moved = old.Created != 0 && !isReplacedRecord(v) && !isOlderThanShadow(v)
	if err := s.suspendLink(v.system, old); err != nil {
		return false, err
	}
	if v.shadow, err = s.resumeLink(v.system, old.ID, v.rec.Key); err != nil {
		return false, err
	}
	v.shadow.Detached, v.shadow.Scope = false, shadow.InScope
	if moved {
		return true, nil
	}
	v.shadow.HistoryID, v.shadow.Updated, v.shadow.Created = "", 0, 0
	in, err := s.loadIntent(v.system, old.ID)
	if err != nil || in == nil {
		return false, err
	}
	in.Mark = unknownMark
	switch {
	case in.appliesDelete():
		return false, s.deleteIntent(v.system, in)
	case in.isEntryWrite():
		in.State = stateInDoubt // it was written to the previous record
	}
	return false, s.saveIntent(v.system, in)
}

// resetRecreatedShadow drops the parts of an inherited shadow that do not apply to a recreated
// record. An empty field clears nothing at other sites, a different counter value is held instead
// of sent as a delta, and any System.OnInitialSync other than newest applies.
func (s *step) resetRecreatedShadow(v *recordCtx, revived bool) error {
	v.recreated = true
	in, err := s.loadIntent(v.system, v.shadow.ID)
	if err = errors.Join(err, s.expandSets(v, v.shadow.ID)); err != nil {
		return err
	}
	b := v.sys.Binding
	for _, f := range b.Fields() {
		observed, complete := tupleOf(v.rec.Fields, b.Locals(f))
		was, written := v.shadow.Fields[f].Observed, in != nil && in.Fields[f].Writes != nil
		if !complete || was == nil || equalTuple(observed, was) && !written {
			continue
		}
		switch val, problem := b.Get(f, observed); {
		case revived && !isCounter(v.pact, f): // reviveRecord emits it
		case problem == nil && val.IsNull(), v.sys.OnInitialSync != "" && v.sys.OnInitialSync != InitialSyncNewest:
			delete(v.shadow.Fields, f)
			if written {
				delete(in.Fields, f)
				err = errors.Join(err, s.saveIntent(v.system, in))
			}
		case isCounter(v.pact, f):
			err = errors.Join(err, s.holdAmbiguousCounter(v, f, crdt.OpID{}))
		}
	}
	return err
}
