package links

import (
	"fmt"
	"path"
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
)

// decodeAbsence reports false if r is unwritten, null or unreadable.
func decodeAbsence(t *txn.Txn, r *crdt.Register) (a model.Absence, absent bool) {
	return model.ParseAbsence(t.Open(&r.Op))
}

// ReportsAbsence reports whether r is an absence register of a system that lacks the record.
func ReportsAbsence(t *txn.Txn, r *crdt.Register) bool {
	if !IsAbsence(r.Op.Key.Field) {
		return false
	}
	_, absent := decodeAbsence(t, r)
	return absent
}

// ReportAbsent reports to the other sites that a record's edits no longer reach a system.
func ReportAbsent(t *txn.Txn, system string, id crdt.RecordID, a model.Absence) error {
	if err := rereadMergedInto(t, system, id); err != nil {
		return err
	}
	if err := record.MarkUnshared(t, system, id); err != nil {
		return err
	}
	return emitAbsence(t, system, id, a.Value())
}

// emitAbsence sets a record's absence register unless it already has the value.
func emitAbsence(t *txn.Txn, system string, id crdt.RecordID, v value.Value) error {
	return record.SetRegister(t, system, plan.RegisterKey(t.PactOf(system), id, crdt.AbsenceField(t.Config.Site, system)), v)
}

