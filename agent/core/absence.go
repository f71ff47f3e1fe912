package core

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// A linked record is absent when its system no longer returns it: it was moved out of the
// scope, merged, hidden, or deleted without the deletion being synced. The agent reports
// that in the record's crdt.AbsenceField, and every other system that has the record opens
// a hold under the name of that register. The hold blocks nothing. Edits still go to the
// hub, and are written when the record is back.

// Codes of the holds for an absent record.
const (
	codeMergedHere       = "record.merged_here"
	codeMergedElsewhere  = "record.merged_elsewhere"
	codeMissingElsewhere = "record.missing_elsewhere"
)

// absence is the value of a crdt.AbsenceField. It contains no local keys.
type absence struct {
	merged bool
	// survivor is the record that now receives the entries, or zero if there is none.
	survivor crdt.RecordID
}

func (a absence) value() value.Value {
	parts := tuple{"merged": value.Bool(a.merged)}
	if !a.survivor.IsZero() {
		parts["survivor"] = value.Bytes(a.survivor[:])
	}
	return value.Map(parts)
}

// decodeAbsence reports false if r is unwritten, null or unreadable.
func decodeAbsence(r *crdt.Register) (a absence, absent bool) {
	v, err := crdt.OpenPlain(r.Op.Value)
	if err != nil || v.Kind() != value.KindMap {
		return a, false
	}
	merged, _ := v.Get("merged")
	a.merged = merged.AsBool()
	if id, _ := v.Get("survivor"); len(id.AsBytes()) == len(a.survivor) {
		a.survivor = crdt.RecordID(id.AsBytes())
	}
	return a, true
}

// holdAbsent holds a linked record after a call failed with ClassNotFound or ClassDenied,
// and reports that to the other sites. It returns false if there is no point in polling
// the record, because its entries go to the record that it was merged into.
func (t *step) holdAbsent(system string, sh *shadow.Record, fault *Fault) (poll bool, err error) {
	h := Hold{System: system, Record: sh.ID, Key: sh.Key, Code: codeNotFound, Outgoing: true, Message: fault.Message}
	a := absence{merged: fault.MergedInto != ""}
	switch {
	case fault.Class == connectors.ClassDenied:
		h.Code = codeDenied
	case a.merged:
		if a.survivor, err = t.recordMerge(system, sh, fault.MergedInto); err != nil {
			return false, err
		}
		h.Code = codeMergedHere
		h.Message = fmt.Sprintf("the record was merged into %s, which receives its new comments and files; its fields are no longer synced", fault.MergedInto)
		if a.survivor.IsZero() {
			h.Message = fmt.Sprintf("the record was merged into %s, which is not shared; edits and comments from other sites are not written", fault.MergedInto)
		}
	}
	if err := t.openHold(h); err != nil {
		return false, err
	}
	return a.survivor.IsZero(), t.reportAbsent(system, sh.ID, a)
}

// reportAbsent reports to the other sites that a record's edits no longer reach a system.
func (t *step) reportAbsent(system string, id crdt.RecordID, a absence) error {
	if err := t.rereadMergedInto(system, id); err != nil {
		return err
	}
	return t.emitAbsence(system, id, a.value())
}

// reportPresent withdraws the report of an absence, if there is one.
func (t *step) reportPresent(rc *recordCtx) error {
	if err := t.forgetMerge(rc.system, rc.shadow.ID); err != nil {
		return err
	}
	return t.emitAbsence(rc.system, rc.shadow.ID, value.Null())
}

// emitAbsence sets a record's absence register unless it already has the value.
func (t *step) emitAbsence(system string, id crdt.RecordID, val value.Value) error {
	p := t.pactOf(system)
	key := crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.AbsenceField(t.cfg.Site, system)}
	r, err := t.desiredRegister(key)
	if err != nil {
		return err
	}
	if current, _ := crdt.OpenPlain(r.Op.Value); current.Equal(val) { // null if unwritten
		return nil
	}
	version, err := t.shadowVersionOf(&r)
	if err != nil {
		return err
	}
	_, _, err = t.emitOp(opSpec{key: key, value: val, system: system, base: version.Base(), above: r.Op.Stamp, when: editTime{class: crdt.EvidencePoll}})
	return err
}

