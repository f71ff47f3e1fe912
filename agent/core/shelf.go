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

const tableShelved = 'I' // system, record -> intent

// shelve ends a link whose write, if it has one, is not under way.
func (s *step) shelve(system string, sh *shadow.Record) error {
	in, err := s.intent(system, sh.ID)
	if err == nil && in != nil {
		err = s.shelveWrite(system, in)
	}
	if err != nil {
		return err
	}
	for _, f := range slices.Sorted(maps.Keys(sh.Fields)) {
		h, _, err := s.holdOf(system, sh.ID, f)
		if err = errors.Join(err, s.free(system, sh.ID, f)); err != nil {
			return err
		}
		if h.Code == codeCounted { // the one hold that no read would find again
			sh.Fields[f] = shadow.Field{Version: sh.Fields[f].Version}
		}
	}
	if c := s.shadows[shadowKey{system, sh.ID}]; c != nil {
		c.record, c.dirty = nil, false
	}
	return errors.Join(shadow.Suspend(s.tx, system, sh), s.free(system, sh.ID, ""))
}

func shelvedKey(system string, id crdt.RecordID) []byte {
	return pack.Key(tableShelved, system, string(id[:]))
}

func (s *step) shelveWrite(system string, in *intent) error {
	return errors.Join(s.tx.Set(shelvedKey(system, in.Record), encodeIntent(in)), s.settled(system, in))
}

// unshelve links a record to a local one, with what the shelf has of it.
func (s *step) unshelve(system string, id crdt.RecordID, key connectors.Key) (*shadow.Record, error) {
	fresh, err := s.link(system, id, key, s.self.Generation)
	if err != nil {
		return nil, err
	}
	sh, ok, err := shadow.PopSuspended(s.tx, system, id)
	if err != nil || !ok {
		return fresh, err
	}
	sh.Key, sh.Revision = key, ""
	s.touch(system, sh)
	for _, f := range slices.Sorted(maps.Keys(sh.Fields)) {
		if counts(s.pactOf(system), f) && sh.Fields[f].Observed == nil {
			err = errors.Join(err, s.doubtCount(&view{system: system, sh: sh}, f, crdt.OpID{}))
		}
	}
	return sh, errors.Join(err, s.unshelveWrite(system, sh))
}

func (s *step) unshelveWrite(system string, sh *shadow.Record) error {
	row := shelvedKey(system, sh.ID)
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
	return errors.Join(s.tx.Delete(row), s.keep(system, in))
}

// markLost is in no history: what a write left cannot be read from it.
const markLost = "\x00"

// succeed gives a local record the link of the one that is gone, and whose natural key it
// has. moved: it is that one under another key, with its past; else it was made again.
func (s *step) succeed(v *view, old *shadow.Record) (moved bool, err error) {
	moved = old.Created != 0 && !another(v) && !stepsBack(v)
	if err := s.shelve(v.system, old); err != nil {
		return false, err
	}
	if v.sh, err = s.unshelve(v.system, old.ID, v.rec.Key); err != nil {
		return false, err
	}
	v.sh.Detached, v.sh.Scope = false, shadow.InScope
	if moved {
		return true, nil
	}
	v.sh.HistoryID, v.sh.Updated, v.sh.Created = "", 0, 0
	in, err := s.intent(v.system, old.ID)
	if err != nil || in == nil {
		return false, err
	}
	in.Mark = markLost
	switch {
	case in.ends():
		return false, s.settled(v.system, in)
	case in.ofLog():
		in.State = stateDoubt // it happened to the other record
	}
	return false, s.keep(v.system, in)
}

// remade keeps of an inherited shadow what holds of a record that was made again. A field
// that was left empty clears nothing elsewhere, another number is no movement, and an
// on_meet that names a side or a person has its way.
func (s *step) remade(v *view, revived bool) error {
	v.remade = true
	in, err := s.intent(v.system, v.sh.ID)
	if err = errors.Join(err, s.unfold(v, v.sh.ID)); err != nil {
		return err
	}
	b := v.sys.Binding
	for _, f := range b.Fields() {
		shown, whole := tupleOf(v.rec.Fields, b.Locals(f))
		was, written := v.sh.Fields[f].Observed, in != nil && in.Fields[f].Writes != nil
		if !whole || was == nil || equalTuple(shown, was) && !written {
			continue
		}
		switch val, problem := b.Get(f, shown); {
		case revived && !counts(v.pact, f): // revive says it
		case problem == nil && val.IsNull(), v.sys.OnInitialSync != "" && v.sys.OnInitialSync != InitialSyncNewest:
			delete(v.sh.Fields, f)
			if written {
				delete(in.Fields, f)
				err = errors.Join(err, s.keep(v.system, in))
			}
		case counts(v.pact, f):
			err = errors.Join(err, s.doubtCount(v, f, crdt.OpID{}))
		}
	}
	return err
}
