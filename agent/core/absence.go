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
func (s *step) holdAbsent(system string, sh *shadow.Record, fault *Fault) (poll bool, err error) {
	h := Hold{System: system, Record: sh.ID, Key: sh.Key, Code: codeNotFound, Outgoing: true, Message: fault.Message}
	a := absence{merged: fault.MergedInto != ""}
	switch {
	case fault.Class == connectors.ClassDenied:
		h.Code = codeDenied
	case a.merged:
		if a.survivor, err = s.recordMerge(system, sh, fault.MergedInto); err != nil {
			return false, err
		}
		h.Code = codeMergedHere
		h.Message = fmt.Sprintf("the record was merged into %s, which receives its new comments and files; its fields are no longer synced", fault.MergedInto)
		if a.survivor.IsZero() {
			h.Message = fmt.Sprintf("the record was merged into %s, which is not shared; edits and comments from other sites are not written", fault.MergedInto)
		}
	}
	if err := s.openHold(h); err != nil {
		return false, err
	}
	return a.survivor.IsZero(), s.reportAbsent(system, sh.ID, a)
}

// reportAbsent reports to the other sites that a record's edits no longer reach a system.
func (s *step) reportAbsent(system string, id crdt.RecordID, a absence) error {
	if err := s.rereadMergedInto(system, id); err != nil {
		return err
	}
	return s.emitAbsence(system, id, a.value())
}

// reportPresent withdraws the report of an absence, if there is one.
func (s *step) reportPresent(v *recordCtx) error {
	if err := s.forgetMerge(v.system, v.shadow.ID); err != nil {
		return err
	}
	return s.emitAbsence(v.system, v.shadow.ID, value.Null())
}

// emitAbsence sets a record's absence register unless it already has the value.
func (s *step) emitAbsence(system string, id crdt.RecordID, val value.Value) error {
	p := s.pactOf(system)
	key := crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: crdt.AbsenceField(s.cfg.Site, system)}
	r, err := s.desiredRegister(key)
	if err != nil {
		return err
	}
	if current, _ := crdt.OpenPlain(r.Op.Value); current.Equal(val) { // null if unwritten
		return nil
	}
	version, err := s.shadowVersionOf(&r)
	if err != nil {
		return err
	}
	_, _, err = s.emitOp(opSpec{key: key, value: val, system: system, base: version.Base(), above: r.Op.Stamp, when: editTime{class: crdt.EvidencePoll}})
	return err
}

// receiveAbsence updates the holds for an absence register in all systems of its pact.
func (s *step) receiveAbsence(key crdt.Key) error {
	for _, system := range s.systemsOf(key.Pact) {
		if err := s.updateAbsenceHold(system, key.Record, key.Field); err != nil {
			return err
		}
	}
	return nil
}

// openAbsenceHolds opens the holds of a record that starts to sync with a system.
func (s *step) openAbsenceHolds(system string, id crdt.RecordID) error {
	p := s.pactOf(system)
	if p == nil {
		return nil
	}
	registers, err := inbox.OfRecord(s.tx, crdt.Key{Pact: p.Name, Type: p.Record, Record: id})
	if err != nil {
		return err
	}
	for i := range registers {
		if f := registers[i].Op.Key.Field; isAbsence(f) {
			if err := s.updateAbsenceHold(system, id, f); err != nil {
				return err
			}
		}
	}
	return nil
}

// closeAbsenceHolds closes the holds of a record that stops syncing with a system.
func (s *step) closeAbsenceHolds(system string, id crdt.RecordID) error {
	var fields []crdt.Field
	err := s.tx.Scan(pack.Key(tableHold, system, string(id[:])), nil, func(_, b []byte) error {
		h, err := decodeHold(b)
		if isAbsence(h.Field) {
			fields = append(fields, h.Field)
		}
		return err
	})
	for _, f := range fields {
		err = errors.Join(err, s.closeHold(system, id, f))
	}
	return err
}

func isAbsence(f crdt.Field) bool {
	_, _, ok := f.AbsenceOf()
	return ok
}

// updateAbsenceHold opens or closes a system's hold for the absence register f.
func (s *step) updateAbsenceHold(system string, id crdt.RecordID, f crdt.Field) error {
	site, remoteSystem, _ := f.AbsenceOf()
	p := s.pactOf(system)
	if p == nil {
		return nil
	}
	r, err := s.desiredRegister(crdt.Key{Pact: p.Name, Type: p.Record, Record: id, Field: f})
	if err != nil {
		return err
	}
	if site == s.cfg.Site && remoteSystem == system {
		return s.restoreMerge(system, &r)
	}
	sh, err := s.loadShadow(system, id)
	if err != nil {
		return err
	}
	a, absent := decodeAbsence(&r)
	if !absent || p.CheckFeedOp(&r.Op) != "" || !isSynced(sh) {
		return s.closeHold(system, id, f)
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
		survivor, err := s.loadShadow(system, a.survivor)
		if err != nil {
			return err
		}
		if survivor != nil {
			name = string(survivor.Key)
		}
		h.Message = where + " was merged into the counterpart of " + name + "; new comments and files are added there, but field edits are not"
	}
	return s.openHold(h)
}

// isSynced reports whether sh, which may be nil, is a link over which edits are synced.
func isSynced(sh *shadow.Record) bool { return sh != nil && !sh.Detached && sh.Scope == shadow.InScope }

// holdWriteNotFound holds a record whose create or update failed with ClassNotFound.
func (s *step) holdWriteNotFound(e Written, in *intent) error {
	sh, err := s.loadShadow(e.System, in.Record)
	if err != nil {
		return err
	}
	if sh == nil {
		err = s.openHold(Hold{System: e.System, Record: in.Record, Key: in.Key, Code: codeNotFound, Outgoing: true, Message: e.Fault.Message})
	} else {
		_, err = s.holdAbsent(e.System, sh, e.Fault)
	}
	if err != nil {
		return err
	}
	return s.backOffMissing(e.System, s.itemOfIntent(in), workState{}, s.cfg.backoffMax())
}
