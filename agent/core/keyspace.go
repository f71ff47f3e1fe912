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
func (t *step) holdReusedKey(rc *recordCtx) (bool, error) {
	h, _, err := t.loadHold(rc.system, rc.shadow.ID, "")
	if err != nil {
		return false, err
	}
	held := h.Code == codeKeyReused
	if rc.rec.Deleted {
		return held, nil // the deleted record may be the other one
	}
	changed := rc.shadow.KeySpace != "" && rc.rec.KeySpace != "" && rc.shadow.KeySpace != rc.rec.KeySpace
	if changed && !sameNaturalKey(rc) && t.differsFromShadow(rc) {
		return true, t.openHold(Hold{
			System: rc.system, Record: rc.shadow.ID, Key: rc.shadow.Key, Code: codeKeyReused, Outgoing: true,
			Message: "the table was truncated or rebuilt, and this key has other values now; " +
				"run entente holds retry if it is the same record, or else entente record unlink",
		})
	}
	if rc.shadow.KeySpace != rc.rec.KeySpace {
		rc.shadow.KeySpace = rc.rec.KeySpace
		t.markShadowDirty(rc.system, rc.shadow)
	}
	if held {
		return false, t.closeHold(rc.system, rc.shadow.ID, "")
	}
	return false, nil
}

// sameNaturalKey reports whether the pact has a natural key and the record has the same one as its
// shadow.
func sameNaturalKey(rc *recordCtx) bool {
	return len(rc.pact.Key) > 0 && !slices.ContainsFunc(rc.pact.Key, func(f crdt.Field) bool {
		observed, complete := tupleOf(rc.rec.Fields, rc.sys.Binding.Locals(f))
		return !complete || !equalTuple(observed, rc.shadow.Fields[f].Observed)
	})
}

// unlinkReusedKey ends the link of the record that had key before a create of record
// id received it. That happens in systems with key spaces, after a sequence restarted.
func (t *step) unlinkReusedKey(system string, key connectors.Key, id crdt.RecordID) error {
	other, taken, err := t.recordByKey(system, key)
	if err != nil {
		return err
	}
	if !taken || other == id {
		return nil
	}
	sh, err := t.loadShadow(system, other)
	if err != nil {
		return err
	}
	if sh == nil || sh.KeySpace == "" {
		return nil
	}
	_, err = t.endStaleLink(system, sh)
	return errors.Join(err, t.enqueueNow(system, recordItem(other)))
}

// forgetRecreatedFields drops the shadow of each field whose local field was added to the system
// since the record was last read. The field then goes through initial sync, so a column that is
// dropped and added again clears nothing elsewhere.
func (t *step) forgetRecreatedFields(rc *recordCtx) error {
	known, newest := rc.shadow.FieldSerial, 0
	for _, serial := range rc.rec.FieldSerials { // in any order
		newest = max(newest, serial)
	}
	if newest == known {
		return nil
	}
	rc.shadow.FieldSerial = newest
	t.markShadowDirty(rc.system, rc.shadow)
	if known == 0 {
		return nil
	}
	b := t.cfg.Systems[rc.system].Binding
	for _, f := range b.Fields() {
		if slices.ContainsFunc(b.Locals(f), func(name string) bool { return rc.rec.FieldSerials[name] > known }) {
			for _, name := range slices.Collect(maps.Keys(rc.shadow.Fields)) { // in any order
				if set, _ := name.ElementOf(); name == f || set == f {
					delete(rc.shadow.Fields, name)
				}
			}
		}
	}
	return t.expandSets(rc, rc.shadow.ID)
}
