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

// A link that a merge or a move ends may go on. Its shadow and its open write wait on a
// shelf: only they tell an edit from a value that is merely old, and what the edit had seen.

const tableSuspendedIntent = 'I' // system, record -> intent

// suspendLink ends a link whose write, if it has one, is not under way.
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
		if h.Code == codeCounterAmbiguous { // the one hold that no read would find again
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

// resumeLink links a record to a local one, with what the shelf has of it.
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
	if in.Key != sh.Key { // revisions of one record prove nothing of another
		in.Key, in.Revision, in.Receipt = sh.Key, "", connectors.Receipt{}
	}
	return errors.Join(s.tx.Delete(row), s.saveIntent(system, in))
}

// unknownMark is in no history: what a write left cannot be read from it.
const unknownMark = "\x00"

// inheritLink gives a local record the link of the one that is gone, and whose natural key it
// has. moved: it is that one under another key, with its past; else it was made again.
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
		in.State = stateInDoubt // it happened to the other record
	}
	return false, s.saveIntent(v.system, in)
}

// resetRecreatedShadow keeps of an inherited shadow what holds of a record that was made again. A field
// that was left empty clears nothing elsewhere, another number is no movement, and an
// on_meet that names a side or a person has its way.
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
		case revived && !isCounter(v.pact, f): // revive says it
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