// receiveAbsence updates the holds for an absence register in all systems of its pact.
func (t *step) receiveAbsence(key crdt.Key) error {
	for _, system := range t.systemsOf(key.Pact) {
		if err := t.updateAbsenceHold(system, key.Record, key.Field); err != nil {
			return err
		}
	}
	return nil
}

// openAbsenceHolds opens the holds of a record that starts to sync with a system.
func (t *step) openAbsenceHolds(system string, id crdt.RecordID) error {
	p := t.pactOf(system)
	if p == nil {
		return nil
	}
	registers, err := inbox.OfRecord(t.tx, crdt.Key{Pact: p.Name, Type: p.Record, Record: id})
	if err != nil {
		return err
	}
	for i := range registers {
		if f := registers[i].Op.Key.Field; isAbsence(f) {
			if err := t.updateAbsenceHold(system, id, f); err != nil {
				return err
			}
		}
	}
	return nil
}

// closeAbsenceHolds closes the holds of a record that stops syncing with a system.
func (t *step) closeAbsenceHolds(system string, id crdt.RecordID) error {
	var fields []crdt.Field
	err := t.tx.Scan(pack.Key(tableHold, system, string(id[:])), nil, func(_, b []byte) error {
		h, err := decodeHold(b)
		if isAbsence(h.Field) {
			fields = append(fields, h.Field)
		}
		return err
	})
	for _, f := range fields {
		err = errors.Join(err, t.closeHold(system, id, f))
	}
	return err
}

func isAbsence(f crdt.Field) bool {
	_, _, ok := f.AbsenceOf()
	return ok
}

// updateAbsenceHold opens or closes a system's hold for the absence register f.
func (t *step) updateAbsenceHold(system string, id crdt.RecordID, f crdt.Field) error {
	site, remoteSystem, _ := f.AbsenceOf()
	p := t.pactOf(system)
	if p == nil {
		return nil
	}
	r, err := t.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: f})
	if err != nil {
		return err
	}
	if site == t.cfg.Site && remoteSystem == system {
		return t.restoreMerge(system, &r)
	}
	sh, err := t.loadShadow(system, id)
	if err != nil {
		return err
	}
	a, absent := decodeAbsence(&r)
	if !absent || p.CheckFeedOp(&r.Op) != "" || !isSynced(sh) {
		return t.closeHold(system, id, f)
	}
	h := Hold{System: system, Record: id, Field: f, Key: sh.Key, Code: codeMergedElsewhere, Version: r.Op.ID()}
	where := fmt.Sprintf("at %s (system %s) the record", site, remoteSystem)
	switch {
	case !a.merged:
		h.Code = codeMissingElsewhere
		h.Message = where + " was moved, hidden or deleted; edits and comments made here do not reach it until it is back"
	case a.survivor.IsZero():
		h.Message = where + " was merged into one that is not shared; edits and comments made here no longer reach it"
	default:
		name := a.survivor.String()
		survivor, err := t.loadShadow(system, a.survivor)
		if err != nil {
			return err
		}
		if survivor != nil {
			name = string(survivor.Key)
		}
		h.Message = where + " was merged into the counterpart of " + name + "; new comments and files are added there, but field edits are not"
	}
	return t.openHold(h)
}

// isSynced reports whether sh, which may be nil, is a link over which edits are synced.
func isSynced(sh *shadow.Record) bool { return sh != nil && !sh.Detached && sh.Scope == shadow.InScope }

// holdWriteNotFound holds a record whose create or update failed with ClassNotFound.
func (t *step) holdWriteNotFound(e Written, in *intent) error {
	sh, err := t.loadShadow(e.System, in.Record)
	if err != nil {
		return err
	}
	if sh == nil {
		err = t.openHold(Hold{System: e.System, Record: in.Record, Key: in.Key, Code: codeNotFound, Outgoing: true, Message: e.Fault.Message})
	} else {
		_, err = t.holdAbsent(e.System, sh, e.Fault)
	}
	if err != nil {
		return err
	}
	return t.backOffMissing(e.System, t.itemOfIntent(in), workState{}, t.cfg.MaxRetryDelay())
}