// ReceiveAbsence updates the holds for an absence register in all systems of its pact.
func ReceiveAbsence(t *txn.Txn, key crdt.Key) error {
	for _, system := range t.SystemsForKey(key) {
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
	reports, err := localfeed.FieldsOf(t.Tx, plan.RegisterKey(p, id, ""), IsAbsence)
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
	r, err := t.DesiredRegister(plan.RegisterKey(p, id, f))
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
	case a.Moved:
		h.Code, h.Quiet = model.CodeMissingElsewhere, true
		h.Message = where + " was moved out of the synced records; edits and comments made here do not reach it until it is back"
	case !a.Merged:
		h.Code, h.Quiet = model.CodeMissingElsewhere, t.Config.Systems[system].NotesEnds && !a.Denied
		h.Message = where + " was moved, hidden or deleted; edits and comments made here do not reach it until it is back"
	case a.Survivor.IsZero():
		h.Message = where + " was merged into one that is not shared; edits and comments made here no longer reach it"
	default:
		name := a.Survivor.String()
		survivor, err := t.LoadShadow(system, a.Survivor)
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

// AbsentSince returns the time of the last report if the members' systems all report that they lack key's
// record, other than by a merge. Otherwise it returns 0.
func AbsentSince(t *txn.Txn, key crdt.Key) (millis int64, err error) {
	all, err := localfeed.LinksOf(t.Tx, key)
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
		if a, absent := decodeAbsence(t, &r); !absent || a.Merged {
			return 0, nil
		}
		millis = max(millis, r.Op.Stamp.Millis())
	}
	return millis, nil
}

// A ticket's deleted copy is replaced if the ticket is shared anew after the deletion was reported: a user has added its tag
// again, or has written /escalate. Either sets the crdt.UnsharedField of the original's system to false once more.

// RenewSharing asks the other systems to check their copies of a linked record, and to replace a deleted one.
func RenewSharing(t *txn.Txn, system string, sh *shadow.Record) error {
	key := plan.RegisterKey(t.PactOf(system), sh.ID, crdt.UnsharedField(t.Config.Site, system))
	return record.EmitAfter(t, system, plan.PolledOp(key, value.Bool(false)))
}

// ReceiveRenewal handles a new version r of a crdt.UnsharedField for a system that is linked to its record as sh.
func ReceiveRenewal(t *txn.Txn, system string, sh *shadow.Record, r *crdt.Register) error {
	sys, key := t.Config.Systems[system], r.Op.Key
	unshared, readable := txn.ReadableValue(t, t.PactOf(system), r)
	if !readable || unshared.AsBool() || !sys.HasTickets() || !sys.Creates() {
		return nil
	}
	life, err := t.LifeID(t.PactOf(system), sh.ID)
	if err != nil {
		return err
	}
	// Only the side on which a ticket began can ask for a new copy. A move between two projects is no such request.
	isOwn := func(name string) bool { return key.Field == crdt.UnsharedField(t.Config.Site, name) }
	if life.Author.Site != r.Op.Author.Site || sh.ID == t.RecordID(system, sh.Key) || isOwn(system) || slices.ContainsFunc(sys.Peers, isOwn) {
		return nil
	}
	report, err := t.DesiredRegister(key.Sibling(crdt.AbsenceField(t.Config.Site, system)))
	if err != nil {
		return err
	}
	in, err := intents.Load(t, system, sh.ID)
	if err != nil {
		return err
	}
	isReturn, err := isReturnOfOriginal(t, r)
	if err != nil {
		return err
	}
	a, absent := decodeAbsence(t, &report)
	if !absent || a != (model.Absence{}) || report.Op.Stamp >= r.Op.Stamp || isReturn || in != nil && in.AwaitsDriver() {
		return waits.EnqueueKey(t, system, sh.Key) // many systems do not list deletions, so only a read can show one
	}
	if in != nil {
		if err := intents.Delete(t, system, in); err != nil {
			return err
		}
	}
	children, err := localfeed.Children(t.Tx, key.Pact, sh.ID)
	if err != nil {
		return err
	}
	if err := shadow.ForgetCopies(t.Tx, system, children); err != nil {
		return err
	}
	if err := Revoke(t, system, sh); err != nil {
		return err
	}
	return waits.EnqueueRecord(t, system, sh.ID)
}

// isReturnOfOriginal reports whether r, a version of a crdt.UnsharedField, only says that the original can be read again.
// The read that finds the original also clears its absence register, and so both ops have the same time.
func isReturnOfOriginal(t *txn.Txn, r *crdt.Register) (bool, error) {
	system := path.Base(string(r.Op.Key.Field))
	absence, err := t.DesiredRegister(r.Op.Key.Sibling(crdt.AbsenceField(r.Op.Author.Site, system)))
	return absence.Op.Stamp.Millis() == r.Op.Stamp.Millis(), err
}

// HasEndedElsewhere reports whether a record has copies outside a system, and none of them syncs any more.
func HasEndedElsewhere(t *txn.Txn, system string, id crdt.RecordID) (ended bool, err error) {
	p := t.PactOf(system)
	key := plan.RegisterKey(p, id, "")
	all, err := localfeed.LinksOf(t.Tx, key)
	if err != nil {
		return false, err
	}
	for _, link := range all {
		site, other, ok := link.LinkOf()
		if !ok || !p.IsMember(site) || site == t.Config.Site && other == system {
			continue
		}
		if ended, err = hasEndedIn(t, p, key, site, other); err != nil || !ended {
			return false, err
		}
	}
	return ended, nil
}

// hasEndedIn reports whether a system of a site no longer syncs its copy of key's record. A partner's system is known
// only by what it has published.
func hasEndedIn(t *txn.Txn, p *pact.Pact, key crdt.Key, site crdt.Site, system string) (bool, error) {
	if site == t.Config.Site && t.PactOf(system) != nil {
		sh, err := t.LoadShadow(system, key.Record)
		if err != nil {
			return false, err
		}
		if sh != nil && !isSynced(sh) {
			return true, nil
		}
	}
	mark, err := t.DesiredRegister(key.Sibling(crdt.UnsharedField(site, system)))
	if err != nil {
		return false, err
	}
	absence, err := t.DesiredRegister(key.Sibling(crdt.AbsenceField(site, system)))
	if err != nil {
		return false, err
	}
	link, err := t.DesiredRegister(key.Sibling(crdt.LinkField(site, system)))
	if err != nil {
		return false, err
	}
	unshared, _ := txn.ReadableValue(t, p, &mark)
	a, absent := decodeAbsence(t, &absence)
	_, ended := model.ParseEnding(t.Open(&absence.Op))
	return ended || unshared.AsBool() || model.IsNullLink(txn.Keys(t), &link) || absent && !a.Denied && a.Survivor.IsZero(), nil
}
