package core

import (
	"errors"
	"maps"
	"slices"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// codeKeyReused is the code of the hold of a record whose key may name another record
// now. Releasing the hold declares that it is the same one.
const codeKeyReused = "record.key_reused"

// holdReusedKey holds a linked record that is in another key space than before, unless
// its natural key or all its bound fields are unchanged. It reports whether the record
// is held.
func (s *step) holdReusedKey(v *recordCtx) (bool, error) {
	h, _, err := s.loadHold(v.system, v.shadow.ID, "")
	if err != nil {
		return false, err
	}
	held := h.Code == codeKeyReused
	if v.rec.Deleted {
		return held, nil // the deleted record may be the other one
	}
	changed := v.shadow.KeySpace != "" && v.rec.KeySpace != "" && v.shadow.KeySpace != v.rec.KeySpace
	if changed && !sameNaturalKey(v) && s.differsFromShadow(v) {
		return true, s.openHold(Hold{
			System: v.system, Record: v.shadow.ID, Key: v.shadow.Key, Code: codeKeyReused, Outgoing: true,
			Message: "the table was truncated or rebuilt, and this key has other values now; " +
				"run entente holds retry if it is the same record, or else entente record unlink",
		})
	}
	if v.shadow.KeySpace != v.rec.KeySpace {
		v.shadow.KeySpace = v.rec.KeySpace
		s.markShadowDirty(v.system, v.shadow)
	}
	if held {
		return false, s.closeHold(v.system, v.shadow.ID, "")
	}
	return false, nil
}

// sameNaturalKey reports whether the pact has a natural key and the record has the same one as its
// shadow.
func sameNaturalKey(v *recordCtx) bool {
	return len(v.pact.Key) > 0 && !slices.ContainsFunc(v.pact.Key, func(f crdt.Field) bool {
		observed, complete := tupleOf(v.rec.Fields, v.sys.Binding.Locals(f))
		return !complete || !equalTuple(observed, v.shadow.Fields[f].Observed)
	})
}

// unlinkReusedKey ends the link of the record that had key before a create of record
// id received it. That happens in systems with key spaces, after a sequence restarted.
func (s *step) unlinkReusedKey(system string, key connectors.Key, id crdt.RecordID) error {
	other, taken, err := s.recordByKey(system, key)
	if err != nil {
		return err
	}
	if !taken || other == id {
		return nil
	}
	sh, err := s.loadShadow(system, other)
	if err != nil {
		return err
	}
	if sh == nil || sh.KeySpace == "" {
		return nil
	}
	_, err = s.endStaleLink(system, sh)
	return errors.Join(err, s.enqueueNow(system, recordItem(other)))
}

// forgetRecreatedFields drops the shadow of each field whose local field was added to the system
// since the record was last read. The field then goes through initial sync, so a column that is
// dropped and added again clears nothing elsewhere.
func (s *step) forgetRecreatedFields(v *recordCtx) error {
	known, newest := v.shadow.FieldSerial, 0
	for _, serial := range v.rec.FieldSerials { // in any order
		newest = max(newest, serial)
	}
	if newest == known {
		return nil
	}
	v.shadow.FieldSerial = newest
	s.markShadowDirty(v.system, v.shadow)
	if known == 0 {
		return nil
	}
	b := s.cfg.Systems[v.system].Binding
	for _, f := range b.Fields() {
		if slices.ContainsFunc(b.Locals(f), func(name string) bool { return v.rec.FieldSerials[name] > known }) {
			for _, name := range slices.Collect(maps.Keys(v.shadow.Fields)) { // in any order
				if set, _ := name.ElementOf(); name == f || set == f {
					delete(v.shadow.Fields, name)
				}
			}
		}
	}
	return s.expandSets(v, v.shadow.ID)
}
