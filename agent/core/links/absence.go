package links

import (
	"cmp"
	"fmt"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// absence reports to other sites that a system no longer returns a record. It is the value of a
// crdt.AbsenceField, and contains no local keys, since those sites read it.
type absence struct {
	merged bool // a user merged the local record into another
	moved  bool // a user moved the local record out of the binding's scope
	denied bool // the record may be in place, but the account may not read it
	// survivor is the record that now receives the entries, or zero if there is none.
	survivor crdt.RecordID
}

func (a absence) value() value.Value {
	parts := model.Tuple{"merged": value.Bool(a.merged)}
	if a.moved {
		parts["moved"] = value.Bool(true)
	}
	if a.denied {
		parts["denied"] = value.Bool(true)
	}
	if !a.survivor.IsZero() {
		parts["survivor"] = value.Bytes(a.survivor[:])
	}
	return value.Map(parts)
}

// decodeAbsence reports false if r is unwritten, null or unreadable.
func decodeAbsence(t *txn.Txn, r *crdt.Register) (a absence, absent bool) {
	return parseAbsence(t.Open(&r.Op))
}

// IsGone reports whether the absence register r says that the record was moved, hidden or deleted, so that
// nothing from other sites reaches that system.
func IsGone(keys *keyring.Keyring, r *crdt.Register) bool {
	a, absent := parseAbsence(keys.Open(&r.Op))
	return absent && !a.denied && a.survivor.IsZero()
}

func parseAbsence(v value.Value, err error) (a absence, absent bool) {
	if err != nil || v.Kind() != value.KindMap {
		return a, false
	}
	merged, _ := v.Get("merged")
	moved, _ := v.Get("moved")
	denied, _ := v.Get("denied")
	a.merged, a.moved, a.denied = merged.AsBool(), moved.AsBool(), denied.AsBool()
	if id, _ := v.Get("survivor"); len(id.AsBytes()) == len(a.survivor) {
		a.survivor = crdt.RecordID(id.AsBytes())
	}
	return a, true
}

// ReportsAbsence reports whether r is an absence register of a system that lacks the record.
func ReportsAbsence(t *txn.Txn, r *crdt.Register) bool {
	if !IsAbsence(r.Op.Key.Field) {
		return false
	}
	_, absent := decodeAbsence(t, r)
	return absent
}

// HoldAbsent holds a linked record after a call failed with ClassNotFound or ClassDenied,
// and reports that to the other sites. It returns false if there is no point in polling
// the record, because its entries go to the record that it was merged into.
func HoldAbsent(t *txn.Txn, system string, sh *shadow.Record, fault *model.Fault) (poll bool, err error) {
	h := model.Hold{System: system, Record: sh.ID, Key: sh.Key, Code: model.CodeNotFound, Outgoing: true, Message: absenceMessage(fault)}
	a := absence{merged: fault.MergedInto != "", moved: fault.Moved, denied: fault.Class == connectors.ClassDenied}
	switch {
	case a.moved:
		h.Quiet = true
	case fault.Class == connectors.ClassDenied:
		h.Code = model.CodeDenied
	case a.merged:
		if a.survivor, err = recordMerge(t, system, sh, fault.MergedInto); err != nil {
			return false, err
		}
		h.Code = model.CodeMergedHere
		h.Message = fmt.Sprintf("the record was merged into %s, which receives its new comments and files; its fields are no longer synced", fault.MergedInto)
		if a.survivor.IsZero() {
			h.Message = fmt.Sprintf("the record was merged into %s, which is not shared; edits and comments from other sites are not written", fault.MergedInto)
		}
	}
	if err := waits.OpenHold(t, h); err != nil {
		return false, err
	}
	return a.survivor.IsZero(), reportAbsence(t, system, sh.ID, a)
}

// absenceMessage returns the vendor's reason, or a general one if its response had none.
func absenceMessage(fault *model.Fault) string {
	return cmp.Or(fault.Message, "the system no longer returns the record; it was deleted, moved or hidden from the agent's account")
}

// ReportAbsent reports to the other sites that a record's edits no longer reach a system.
func ReportAbsent(t *txn.Txn, system string, id crdt.RecordID) error {
	return reportAbsence(t, system, id, absence{})
}

func reportAbsence(t *txn.Txn, system string, id crdt.RecordID, a absence) error {
	if err := rereadMergedInto(t, system, id); err != nil {
		return err
	}
	if err := record.MarkUnshared(t, system, id); err != nil {
		return err
	}
	return emitAbsence(t, system, id, a.value())
}

// ReportPresent withdraws the report of an absence, if there is one.
func ReportPresent(t *txn.Txn, rc *record.Context) error {
	if err := forgetMerge(t, rc.System, rc.Shadow.ID); err != nil {
		return err
	}
	return emitAbsence(t, rc.System, rc.Shadow.ID, value.Null())
}

// emitAbsence sets a record's absence register unless it already has the value.
func emitAbsence(t *txn.Txn, system string, id crdt.RecordID, val value.Value) error {
	key := record.Key(t.PactOf(system), id, crdt.AbsenceField(t.Config.Site, system))
	r, err := t.DesiredRegister(key)
	if err != nil {
		return err
	}
	if r.IsZero() && val.IsNull() {
		return nil
	}
	if current, unreadable := t.Open(&r.Op); unreadable == nil && current.Equal(val) {
		return nil
	}
	_, err = record.Overwrite(t, &r, record.OpSpec{Key: key, Value: val, System: system, When: plan.EditTime{Class: crdt.EvidencePoll}})
	return err
}

// ReceiveAbsence updates the holds for an absence register in all systems of its pact.
func ReceiveAbsence(t *txn.Txn, key crdt.Key) error {
	for _, system := range t.SystemsFor(key.Pact, key.Type) {
		if err := UpdateAbsenceHold(t, system, key.Record, key.Field); err != nil {
			return err
		}
	}
	return nil
}

// OpenAbsenceHolds opens the holds of a record that starts to sync with a system.
func OpenAbsenceHolds(t *txn.Txn, system string, id crdt.RecordID) error {
	p := t.PactOf(system)
	if p == nil {
		return nil
	}
	reports, err := inbox.FieldsOf(t.Tx, record.Key(p, id, ""), IsAbsence)
	if err != nil {
		return err
	}
	for _, f := range reports {
		if err := UpdateAbsenceHold(t, system, id, f); err != nil {
			return err
		}
	}
	return nil
}

// closeAbsenceHolds closes the holds of a record that stops syncing with a system.
func closeAbsenceHolds(t *txn.Txn, system string, id crdt.RecordID) error {
	all, err := waits.HoldsOfRecord(t.Tx, system, id)
	if err != nil {
		return err
	}
	for _, h := range all {
		if !IsAbsence(h.Field) {
			continue
		}
		if err := waits.CloseHold(t, system, id, h.Field); err != nil {
			return err
		}
	}
	return nil
}

// IsAbsence reports whether f is an absence register. The hold for it has the same field name.
func IsAbsence(f crdt.Field) bool {
	_, _, ok := f.AbsenceOf()
	return ok
}

// UpdateAbsenceHold opens or closes a system's hold for the absence register f.
func UpdateAbsenceHold(t *txn.Txn, system string, id crdt.RecordID, f crdt.Field) error {
	site, remoteSystem, _ := f.AbsenceOf()
	p := t.PactOf(system)
	if p == nil {
		return nil
	}
	r, err := t.DesiredRegister(record.Key(p, id, f))
	if err != nil {
		return err
	}
	if site == t.Config.Site && remoteSystem == system {
		return restoreMerge(t, system, &r)
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil {
		return err
	}
	a, absent := decodeAbsence(t, &r)
	if !absent || p.CheckFeedOp(&r.Op) != "" || !isSynced(sh) {
		return waits.CloseHold(t, system, id, f)
	}
	h := model.Hold{System: system, Record: id, Field: f, Key: sh.Key, Code: model.CodeMergedElsewhere, Version: r.Op.ID()}
	where := fmt.Sprintf("at %s (system %s) the record", site, remoteSystem)
	switch {
	case a.moved:
		h.Code, h.Quiet = model.CodeMissingElsewhere, true
		h.Message = where + " was moved out of the shared scope; edits and comments made here do not reach it until it is back"
	case !a.merged:
		h.Code = model.CodeMissingElsewhere
		h.Message = where + " was moved, hidden or deleted; edits and comments made here do not reach it until it is back"
	case a.survivor.IsZero():
		h.Message = where + " was merged into one that is not shared; edits and comments made here no longer reach it"
	default:
		name := a.survivor.String()
		survivor, err := t.LoadShadow(system, a.survivor)
		if err != nil {
			return err
		}
		if survivor != nil {
			name = string(survivor.Key)
		}
		h.Message = where + " was merged into the counterpart of " + name + "; new comments and files are added there, but field edits are not"
	}
	return waits.OpenHold(t, h)
}

// isSynced reports whether sh, which may be nil, is a link over which edits are synced.
func isSynced(sh *shadow.Record) bool { return sh != nil && sh.State() == shadow.Synced }

// HoldWriteNotFound holds a record whose create or update failed with ClassNotFound.
func HoldWriteNotFound(t *txn.Txn, e event.Written, in *plan.Intent) error {
	if deleted, err := waits.HasTombstone(t, e.System, in.Key); err != nil {
		return err
	} else if deleted { // it was listed during the write, and no later listing would end the backoff
		return waits.EnqueueNow(t, e.System, intents.WorkItem(in))
	}
	sh, err := t.LoadShadow(e.System, in.Record)
	if err != nil {
		return err
	}
	if sh == nil {
		err = waits.OpenHold(t, model.Hold{System: e.System, Record: in.Record, Key: in.Key, Code: model.CodeNotFound, Outgoing: true, Message: absenceMessage(e.Fault)})
	} else {
		_, err = HoldAbsent(t, e.System, sh, e.Fault)
	}
	if err != nil {
		return err
	}
	return waits.BackOffMissing(t, e.System, intents.WorkItem(in), waits.WorkState{Attempts: in.Attempts}, 0)
}

// AbsentSince returns the time of the last report if the members' systems all report that they lack key's
// record, other than by a merge. Otherwise it returns 0.
func AbsentSince(t *txn.Txn, key crdt.Key) (millis int64, err error) {
	all, err := inbox.LinksOf(t.Tx, key)
	if err != nil {
		return 0, err
	}
	for _, link := range all {
		site, system, _ := link.LinkOf()
		if !t.Config.Pacts[key.Pact].IsMember(site) {
			continue
		}
		r, err := t.DesiredRegister(key.Sibling(crdt.AbsenceField(site, system)))
		if err != nil {
			return 0, err
		}
		if a, absent := decodeAbsence(t, &r); !absent || a.merged {
			return 0, nil
		}
		millis = max(millis, r.Op.Stamp.Millis())
	}
	return millis, nil
}
